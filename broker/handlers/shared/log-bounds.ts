import { type BrokerId, NO_EPOCH, type PartitionIndex } from "#base/ids.ts";
import type { LogBounds, TopicBounds } from "../../groups/partition-lag.ts";
import { listOffsets } from "#protocol/apis/02-list-offsets.ts";
import type { BrokerContext } from "../../context/context.ts";

const LATEST = -1;
const EARLIEST = -2;
const VERSION = 7;

type Broker = Pick<BrokerContext, "image" | "ask">;

interface BoundsQuery {
  /** True: a partition ends at its last stable offset. False: at its high watermark. */
  readonly isReadCommitted: boolean;
  readonly timeoutMs: number;
}

/** Asks each leader where its partitions start and end. Partitions without a response are omitted. */
export async function logBoundsOf(
  broker: Broker,
  wanted: ReadonlyMap<string, Iterable<number>>,
  query: BoundsQuery,
): Promise<TopicBounds> {
  const found = new Map<string, Map<number, LogBounds>>();
  const asks = Array.from(byLeader(broker, wanted), async ([leader, topics]) => {
    const list = (timestamp: number) => offsetsAt(broker, { leader, topics, timestamp }, query);
    const [starts, ends] = await Promise.all([list(EARLIEST), list(LATEST)]);
    for (const [name, partitions] of ends) {
      const bounds = found.get(name) ?? new Map<number, LogBounds>();
      found.set(name, bounds);
      for (const [partition, end] of partitions) {
        const start = starts.get(name)?.get(partition);
        if (start !== undefined) bounds.set(partition, { start, end });
      }
    }
  });
  await Promise.all(asks);
  return found;
}

type Partitions = ReadonlyMap<string, readonly number[]>;

function byLeader({ image }: Broker, wanted: ReadonlyMap<string, Iterable<number>>): ReadonlyMap<BrokerId, Partitions> {
  const found = new Map<BrokerId, Map<string, number[]>>();
  for (const [name, partitions] of wanted) {
    const topic = image.topicByName(name);
    const rows = topic === undefined ? [] : image.partitions(topic.topicId);
    for (const [leader, led] of Map.groupBy(partitions, (partition) => rows[partition]?.leader)) {
      if (leader === undefined || !image.isAlive(leader)) continue;
      found.set(leader, (found.get(leader) ?? new Map<string, number[]>()).set(name, led));
    }
  }
  return found;
}

async function offsetsAt(
  { ask }: Broker,
  { leader, topics, timestamp }: { leader: BrokerId; topics: Partitions; timestamp: number },
  { isReadCommitted, timeoutMs }: BoundsQuery,
): Promise<ReadonlyMap<string, ReadonlyMap<number, number>>> {
  const asked = await ask(leader, {
    api: listOffsets,
    version: VERSION,
    timeoutMs,
    lane: "log-ends",
    body: {
      replicaId: -1 as BrokerId,
      isolationLevel: isReadCommitted ? 1 : 0,
      topics: Array.from(topics, ([name, partitions]) => ({
        name,
        partitions: partitions.map((partition) => ({
          partitionIndex: partition as PartitionIndex,
          currentLeaderEpoch: NO_EPOCH,
          timestamp,
        })),
      })),
      timeoutMs,
    },
  });
  const found = new Map<string, Map<number, number>>();
  for (const { name, partitions } of asked.kind === "answered" ? asked.body.topics : []) {
    const offsets = new Map<number, number>();
    found.set(name, offsets);
    for (const { partitionIndex, errorCode, offset = -1 } of partitions) {
      if (errorCode === 0 && offset >= 0) offsets.set(partitionIndex, offset);
    }
  }
  return found;
}
