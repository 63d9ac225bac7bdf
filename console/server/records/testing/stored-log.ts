import { type BatchOptions, RecordBatchWriter } from "#protocol/records/record-batch-writer.ts";
import type { FetchedPartition, PartitionFetch } from "../../../../client/consumer/fetch-request.ts";
import { offsetAfter } from "../../../../client/consumer/fetched-records.ts";

/** A batch as a log stores it. The timestamps are the offsets. */
export function storedBatch(baseOffset: number, values: readonly (string | Buffer)[], options?: BatchOptions): Buffer {
  const writer = new RecordBatchWriter();
  for (const [at, value] of values.entries()) {
    writer.add({ key: null, value: Buffer.from(value), timestamp: baseOffset + at, headers: [] });
  }
  const batch = writer.batch(options);
  batch.writeBigInt64BE(BigInt(baseOffset));
  return batch;
}

/** Responds as Kafka does: the first batch is whole, and the last one may be cut off. */
export function fetchFromLog(
  log: readonly Buffer[],
  { partition, offset, maxBytes }: PartitionFetch,
): FetchedPartition {
  const batches: Buffer[] = [];
  let sizeBytes = 0;
  for (const batch of log) {
    if (sizeBytes >= maxBytes) break;
    if (offsetAfter(batch) <= offset) continue;
    batches.push(batch);
    sizeBytes += batch.length;
  }
  const limit = Math.max(maxBytes, batches[0]?.length ?? 0);
  return { partition, batches: Buffer.concat(batches).subarray(0, limit), aborted: [] };
}
