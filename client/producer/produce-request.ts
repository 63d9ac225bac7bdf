import { kafkaErrors } from "#base/error-codes.ts";
import { produce } from "#protocol/apis/00-produce.ts";
import { RecordBatchWriter } from "#protocol/records/record-batch-writer.ts";
import { KafkaError } from "../errors.ts";
import type { Connection } from "../network/connection.ts";
import type { NewRecord } from "./new-record.ts";
import type { Part } from "./shared-requests.ts";

/** The records in their order: in one batch, unless their times lie far apart. Those without a time get `nowMs`. */
export function writeBatches(records: readonly NewRecord[], nowMs: number): RecordBatchWriter[] {
  const batches: RecordBatchWriter[] = [];
  for (const { key, value, headers, timestampMs } of records) {
    const timestamp = timestampMs ?? nowMs;
    if (batches.at(-1)?.fitsTimestamp(timestamp) !== true) batches.push(new RecordBatchWriter());
    batches.at(-1)!.add({ key, value, timestamp, headers: headers.map(([name, of]) => ({ key: name, value: of })) });
  }
  return batches;
}

interface Request {
  readonly topic: string;
  readonly acks: number;
  readonly timeoutMs: number;
  readonly parts: readonly Part[];
}

/** Returns the errors of the partitions that the leader rejected. With acks=0 there are none. */
export async function sendProduce(
  connection: Connection,
  { topic, acks, timeoutMs, parts }: Request,
): Promise<Map<number, Error>> {
  const partitionData = parts.map(({ partition, batch }) => ({ index: partition, records: batch }));
  const request = { acks, timeoutMs, topicData: [{ name: topic, partitionData }] };
  const errors = new Map<number, Error>();
  if (acks === 0) {
    await connection.sendWithoutResponse(produce, request);
    return errors;
  }
  const { responses } = await connection.send(produce, request);
  const results = new Map(responses.flatMap((one) => one.partitionResponses).map((one) => [Number(one.index), one]));
  for (const { partition } of parts) {
    // A partition that the response omits is not acknowledged.
    const { errorCode = kafkaErrors.UNKNOWN_SERVER_ERROR, errorMessage } = results.get(partition) ?? {};
    if (errorCode !== 0) errors.set(partition, new KafkaError(errorCode, errorMessage));
  }
  return errors;
}
