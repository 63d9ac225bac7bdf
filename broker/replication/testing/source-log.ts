import { type LeaderEpoch, offset, topicId } from "#base/ids.ts";
import type { TopicMirror } from "#contract/mirror.ts";
import { endMarker } from "#protocol/records/end-marker.ts";
import { stampPosition } from "#protocol/records/record-batch.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import type { BatchOptions } from "#protocol/records/record-batch-writer.ts";
import type { Replica } from "../replica.ts";
import type { MirrorResult } from "../replica-answers.ts";

/* Batches as the source of a mirrored topic has them. */

export const COPYING: TopicMirror = {
  sourceClusterId: "old",
  sourceTopicId: topicId("b".repeat(32)),
  state: "copying",
};

/** Places `batch` at an offset, in a leader epoch of the source. */
export function placed(baseOffset: number, batch: Uint8Array): Uint8Array {
  stampPosition(batch, 0, { baseOffset: offset(baseOffset), leaderEpoch: 99 as LeaderEpoch });
  return batch;
}

/** One record, whose key and value name its offset. */
export function sourceBatch(baseOffset: number, options: BatchOptions = {}): Uint8Array {
  const record = { key: `k${baseOffset}`, value: `<r${baseOffset}>`.padEnd(200, "."), timestamp: 1000 };
  return placed(baseOffset, buildBatch([record], options));
}

export const sourceMarker = (baseOffset: number, producerId: number, { isCommit = true } = {}): Uint8Array =>
  placed(baseOffset, endMarker({ producerId, producerEpoch: 0, coordinatorEpoch: 0, isCommit }, 1000));

export const firstOf = (id: number): BatchOptions => ({ producer: { id, epoch: 0, baseSequence: 0 } });
export const transactionOf = (id: number): BatchOptions => ({ ...firstOf(id), isTransactional: true });

export const copyTo = (leader: Replica, ...batches: Uint8Array[]): MirrorResult =>
  leader.writes.appendMirrored({ records: new Uint8Array(Buffer.concat(batches)), gapEnd: offset(0) });
