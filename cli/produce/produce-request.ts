import {
  type Connection,
  produceV3,
  produceV4,
  produceV5,
  produceV6,
  produceV7,
  produceV8,
  produceV9,
  produceV10,
  produceV11,
  type ResponseParser,
  Writer as Payload,
} from "@platformatic/kafka";
import type { PartitionIndex } from "#base/ids.ts";
import { produce } from "../../broker/wire/apis/00-produce.ts";
import { RecordBatchWriter } from "../../broker/wire/records/record-batch-writer.ts";
import { Writer } from "../../broker/wire/writer.ts";
import type { NewRecord } from "./new-record.ts";
import type { Part } from "./shared-requests.ts";

/*
 * Batches and requests are written by the brokers' own code: the client library makes a dozen buffers for each record.
 * The library sends the request, and reads the answer.
 */

const VERSIONS = [produceV3, produceV4, produceV5, produceV6, produceV7, produceV8, produceV9, produceV10, produceV11];
/** A record's time stands as its distance from the first of its batch. Some clients take only 32 bits of that. */
const DISTANCE_MS_MAX = 2 ** 31 - 1;

/** The records in their order: in one batch, unless their times lie far apart. Those without a time get `nowMs`. */
export function writeBatches(records: readonly NewRecord[], nowMs: number): RecordBatchWriter[] {
  const batches: RecordBatchWriter[] = [];
  let firstMs = 0;
  for (const { key, value, headers, timestampMs } of records) {
    const timestamp = timestampMs ?? nowMs;
    if (batches.length === 0 || Math.abs(timestamp - firstMs) > DISTANCE_MS_MAX) {
      batches.push(new RecordBatchWriter());
      firstMs = timestamp;
    }
    batches.at(-1)!.add({ key, value, timestamp, headers: headers.map(([name, of]) => ({ key: name, value: of })) });
  }
  return batches;
}

interface Request {
  /** The newest that both the broker and the library speak. */
  readonly versionMax: number;
  readonly topic: string;
  readonly acks: number;
  readonly timeoutMs: number;
  readonly parts: readonly Part[];
}

/** Calls `done` with the library's error if a partition was refused, or no answer came. */
export function sendProduce(
  connection: Connection,
  { versionMax, topic, acks, timeoutMs, parts }: Request,
  done: (error: Error | null) => void,
): void {
  const { api, parseResponse } = VERSIONS.findLast((one) => one.api.version <= versionMax) ?? produceV3;
  const partitionData = parts.map(({ partition, batch }) => ({ index: partition as PartitionIndex, records: batch }));
  const body = new Writer();
  produce.writeRequest(body, api.version, { acks, timeoutMs, topicData: [{ name: topic, partitionData }] });
  const payload = Payload.create().append(Buffer.concat(body.chunks()));
  payload.context["noResponse"] = acks === 0;
  const hasTags = produce.isFlexible(api.version);
  connection.send(
    api.key,
    api.version,
    () => payload,
    parseResponse as ResponseParser<unknown>,
    hasTags,
    hasTags,
    done,
  );
}
