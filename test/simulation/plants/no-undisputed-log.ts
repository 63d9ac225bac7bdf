import type { undisputedLogs as original } from "../../../controller/machine/next-row/undisputed-log.ts";

export const undisputedLogs: typeof original = () => [];
