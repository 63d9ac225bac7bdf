import { type BrokerId, NO_EPOCH, type PartitionIndex } from "#base/ids.ts";
import { listOffsets } from "../wire/apis/02-list-offsets.ts";
import type { BrokerContext } from "./context.ts";

const LATEST = -1;
const VERSION = 7;
const ANSWER_MS_MAX = 5000;

/** Topic and partition, as a key. */
export const placeOf = (name: string, partition: number): string => `${name} ${partition}`;

/** Asks each leader for the ends of its partitions, by `placeOf`. Partitions without an answer are left out. */
export async function latestOffsets(
  { image, ask }: Pick<BrokerContext, "image" | "ask">,
  wanted: ReadonlyMap<string, readonly PartitionIndex[]>,
): Promise<ReadonlyMap<string, number>> {
  const found = new Map<string, number>();
  const places = [...wanted].flatMap(([name, partitions]) => {
    const topic = image.topicByName(name);
    const rows = topic === undefined ? [] : image.partitions(topic.topicId);
    return partitions.map((partition) => ({ name, partition, leader: rows[partition]?.leader ?? (-1 as BrokerId) }));
  });
  const asks = Array.from(
    Map.groupBy(places, ({ leader }) => leader),
    async ([leader, led]) => {
      if (!image.isAlive(leader)) return;
      const topics = Array.from(
        Map.groupBy(led, ({ name }) => name),
        ([name, partitions]) => ({
          name,
          partitions: partitions.map(({ partition }) => ({
            partitionIndex: partition,
            currentLeaderEpoch: NO_EPOCH,
            timestamp: LATEST,
          })),
        }),
      );
      const asked = await ask(leader, {
        api: listOffsets,
        version: VERSION,
        timeoutMs: ANSWER_MS_MAX,
        lane: "log-ends",
        body: { replicaId: -1 as BrokerId, isolationLevel: 0, topics, timeoutMs: ANSWER_MS_MAX },
      });
      if (asked.kind !== "answered") return;
      for (const { name, partitions } of asked.body.topics) {
        for (const { partitionIndex, errorCode, offset = -1 } of partitions) {
          if (errorCode === 0 && offset >= 0) found.set(placeOf(name, partitionIndex), offset);
        }
      }
    },
  );
  await Promise.all(asks);
  return found;
}
