import { shortList } from "#base/short-list.ts";
import { sleep } from "#base/clock.ts";
import { listOffsets } from "#protocol/apis/02-list-offsets.ts";
import { type LagBounds, type LagQuery, readLagBounds } from "#protocol/lag.ts";
import { KafkaError, reasonOf, throwIfPermanent } from "../errors.ts";
import type { KafkaClient } from "../kafka-client.ts";
import type { Address } from "../network/dial.ts";
import { EARLIEST, LATEST, offsetResultsOnLeader } from "../topic-metadata.ts";
import { byTopic, type TopicPartition, topicPartitionKey } from "../topic-partition.ts";
import type { AdminClient } from "./admin-client.ts";

interface Reported extends TopicPartition {
  /** Why an offset is null; null if all are known. */
  readonly cause: string | null;
}

/** What a partition's leader reports of its log. */
export interface KnownOffsets extends Reported {
  readonly beginning: bigint | null;
  readonly end: bigint | null;
}

export interface KnownBounds extends Reported {
  readonly bounds: LagBounds | null;
}

/** Long enough for a leader change, and short enough for a person who is diagnosing an incident. */
const RETRY_BUDGET_MS = 3000;
const RETRY_MS = 200;
const NO_LEADER = "the partition has no leader";
const NAMES_MAX = 5;
const BOUNDS_TIMEOUT_MS = 5000;

/**
 * The start and end offsets of each partition, by `topicPartitionKey`. A partition that is unavailable does not fail
 * the others. Deleted partitions are omitted.
 */
export function knownOffsets(
  client: AdminClient,
  places: readonly TopicPartition[],
  { retryBudgetMs = RETRY_BUDGET_MS } = {},
): Promise<Map<string, KnownOffsets>> {
  return fromLeaders(client, places, { read: offsetsFrom, unknown: { beginning: null, end: null }, retryBudgetMs });
}

/** Like `knownOffsets`, with the bounds from which the lag of a group is computed. */
export function knownBounds(client: AdminClient, queries: readonly LagQuery[]): Promise<Map<string, KnownBounds>> {
  const read = async (kafka: KafkaClient, leader: Address, led: readonly LagQuery[]): Promise<KnownBounds[]> => {
    const found = await readLagBounds((request) => kafka.send(leader, listOffsets, request), led, BOUNDS_TIMEOUT_MS);
    return found.map((bounds, index) => {
      const { topic, partition } = led[index]!;
      if (typeof bounds !== "number") return { topic, partition, bounds, cause: null };
      return { topic, partition, bounds: null, cause: new KafkaError(bounds).description };
    });
  };
  return fromLeaders(client, queries, { read, unknown: { bounds: null }, retryBudgetMs: RETRY_BUDGET_MS });
}

interface Reading<Place, Result> {
  readonly read: (kafka: KafkaClient, leader: Address, led: readonly Place[]) => Promise<Result[]>;
  /** The values of a partition whose leader does not respond. */
  readonly unknown: NoInfer<Omit<Result, keyof Reported>>;
  readonly retryBudgetMs: number;
}

async function fromLeaders<Place extends TopicPartition, Result extends Reported>(
  client: AdminClient,
  places: readonly Place[],
  { read, unknown, retryBudgetMs }: Reading<Place, Result>,
): Promise<Map<string, Result>> {
  const { clock } = client;
  const known = new Map<string, Result>();
  const failed = (led: readonly Place[], cause: string): Result[] =>
    led.map(({ topic, partition }) => ({ topic, partition, ...unknown, cause }) as Result);
  const readFrom = (kafka: KafkaClient, leader: Address, led: readonly Place[]) =>
    read(kafka, leader, led).catch((error: unknown) => {
      throwIfPermanent(error);
      return failed(led, `the leader at ${leader.host}:${leader.port} does not respond (${reasonOf(error)})`);
    });
  const deadlineMs = clock.monotonic() + retryBudgetMs;
  for (let open = places; open.length > 0;) {
    const { topics, brokers } = await client.cluster([...byTopic(open).keys()]);
    const rowOf = ({ topic, partition }: TopicPartition) => topics.get(topic)?.[partition];
    const byLeader = Map.groupBy(open.filter(rowOf), (place) => brokers.get(rowOf(place)!.leader));
    const responses = [...byLeader].map(async ([leader, led]) =>
      leader === undefined ? failed(led, NO_LEADER) : client.call((kafka) => readFrom(kafka, leader, led)),
    );
    const found = (await Promise.all(responses)).flat();
    for (const one of found) known.set(topicPartitionKey(one), one);
    const retried = new Set(found.filter(({ cause }) => cause !== null && cause !== NO_LEADER).map(topicPartitionKey));
    open = clock.monotonic() > deadlineMs ? [] : open.filter((place) => retried.has(topicPartitionKey(place)));
    if (open.length > 0) await sleep(clock, RETRY_MS);
  }
  return known;
}

async function offsetsFrom(
  kafka: KafkaClient,
  leader: Address,
  partitions: readonly TopicPartition[],
): Promise<KnownOffsets[]> {
  const list = (timestamp: bigint) =>
    offsetResultsOnLeader(kafka, leader, { partitions, timestamp, isCommittedOnly: false });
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
}

/** One line for each cause of unknown offsets, with its partitions. */
export function unknownOffsetLines(offsets: Iterable<Reported>): string[] {
  const unknowns = [...offsets].filter(({ cause }) => cause !== null);
  return [...Map.groupBy(unknowns, ({ cause }) => cause)].map(([cause, places]) => {
    return `offsets of ${partitionNames(places)} are unknown: ${cause}`;
  });
}

/** "orders-0, orders-1", and a count in place of many names. */
export function partitionNames(places: readonly TopicPartition[]): string {
  const names = places.map(({ topic, partition }) => `${topic}-${partition}`);
  return shortList(names, NAMES_MAX);
}
