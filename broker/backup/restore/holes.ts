import { lowerOffset, plusRecords } from "#base/ids.ts";
import type { PartitionLog } from "../../storage/partition-log.ts";
import { endMarker, readEndMarker } from "#protocol/records/end-marker.ts";
import {
  baseOffsetOf,
  batchPositions,
  emptyBatch,
  leaderEpochOf,
  maxTimestampOf,
  producerEpochOf,
  producerIdOf,
  sizeBytesOf,
  stampPosition,
} from "#protocol/records/record-batch.ts";
import type { Hole } from "../format/intact-entry.ts";

/* How a leader loads a partition with lost offsets. Every step follows from the log and the holes alone. */

const BATCH_OFFSETS_MAX = 2 ** 31 - 1;

/** The placeholder that continues the log. Null unless the log ends at a hole. */
export function nextPlaceholder({ logEnd, lastEpoch }: PartitionLog, holes: readonly Hole[]): Uint8Array | null {
  const hole = holes.find(({ from, to }) => from <= logEnd && logEnd < to);
  if (hole === undefined) return null;
  const lastOffset = plusRecords(lowerOffset(hole.to, plusRecords(logEnd, BATCH_OFFSETS_MAX)), -1);
  return emptyBatch({ baseOffset: logEnd, lastOffset, leaderEpoch: lastEpoch, isSkipped: true });
}

/**
 * The producers whose transaction is open across a hole. The hole may have had its abort marker, and the producer's
 * next commit would then expose the aborted records.
 */
export function doubtfulProducers(log: PartitionLog, holes: readonly Hole[]): Set<number> {
  const hole = holes.findLast(({ to }) => to <= log.logEnd);
  if (hole === undefined || !log.producers.hasOpenTransaction) return new Set();
  const open = [...log.producers.describe()].filter(({ openSince }) => openSince >= 0 && openSince < hole.from);
  return new Set(open.map(({ producerId }) => producerId));
}

/** The batches that continue the log, with an abort as the next marker of each of the `doubtfulProducers`. */
export function withDoubtfulAborted(log: PartitionLog, holes: readonly Hole[], batches: Uint8Array): Uint8Array {
  const doubtful = doubtfulProducers(log, holes);
  if (doubtful.size === 0) return batches;
  const pieces = Array.from(batchPositions(batches), (at) => {
    const [marker, producerId] = [readEndMarker(batches, at), producerIdOf(batches, at)];
    if (marker === null || !doubtful.delete(producerId)) return batches.subarray(at, at + sizeBytesOf(batches, at));
    const end = { ...marker, producerId, producerEpoch: producerEpochOf(batches, at), isCommit: false };
    const abort = endMarker(end, maxTimestampOf(batches, at));
    stampPosition(abort, 0, { baseOffset: baseOffsetOf(batches, at), leaderEpoch: leaderEpochOf(batches, at) });
    return abort;
  });
  return Buffer.concat(pieces);
}
