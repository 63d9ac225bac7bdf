export interface LiveApi {}
