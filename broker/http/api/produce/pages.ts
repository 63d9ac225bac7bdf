import { mapInSteps } from "#base/time-slices.ts";
import type { TopicRow } from "#contract/rows.ts";
import type { Meter } from "../../../quotas/meter.ts";
import type { ApiCall, Reply } from "../api-call.ts";
import type { ApiContext } from "../api-context.ts";
import { type Format, formatOf } from "../media-types.ts";
import { isApiError, KAFKA_ERROR, KAFKA_RETRIABLE_ERROR, overQuota } from "../api-error.ts";
import { partitionNamed, topicToWrite } from "../topics.ts";
import { readJsonRecords } from "./json-records.ts";
import type { BatchOutcome } from "./producer.ts";
import { RecordRouter } from "./record-router.ts";
import { readBody } from "./request-body.ts";

export const produceToTopic = (api: ApiContext, call: ApiCall): Promise<Reply> => produceTo(api, call);

export const produceToPartition = (api: ApiContext, call: ApiCall): Promise<Reply> =>
  produceTo(api, call, call.params["partition"]!);

async function produceTo(api: ApiContext, call: ApiCall, named?: string): Promise<Reply> {
  const { broker, memory } = api;
  const { request, meter } = call;
  const format = formatOf({
    contentType: request.headers["content-type"],
    contentEncoding: request.headers["content-encoding"],
  });
  if (isApiError(format)) return format;
  const waitMs = meter.tellWait("producer_byte_rate");
  if (waitMs > 0) return overQuota(waitMs);
  const body = await readBody(request, { memory, broker });
  if (body === null || isApiError(body)) return body;
  api.metrics.bytesIn.add(body.sizeBytes);
  meter.add("producer_byte_rate", body.sizeBytes);
  try {
    const topic = await topicToWrite(broker, call);
    if (isApiError(topic)) return topic;
    const partition = named === undefined ? null : partitionNamed(broker, topic, named);
    if (isApiError(partition)) return partition;
    return await produceBody(api, body.text, { topic, partition, format, meter });
  } finally {
    body.release();
  }
}

/** Sends nothing before all records of the body were read and found good. */
async function produceBody(
  api: ApiContext,
  text: string,
  { topic, partition, format, meter }: { topic: TopicRow; partition: number | null; format: Format; meter: Meter },
): Promise<Reply> {
  const { broker, metrics, producer } = api;
  if (broker.slices.isUsedUp) await broker.slices.wait();
  const router = new RecordRouter(api, topic, partition);
  const steps = readJsonRecords(text, { format, mayNamePartition: partition === null }, (one) => router.put(one));
  const refused = await broker.slices.run(steps, (ms) => meter.add("request_percentage", ms));
  if (refused !== null) return refused;
  const startedMs = broker.clock.monotonic();
  const outcomes = await producer.send(topic, router.records);
  metrics.produceSeconds.observe((broker.clock.monotonic() - startedMs) / 1000);
  const offsets = await broker.slices.run(
    mapInSteps(router.records.places(), (place) => {
      const outcome = outcomes.get(place.batch)!;
      if (outcome.kind === "appended") metrics.recordsIn.add(1);
      return outcome.kind === "appended" ? offsetLine(place, outcome) : errorLine(outcome);
    }),
  );
  const json = `{"offsets":[${offsets.join(",")}],"key_schema_id":null,"value_schema_id":null}`;
  return { status: 200, json };
}

const offsetLine = (
  { partition, index }: { partition: number; index: number },
  { baseOffset }: { baseOffset: number },
): string => `{"partition":${partition},"offset":${baseOffset + index},"error_code":null,"error":null}`;

const errorLine = ({ isRetriable, message }: Extract<BatchOutcome, { kind: "failed" }>): string =>
  JSON.stringify({
    partition: null,
    offset: null,
    error_code: isRetriable ? KAFKA_RETRIABLE_ERROR : KAFKA_ERROR,
    error: message,
  });
