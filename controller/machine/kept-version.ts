import { keptVersionOf, type Registration } from "#contract/control.ts";
import { isForeign } from "./history.ts";
import type { State } from "./state.ts";

/**
 * `known`: the store has had the version. `ahead`: the store was lost or rolled back. `damaged`: the broker's copy is
 * wrong. `doubtful`: the copy has no checksum, so only the other brokers can tell which of the two it is.
 */
export type KeptVersionVerdict = "known" | "ahead" | "damaged" | "doubtful";

/** Judges the version of the metadata that a registering broker has kept. */
export function judgeKeptVersion(registration: Registration, state: State): KeptVersionVerdict {
  const version = keptVersionOf(registration);
  if (version === null || !isForeign(version, state)) return "known";
  if (registration.metadataVersion !== null) return "ahead";
  const record = state.brokers.get(registration.brokerId);
  // The store has the end of the last process in that directory, so it has had everything that the process was sent.
  const isEndStored = record?.isShuttingDown === true && record.isFenced;
  if (isEndStored && registration.cleanStopOf === record.incarnation) return "damaged";
  const hasOthers = state.brokers.size > (record === undefined ? 0 : 1);
  return hasOthers ? "doubtful" : "ahead";
}
