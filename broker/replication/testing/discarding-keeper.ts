import type { RecordKeeper } from "../follower/record-keeper.ts";

/** For tests that do not concern set-aside records: it permits every truncation and deletion, and keeps nothing. */
export const DISCARDING_KEEPER: RecordKeeper = {
  keep: () => Promise.resolve(true),
  keepMissing: () => Promise.resolve({}),
  pending: { noteRow: () => {}, endOf: () => undefined },
  deleteTopic: () => Promise.resolve(),
};
