export * from "#planner/constraints.ts";

export const fitsDisk = (): boolean => true;
