export interface BrokersApi {}
