import type { saturationOf as original } from "../../../controller/machine/demotion/saturation.ts";

export * from "../../../controller/machine/demotion/saturation.ts";

export const saturationOf: typeof original = (waits) => ({ evidence: waits, busyLeaders: new Map() });
