import { listOffsets } from "#protocol/apis/02-list-offsets.ts";
import { type LagBounds, type LagQuery, type ListOffsets, readLagBounds } from "#protocol/lag.ts";
import type { BrokerContext } from "../../context/context.ts";

/** The first version with a timeout. */
const VERSION = 10;

/** By topic and partition. */
export type TopicBounds = ReadonlyMap<string, ReadonlyMap<number, LagBounds>>;

/** Asks each leader where its partitions start and end. Partitions without a response are omitted. */
export async function logBoundsOf(
  { image, ask }: Pick<BrokerContext, "image" | "ask">,
  queries: Iterable<LagQuery>,
  timeoutMs: number,
): Promise<TopicBounds> {
  const byLeader = Map.groupBy(queries, ({ topic, partition }) => {
    const topicId = image.topicByName(topic)?.topicId;
    return topicId === undefined ? undefined : image.partitions(topicId)[partition]?.leader;
  });
  const found = new Map<string, Map<number, LagBounds>>();
  const asks = Array.from(byLeader, async ([leader, led]) => {
    if (leader === undefined || !image.isAlive(leader)) return;
    const list: ListOffsets = async (body) => {
      const asked = await ask(leader, { api: listOffsets, version: VERSION, timeoutMs, lane: "log-ends", body });
      return asked.kind === "answered" ? asked.body : null;
    };
    for (const [index, bounds] of (await readLagBounds(list, led, timeoutMs)).entries()) {
      const { topic, partition } = led[index]!;
      if (typeof bounds !== "number") found.set(topic, (found.get(topic) ?? new Map()).set(partition, bounds));
    }
  });
  await Promise.all(asks);
  return found;
}
