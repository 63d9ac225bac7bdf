import { sleep } from "#base/clock.ts";
import { KafkaError, reasonOf, throwIfPermanent } from "../errors.ts";
import type { KafkaClient } from "../kafka-client.ts";
import type { Address } from "../network/dial.ts";
import { EARLIEST, LATEST, offsetResultsOnLeader } from "../topic-metadata.ts";
import { byTopic, type TopicPartition, topicPartitionKey } from "../topic-partition.ts";
import type { AdminClient } from "./admin-client.ts";

/** What a partition's leader reports of its log. */
export interface KnownOffsets extends TopicPartition {
  readonly beginning: bigint | null;
  readonly end: bigint | null;
  /** Why an offset is null; null if both are known. */
  readonly cause: string | null;
}

/** Long enough for a leader change, and short enough for a person who is diagnosing an incident. */
const RETRY_BUDGET_MS = 3000;
const RETRY_MS = 200;
const NO_LEADER = "the partition has no leader";
const NAMES_MAX = 5;

/**
 * The start and end offsets of each partition, by `topicPartitionKey`. A partition that is unavailable does not fail
 * the others. Deleted partitions are omitted.
 */
export async function knownOffsets(
  client: AdminClient,
  places: readonly TopicPartition[],
  { retryBudgetMs = RETRY_BUDGET_MS } = {},
): Promise<Map<string, KnownOffsets>> {
  const { clock } = client;
  const known = new Map<string, KnownOffsets>();
  const deadlineMs = clock.monotonic() + retryBudgetMs;
  for (let open = places; open.length > 0;) {
    const { topics, brokers } = await client.cluster([...byTopic(open).keys()]);
    const rowOf = ({ topic, partition }: TopicPartition) => topics.get(topic)?.[partition];
    const byLeader = Map.groupBy(open.filter(rowOf), (place) => brokers.get(rowOf(place)!.leader));
    const responses = [...byLeader].map(async ([leader, led]) =>
      leader === undefined ? unknown(led, NO_LEADER) : client.call((kafka) => offsetsFrom(kafka, leader, led)),
    );
    const found = (await Promise.all(responses)).flat();
    for (const one of found) known.set(topicPartitionKey(one), one);
    open = clock.monotonic() > deadlineMs ? [] : found.filter(({ cause }) => cause !== null && cause !== NO_LEADER);
    if (open.length > 0) await sleep(clock, RETRY_MS);
  }
  return known;
}

const unknown = (places: readonly TopicPartition[], cause: string): KnownOffsets[] =>
  places.map(({ topic, partition }) => ({ topic, partition, beginning: null, end: null, cause }));

async function offsetsFrom(
  kafka: KafkaClient,
  leader: Address,
  partitions: readonly TopicPartition[],
): Promise<KnownOffsets[]> {
  const list = (timestamp: bigint) =>
    offsetResultsOnLeader(kafka, leader, { partitions, timestamp, isCommittedOnly: false });
  try {
    const beginnings = new Map((await list(EARLIEST)).map((one) => [topicPartitionKey(one), one]));
    return (await list(LATEST)).map((end) => {
      const beginning = beginnings.get(topicPartitionKey(end));
      const errorCode = end.errorCode || (beginning?.errorCode ?? 0);
      return {
        topic: end.topic,
        partition: end.partition,
        beginning: beginning?.errorCode === 0 ? beginning.offset : null,
        end: end.errorCode === 0 ? end.offset : null,
        cause: errorCode === 0 ? null : new KafkaError(errorCode).description,
      };
    });
  } catch (error) {
    throwIfPermanent(error);
    return unknown(partitions, `the leader at ${leader.host}:${leader.port} does not respond (${reasonOf(error)})`);
  }
}

/** One line for each cause of unknown offsets, with its partitions. */
export function unknownOffsetLines(offsets: Iterable<KnownOffsets>): string[] {
  const unknowns = [...offsets].filter(({ cause }) => cause !== null);
  return [...Map.groupBy(unknowns, ({ cause }) => cause)].map(([cause, places]) => {
    const names = places.slice(0, NAMES_MAX).map(({ topic, partition }) => `${topic}-${partition}`);
    const more = places.length > NAMES_MAX ? ` and ${places.length - NAMES_MAX} more` : "";
    return `offsets of ${names.join(", ")}${more} are unknown: ${cause}`;
  });
}
