import { plusRecords } from "#base/ids.ts";
import type { ClosedLog } from "#contract/mirror.ts";
import { endMarker, FORGET_PRODUCERS_EPOCH } from "#protocol/records/end-marker.ts";
import type { ProducerStates } from "../../storage/producers/producer-state.ts";
import { epochBefore, type EpochLookup } from "../leader-epochs.ts";

/*
 * Every cluster counts producer ids from zero. A log with the records of another cluster is therefore *closed* before
 * it accepts writes: otherwise a leader would acknowledge a new producer's batch as a duplicate, without storing it.
 */

/** The markers that end all open transactions. Those of the producers in `committed` commit, and the others abort. */
export function openTransactionMarkers(
  producers: ProducerStates,
  { committed, nowMs }: { readonly committed?: ReadonlySet<number>; readonly nowMs: number },
): Uint8Array[] {
  const open = producers.describe().filter(({ openSince }) => openSince >= 0);
  return Array.from(open, ({ producerId, epoch: producerEpoch, coordinatorEpoch }) => {
    const isCommit = committed?.has(producerId) === true;
    return endMarker({ producerId, producerEpoch, coordinatorEpoch: Math.max(0, coordinatorEpoch), isCommit }, nowMs);
  });
}

/** The marker that makes replicas forget all producers. It must follow the end of every transaction. */
export const forgettingMarker = (nowMs: number): Uint8Array =>
  endMarker({ producerId: 0, producerEpoch: 0, coordinatorEpoch: FORGET_PRODUCERS_EPOCH, isCommit: false }, nowMs);

/** Aborts the open transactions, and forgets the producers: also if only another replica still knows some. */
export const closingMarkers = (producers: ProducerStates, nowMs: number): Uint8Array[] => [
  ...openTransactionMarkers(producers, { nowMs }),
  forgettingMarker(nowMs),
];

/**
 * Whether a log of a promoted topic ends before the position at which it was closed, as it may after a lossy election.
 * A log with a later leader epoch does not, because every leader closes it before it appends anything else.
 */
export function endsBeforeClosing(log: EpochLookup, closed: ClosedLog | undefined, end = log.logEnd): boolean {
  if (closed === undefined || end === 0) return false;
  const lastEpoch = epochBefore(log, end);
  if (lastEpoch < 0 || lastEpoch === closed.leaderEpoch) return end < closed.logEnd;
  return lastEpoch < closed.leaderEpoch;
}

/**
 * Whether a log of a promoted topic remembers batches of the source, and no local one. A leader that closed the log
 * again leaves it so if it fails between the markers: the first ones already have a later leader epoch.
 */
export function isPartlyClosed(log: EpochLookup & { readonly producers: ProducerStates }, closed: ClosedLog): boolean {
  // Damaged records may hide the last marker and local batches.
  if (log.producers.gap !== null) return false;
  let hasMirroredBatch = false;
  for (const { lastOffset } of log.producers.batches()) {
    const end = plusRecords(lastOffset, 1);
    if (epochBefore(log, end) < 0) continue;
    if (!endsBeforeClosing(log, closed, end)) return false;
    hasMirroredBatch = true;
  }
  return hasMirroredBatch;
}
