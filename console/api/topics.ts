export interface TopicsApi {}
