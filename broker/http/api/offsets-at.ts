import { sleep } from "#base/clock.ts";
import { kafkaErrorName } from "#base/error-codes.ts";
import { type BrokerId, type LeaderEpoch, NO_EPOCH, type PartitionIndex } from "#base/ids.ts";
import type { TopicRow } from "#contract/rows.ts";
import { offsetForLeaderEpoch } from "#protocol/apis/23-offset-for-leader-epoch.ts";
import type { BrokerContext } from "../../context/context.ts";
import { offsetRequest } from "../../peers/offset-request.ts";
import { leaderOf, unlessMoved } from "../../peers/partition-leader.ts";
import type { Peers } from "../../peers/peers.ts";
import { isApiError, partitionNotFound, type ApiError, serviceUnavailable } from "./api-error.ts";
import type { FetchPosition } from "./read/fetches.ts";

const PAUSE_MS = 50;
/** How long offsets are asked for while leaders change or do not answer. */
const RETRY_MS_MAX = 10_000;

interface Api {
  readonly broker: BrokerContext;
  readonly peers: Peers;
}

interface Partitions {
  readonly topic: TopicRow;
  readonly partitions: readonly number[];
}

interface Answer extends FetchPosition {
  readonly partition: number;
  readonly errorCode: number;
}

/** Resolves to null if the leader does not respond. */
type AskLeader = (leader: BrokerId, partitions: readonly number[]) => Promise<readonly Answer[] | null>;

/**
 * The offset in each of `partitions` of the first record that is not older than `timestamp` (milliseconds since 1970,
 * or EARLIEST or LATEST); −1 where there is none.
 */
export async function offsetsAt(api: Api, at: Partitions & { timestamp: number }): Promise<number[] | ApiError> {
  const positions = await positionsAt(api, at);
  return isApiError(positions) ? positions : positions.map(({ offset }) => offset);
}

/** As `offsetsAt`, with the leader epochs. For LATEST, that is the current leader epoch. */
export function positionsAt(api: Api, at: Partitions & { timestamp: number }): Promise<FetchPosition[] | ApiError> {
  const { topic, timestamp } = at;
  return fromLeaders(api, at, async (leader, partitions) => {
    const request = offsetRequest(new Map([[topic.name, partitions]]), { timestamp, timeoutMs: RETRY_MS_MAX });
    const led = { topic: topic.topicId, partition: partitions[0]!, leader };
    const asked = await unlessMoved(api.broker, led, api.peers.ask(leader, request));
    if (asked.kind !== "answered") return null;
    return (asked.body.topics[0]?.partitions ?? []).map(
      ({ partitionIndex, errorCode, offset = -1, leaderEpoch = -1 }) => ({
        partition: partitionIndex,
        errorCode,
        offset,
        leaderEpoch,
      }),
    );
  });
}

/** Where each partition's leader epoch in `epochs` ends in the leader's log; −1 if the leader does not know it. */
export function epochEndsOf(
  api: Api,
  { topic, epochs }: { topic: TopicRow; epochs: ReadonlyMap<number, number> },
): Promise<FetchPosition[] | ApiError> {
  return fromLeaders(api, { topic, partitions: [...epochs.keys()] }, async (leader, own) => {
    const partitions = own.map((partition) => ({
      partition: partition as PartitionIndex,
      currentLeaderEpoch: NO_EPOCH,
      leaderEpoch: epochs.get(partition) as LeaderEpoch,
    }));
    const body = { replicaId: -1 as BrokerId, topics: [{ topic: topic.name, partitions }] };
    const request = { api: offsetForLeaderEpoch, version: 4, timeoutMs: RETRY_MS_MAX, body };
    const led = { topic: topic.topicId, partition: own[0]!, leader };
    const asked = await unlessMoved(api.broker, led, api.peers.ask(leader, request));
    if (asked.kind !== "answered") return null;
    return (asked.body.topics[0]?.partitions ?? []).map(
      ({ partition, errorCode, endOffset = -1, leaderEpoch = -1 }) => ({
        partition,
        errorCode,
        offset: endOffset,
        leaderEpoch,
      }),
    );
  });
}

/** Asks the partitions' leaders until each has answered. */
async function fromLeaders(
  { broker }: Api,
  { topic, partitions }: Partitions,
  ask: AskLeader,
): Promise<FetchPosition[] | ApiError> {
  const found = new Map<number, FetchPosition>();
  const endMs = broker.clock.monotonic() + RETRY_MS_MAX;
  for (;;) {
    const open = partitions.filter((partition) => !found.has(partition));
    if (open.length === 0) return partitions.map((partition) => found.get(partition)!);
    let why = "a partition has no leader";
    const byLeader = Map.groupBy(open, (partition) => leaderOf(broker, topic.topicId, partition));
    if (byLeader.has("gone")) return partitionNotFound();
    const asks = Array.from(byLeader, async ([leader, own]) => {
      if (typeof leader !== "number") return;
      const answers = await ask(leader, own);
      if (answers === null) why = "a partition leader does not respond";
      for (const { partition, errorCode, ...position } of answers ?? []) {
        if (errorCode === 0) found.set(partition, position);
        else why = kafkaErrorName(errorCode);
      }
    });
    await Promise.all(asks);
    if (found.size === partitions.length) continue;
    if (broker.clock.monotonic() >= endMs) return serviceUnavailable(`offsets are unavailable: ${why}`);
    await sleep(broker.clock, PAUSE_MS);
  }
}
