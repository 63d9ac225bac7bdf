import { kafkaErrors } from "#base/error-codes.ts";
import { isTidemarkError } from "#base/errors.ts";
import { type Offset, plusRecords } from "#base/ids.ts";
import { isSkipped } from "#protocol/records/record-batch.ts";
import type { PartitionLog } from "../../storage/partition-log.ts";

export interface RetriedBatch {
  readonly baseOffset: Offset;
  readonly lastOffset: Offset;
}

/**
 * The error code for the retry of a batch that was appended before. Producer state and its snapshots remember a batch
 * whatever has happened to its bytes since, so only the log can tell whether the retry may be acknowledged.
 * - 0: the batch is readable, or retention, tiering or compaction has removed it from the local log
 * - KAFKA_STORAGE_ERROR, which is retriable: the batch is damaged, and may still be repaired
 * - OUT_OF_ORDER_SEQUENCE_NUMBER, Kafka's code for lost records: an administrator has skipped the batch
 */
export async function checkRetried(log: PartitionLog, { baseOffset, lastOffset }: RetriedBatch): Promise<number> {
  // The tail cache may still have a batch that is damaged on disk.
  const damaged = log.damage.firstFrom(baseOffset);
  if (damaged !== undefined && damaged.from <= lastOffset) return kafkaErrors.KAFKA_STORAGE_ERROR;
  try {
    const [batch] = await log.read(baseOffset, { endOffset: plusRecords(lastOffset, 1), maxBytes: 1 });
    return batch !== undefined && isSkipped(batch, 0) ? kafkaErrors.OUT_OF_ORDER_SEQUENCE_NUMBER : 0;
  } catch (error) {
    if (!isTidemarkError(error)) throw error;
    return kafkaErrors.KAFKA_STORAGE_ERROR;
  }
}
