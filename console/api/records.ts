export interface RecordsApi {}
