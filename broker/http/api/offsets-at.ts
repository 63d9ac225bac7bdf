import { sleep } from "#base/clock.ts";
import { kafkaErrorName } from "#base/error-codes.ts";
import type { BrokerId } from "#base/ids.ts";
import type { TopicRow } from "#contract/rows.ts";
import type { BrokerContext } from "../../context/context.ts";
import { offsetRequest } from "../../peers/offset-request.ts";
import { leaderOf, unlessMoved } from "../../peers/partition-leader.ts";
import type { Peers } from "../../peers/peers.ts";
import { partitionNotFound, type ApiError, serviceUnavailable } from "./api-error.ts";

const PAUSE_MS = 50;
/** How long offsets are asked for while leaders change or do not answer. */
const RETRY_MS_MAX = 10_000;

/**
 * The offset in each of `partitions` of the first record that is not older than `timestamp` (milliseconds since 1970,
 * or EARLIEST or LATEST); −1 where there is none. Asks the partitions' leaders until each has answered.
 */
export async function offsetsAt(
  { broker, peers }: { broker: BrokerContext; peers: Peers },
  { topic, partitions, timestamp }: { topic: TopicRow; partitions: readonly number[]; timestamp: number },
): Promise<readonly number[] | ApiError> {
  const found = new Map<number, number>();
  const endMs = broker.clock.monotonic() + RETRY_MS_MAX;
  for (;;) {
    const open = partitions.filter((partition) => !found.has(partition));
    if (open.length === 0) return partitions.map((partition) => found.get(partition)!);
    let why = "a partition has no leader";
    const byLeader = Map.groupBy(open, (partition) => leaderOf(broker, topic.topicId, partition));
    if (byLeader.has("gone")) return partitionNotFound();
    const asks = Array.from(byLeader, async ([leader, asked]) => {
      if (typeof leader !== "number") return;
      const problem = await askOne({ broker, peers }, { topic, leader, partitions: asked, timestamp, found });
      if (problem !== null) why = problem;
    });
    await Promise.all(asks);
    if (found.size === partitions.length) continue;
    if (broker.clock.monotonic() >= endMs) return serviceUnavailable(`offsets are unavailable: ${why}`);
    await sleep(broker.clock, PAUSE_MS);
  }
}

interface ToOne {
  readonly topic: TopicRow;
  readonly leader: BrokerId;
  readonly partitions: readonly number[];
  readonly timestamp: number;
  readonly found: Map<number, number>;
}

/** Adds the offsets that one leader answers to `found`. Null, or why some are missing. */
async function askOne(
  { broker, peers }: { broker: BrokerContext; peers: Peers },
  { topic, leader, partitions, timestamp, found }: ToOne,
): Promise<string | null> {
  const request = offsetRequest(new Map([[topic.name, partitions]]), { timestamp, timeoutMs: RETRY_MS_MAX });
  const at = { topic: topic.topicId, partition: partitions[0]!, leader };
  const asked = await unlessMoved(broker, at, peers.ask(leader, request));
  if (asked.kind !== "answered") return "a partition leader does not respond";
  let problem: string | null = null;
  for (const { partitionIndex, errorCode, offset = -1 } of asked.body.topics[0]?.partitions ?? []) {
    if (errorCode === 0) found.set(partitionIndex, offset);
    else problem = kafkaErrorName(errorCode);
  }
  return problem;
}
