export interface GroupsApi {}
