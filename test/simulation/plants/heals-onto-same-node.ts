export * from "#planner/constraints.ts";

export const keepsNodesApart = (): boolean => true;
