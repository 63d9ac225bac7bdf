import {
  baseOffsetOf,
  baseSequenceOf,
  crcOf,
  deleteHorizonOf,
  isControl,
  isTransactional,
  lastOffsetDeltaOf,
  leaderEpochOf,
  maxTimestampOf,
  producerEpochOf,
  producerIdOf,
  recordsCountOf,
  sizeBytesOf,
} from "#protocol/records/record-batch.ts";
import { FORGET_PRODUCERS_EPOCH, readEndMarker } from "#protocol/records/end-marker.ts";
import { commitOfMarker } from "../clients/committed-view.ts";

export interface MirroredBatch {
  readonly baseOffset: number;
  readonly count: number;
  readonly leaderEpoch: number;
  readonly producerId: number;
  readonly producerEpoch: number;
  /** It has records of a transaction. One that compaction has emptied belongs to none any more. */
  readonly isTransactional: boolean;
  /** It says how a transaction has ended. */
  readonly isControl: boolean;
  /** Of one that says so: whether it was committed. Otherwise null. */
  readonly isCommit: boolean | null;
  /** The marker that closes the log of a promoted or restored topic. */
  readonly forgetsProducers: boolean;
  readonly baseSequence: number;
  readonly crc: number;
  readonly maxTimestampMs: number;
  /** From then on its tombstones may go: milliseconds since 1970; null when it has no such time yet. */
  readonly deleteHorizonMs: number | null;
  /** Where it begins in what it was read from. */
  readonly at: number;
  readonly sizeBytes: number;
  /** False if a fault has destroyed the batch, and only the oracle remembers it. */
  readonly isIntact: boolean;
}

export const mirroredBatch = (bytes: Uint8Array, at: number): MirroredBatch => ({
  baseOffset: baseOffsetOf(bytes, at),
  count: lastOffsetDeltaOf(bytes, at) + 1,
  leaderEpoch: leaderEpochOf(bytes, at),
  producerId: producerIdOf(bytes, at),
  producerEpoch: producerEpochOf(bytes, at),
  isTransactional: isTransactional(bytes, at) && recordsCountOf(bytes, at) > 0,
  isControl: isControl(bytes, at),
  isCommit: commitOfMarker(bytes, at),
  forgetsProducers: readEndMarker(bytes, at)?.coordinatorEpoch === FORGET_PRODUCERS_EPOCH,
  baseSequence: baseSequenceOf(bytes, at),
  crc: crcOf(bytes, at),
  maxTimestampMs: maxTimestampOf(bytes, at),
  deleteHorizonMs: deleteHorizonOf(bytes, at),
  at,
  sizeBytes: sizeBytesOf(bytes, at),
  isIntact: true,
});
