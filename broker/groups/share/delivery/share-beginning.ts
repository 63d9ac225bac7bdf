import { type LeaderEpoch, lowerOffset, type Offset, type TimestampMs } from "#base/ids.ts";
import { offsetForTimestamp, type SearchedReplica } from "../../../replication/offset-lookup.ts";
import type { Replica } from "../../../replication/replica.ts";
import { recordStates } from "./record-runs-state.ts";
import { SharePartitionState } from "./share-partition-state.ts";
import type { ShareSettings } from "./share-settings.ts";
import type { StateBatch } from "./share-state-store.ts";

/** What a leader has read of a group's state; `startOffset` −1: the group has not read the partition yet. */
interface Stored {
  readonly startOffset: number;
  readonly batches: readonly StateBatch[];
  readonly writerEpoch?: LeaderEpoch | undefined;
}

export interface Beginning {
  readonly state: SharePartitionState;
  /** What has to be stored before anything is handed out; null: nothing. */
  readonly toStore: { readonly startOffset: Offset; readonly batches: readonly StateBatch[] } | null;
}

type ReadyReplica = Pick<Replica, "highWatermark"> &
  SearchedReplica & { readonly log: Pick<Replica["log"], "endOffsetFor"> };

/**
 * Where a leader that knows all committed records goes on for a group. The start of a group that has not read the
 * partition yet is stored at once: another leader would put it elsewhere, and leave records out.
 */
export async function findBeginning(
  replica: ReadyReplica,
  stored: Stored,
  by: { readonly reset: ShareSettings["shareAutoOffsetReset"]; readonly nowMs: number },
): Promise<Beginning> {
  if (stored.startOffset < 0) {
    const startOffset = await firstStart(replica, by);
    return { state: new SharePartitionState(startOffset), toStore: { startOffset, batches: [] } };
  }
  const state = SharePartitionState.restored(stored.startOffset as Offset, stored.batches);
  const { end } = state;
  const keptEnd = survivingEnd(replica, stored);
  if (end <= keptEnd) return { state, toStore: null };
  // An unclean election: the log lost records that the group had read. It has to get those that will stand there.
  state.truncate(keptEnd);
  const unread: StateBatch = {
    firstOffset: keptEnd,
    lastOffset: (end - 1) as Offset,
    deliveryState: recordStates.available,
    deliveryCount: 0,
  };
  return { state, toStore: { startOffset: state.start, batches: [unread] } };
}

/** The state cannot describe records of a later leader epoch than its last write: those have replaced lost records. */
function survivingEnd({ log, highWatermark }: ReadyReplica, { writerEpoch }: Stored): Offset {
  if (writerEpoch === undefined) return highWatermark;
  const { endOffset } = log.endOffsetFor(writerEpoch);
  return endOffset < 0 ? highWatermark : lowerOffset(endOffset, highWatermark);
}

async function firstStart(
  replica: ReadyReplica,
  { reset, nowMs }: { reset: ShareSettings["shareAutoOffsetReset"]; nowMs: number },
): Promise<Offset> {
  if (reset === "earliest") return replica.log.logStart;
  if (reset === "latest") return replica.highWatermark;
  const fromMs = Math.max(0, nowMs - reset.byDurationMs) as TimestampMs;
  const found = await offsetForTimestamp(replica, fromMs);
  return found === null ? replica.highWatermark : lowerOffset(found.offset, replica.highWatermark);
}
