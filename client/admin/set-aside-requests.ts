import { TidemarkError } from "#base/errors.ts";
import { listSetAside } from "#protocol/apis/32010-list-set-aside.ts";
import { readSetAside } from "#protocol/apis/32011-read-set-aside.ts";
import { releaseSetAside } from "#protocol/apis/32012-release-set-aside.ts";
import type { Infer } from "#protocol/schema.ts";
import { batchesIn } from "../consumer/fetched-records.ts";
import type { Broker, KafkaClient } from "../kafka-client.ts";
import { EARLIEST, epochEndsOnLeader } from "../topic-metadata.ts";
import { byTopicAndNumber, type TopicPartition } from "../topic-partition.ts";
import type { AdminClient } from "./admin-client.ts";
import { ChangeRequest } from "./change-request.ts";

export type SetAsideCopy = Infer<typeof listSetAside.response>["copies"][number] & { readonly broker: Broker };
type Page = Infer<typeof readSetAside.response>;

/** The copies of one topic, or of all, on the live brokers that support the request. */
export async function setAsideCopies(client: AdminClient, topic: string | null): Promise<SetAsideCopy[]> {
  const attempt = async (kafka: KafkaClient): Promise<SetAsideCopy[][]> => {
    const lists = (await kafka.metadataOnce([])).brokers.map(async (broker) => {
      const connection = await kafka.connection(broker);
      if (!connection.supports(listSetAside)) return [];
      return (await connection.send(listSetAside, { topic })).copies.map((copy) => ({ ...copy, broker }));
    });
    return await Promise.all(lists);
  };
  const copies = (await client.call((kafka) => kafka.withRetries(() => attempt(kafka)))).flat();
  return copies.sort((a, b) => byTopicAndNumber(a, b) || a.from - b.from || a.broker.nodeId - b.broker.nodeId);
}

/** The intact batches of a copy, in order. */
export async function* batchesOfCopy(
  client: AdminClient,
  { topic, id, broker }: SetAsideCopy,
): AsyncGenerator<Uint8Array> {
  let cursor: Page["next"] = null;
  do {
    const page: Page = await client.call((kafka) => kafka.request(readSetAside, { topic, id, cursor }, broker));
    yield* batchesIn(page.records);
    cursor = page.next;
  } while (cursor !== null);
}

export async function releaseCopy(client: AdminClient, { topic, id, broker }: SetAsideCopy): Promise<void> {
  const change = new ChangeRequest<typeof releaseSetAside.request>({ topic, id });
  const sending = client.call((kafka) => kafka.request(releaseSetAside, change.body, broker));
  await change.settle(sending, { RESOURCE_NOT_FOUND: () => "applied" });
}

/** The offset below which the partition's leader has received the records of a leader epoch; 0 if it cannot tell. */
export async function survivingEnd(
  client: AdminClient,
  { topic, partition }: TopicPartition,
  leaderEpoch: number,
): Promise<number> {
  const end = await client.whileLeadersMove(async () => {
    const { brokers, topics } = await client.cluster([topic]);
    if (!topics.has(topic)) return undefined;
    const leader = brokers.get(topics.get(topic)?.[partition]?.leader ?? -1);
    if (leader === undefined) {
      throw new TidemarkError(
        "PEER_UNREACHABLE",
        `${topic}-${partition} has no leader to compare with; retry, or use --include-present`,
      );
    }
    const query = { topic, partitions: [{ partition, leaderEpoch }] };
    return (await client.call((kafka) => epochEndsOnLeader(kafka, leader, query))).get(partition);
  });
  if (end?.epoch !== leaderEpoch) return 0;
  const [logStart = 0n] = (await client.offsetsAt([{ topic, partition }], EARLIEST)).values();
  // The leader reports its log start as the end of any epoch that precedes its records.
  return end.endOffset > logStart ? end.endOffset : 0;
}
