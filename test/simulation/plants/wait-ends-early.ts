import { hasWaitExpired as original } from "../../../controller/machine/log-comparison/wait-limits.ts";

export * from "../../../controller/machine/log-comparison/wait-limits.ts";

export const hasWaitExpired: typeof original = (findings, ages, limits) =>
  original(findings, ages, { ...limits, logComparisonLossTimeoutMs: limits.logComparisonLossTimeoutMs / 1000 });
