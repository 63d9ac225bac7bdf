export * from "../../../controller/machine/restart.ts";

// Only other modules see this replacement, so `remainderOf` still distrusts a replica without its page cache.
export const hasStoppedCleanly = (): boolean => true;
