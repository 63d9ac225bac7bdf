export interface AccessApi {}
