import { syncMembers as original } from "../../../broker/storage/wal/reclaim.ts";

export * from "../../../broker/storage/wal/reclaim.ts";

export const syncMembers: typeof original = async (clock, ring, members) =>
  ring.isStopped ? original(clock, ring, members) : [];
