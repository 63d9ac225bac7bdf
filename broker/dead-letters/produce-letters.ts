import { kafkaErrorName, kafkaErrors } from "#base/error-codes.ts";
import type { PartitionIndex } from "#base/ids.ts";
import type { DeadLetterCause } from "#contract/dead-letters.ts";
import type { TopicRow } from "#contract/rows.ts";
import { produce } from "#protocol/apis/00-produce.ts";
import type { BrokerContext } from "../context/context.ts";
import { leaderOf, unlessMoved } from "../peers/partition-leader.ts";
import type { Obstacle } from "./destination.ts";

const COMMIT_MS_MAX = 5000;
const RESPONSE_MS_MAX = 10_000;
/** Identifies the topic by id, so a late request cannot reach another topic of the same name. */
const PRODUCE_VERSION = 13;

/** By the error of the Produce request. Other errors are transient. */
const causes: ReadonlyMap<number, DeadLetterCause> = new Map([
  [kafkaErrors.KAFKA_STORAGE_ERROR, "DiskFull"],
  [kafkaErrors.POLICY_VIOLATION, "TopicMirrored"],
  [kafkaErrors.MESSAGE_TOO_LARGE, "WriteFailed"],
  [kafkaErrors.RECORD_LIST_TOO_LARGE, "WriteFailed"],
  [kafkaErrors.INVALID_RECORD, "WriteFailed"],
  [kafkaErrors.INVALID_TIMESTAMP, "WriteFailed"],
  [kafkaErrors.INVALID_TOPIC_EXCEPTION, "WriteFailed"],
]);

interface Letters {
  readonly topic: TopicRow;
  readonly partition: number;
  readonly records: Uint8Array;
  readonly lane: string;
}

/** Returns null only if the batch is committed. After an obstacle, it may have been committed too. */
export async function produceLetters(
  broker: BrokerContext,
  { topic: { topicId }, partition, records, lane }: Letters,
): Promise<(Obstacle & { readonly isTooLarge?: boolean }) | null> {
  const leader = leaderOf(broker, topicId, partition);
  if (leader === null || leader === "gone") return { cause: "TopicUnavailable", detail: "the partition has no leader" };
  const topicData = [{ name: "", topicId, partitionData: [{ index: partition as PartitionIndex, records }] }];
  const body = { transactionalId: null, acks: -1, timeoutMs: COMMIT_MS_MAX, topicData };
  const request = broker.ask(leader, {
    api: produce,
    version: PRODUCE_VERSION,
    body,
    timeoutMs: RESPONSE_MS_MAX,
    lane,
  });
  const asked = await unlessMoved(broker, { topic: topicId, partition, leader }, request);
  const response = asked.kind === "answered" ? asked.body.responses[0]?.partitionResponses[0] : undefined;
  if (response === undefined) return { cause: "TopicUnavailable", detail: `broker ${leader} does not respond` };
  const { errorCode, errorMessage } = response;
  if (errorCode === 0) return null;
  const isTooLarge = errorCode === kafkaErrors.MESSAGE_TOO_LARGE || errorCode === kafkaErrors.RECORD_LIST_TOO_LARGE;
  const detail = errorMessage ?? kafkaErrorName(errorCode);
  return { cause: causes.get(errorCode) ?? "TopicUnavailable", detail, isTooLarge };
}
