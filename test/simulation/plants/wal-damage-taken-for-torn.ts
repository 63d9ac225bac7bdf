import { readLiveEntries as original } from "../../../broker/storage/wal/live-entries.ts";

export * from "../../../broker/storage/wal/live-entries.ts";

export const readLiveEntries: typeof original = (disk, file, members, visit) =>
  original(disk, file, members, (entries) => visit(entries.filter(({ content }) => content !== null)));
