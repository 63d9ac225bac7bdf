export * from "../../../common/planner/constraints.ts";

export const keepsNodesApart = (): boolean => true;
