export * from "../../../common/planner/constraints.ts";

export const fitsDisk = (): boolean => true;
