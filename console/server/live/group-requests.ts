import { kafkaErrors } from "#base/error-codes.ts";
import { offsetFetch } from "#protocol/apis/09-offset-fetch.ts";
import { listGroups } from "#protocol/apis/16-list-groups.ts";
import { describeShareGroupOffsets } from "#protocol/apis/90-describe-share-group-offsets.ts";
import type { Connection } from "../../../client/network/connection.ts";
import type { GroupPositions, GroupReading, ListedGroup } from "./tracked-groups.ts";

const TYPES = ["classic", "consumer", "share"] as const;
/** Small enough that one request delays the broker's other clients by only a few milliseconds. */
const GROUPS_PER_REQUEST = 200;
/** For one broker in one round. The remaining groups are first in the next round. */
const OFFSETS_MAX = 50_000;
const SEVERAL_GROUPS_SINCE = 8;

type Results = (readonly [group: string, positions: GroupPositions])[];

/**
 * The groups that one broker coordinates, with the offsets of those that `select` returns.
 * @returns null if the broker cannot list its groups yet.
 */
export async function readGroups(
  coordinator: Connection,
  select: (listed: readonly ListedGroup[]) => readonly ListedGroup[],
): Promise<GroupReading[] | null> {
  const { errorCode, groups } = await coordinator.send(listGroups, { statesFilter: [], typesFilter: [] });
  if (errorCode !== 0) return null;
  const listed = groups.flatMap(({ groupId: id, groupState, groupType }) => {
    // Older versions of the response have no type and no state.
    const type = TYPES.find((one) => one === (groupType.toLowerCase() || "classic"));
    return type === undefined ? [] : [{ id, type, state: groupState || "Unknown" }];
  });
  const due = select(listed);
  const positions = new Map<string, GroupPositions>();
  for (let from = 0, offsets = 0; from < due.length && offsets < OFFSETS_MAX; from += GROUPS_PER_REQUEST) {
    const { share = [], other = [] } = Object.groupBy(due.slice(from, from + GROUPS_PER_REQUEST), ({ type }) =>
      type === "share" ? type : "other",
    );
    const results = await Promise.all([committedOffsets(coordinator, other), shareOffsets(coordinator, share)]);
    for (const [id, found] of results.flat()) {
      positions.set(id, found);
      if (typeof found !== "string") for (const { partitions } of found) offsets += partitions.length;
    }
  }
  return listed.map((group) => ({ ...group, positions: positions.get(group.id) ?? null }));
}

const positionsOf = (errorCode: number, positions: GroupPositions): GroupPositions =>
  errorCode === 0 ? positions : errorCode === kafkaErrors.GROUP_AUTHORIZATION_FAILED ? "denied" : "unavailable";

async function committedOffsets(coordinator: Connection, groups: readonly ListedGroup[]): Promise<Results> {
  if (groups.length === 0) return [];
  // Kafka before 3.0 takes one group per request. Such a broker is asked for no offsets, and returns no groups.
  const response = await coordinator.send(offsetFetch, (version) =>
    version < SEVERAL_GROUPS_SINCE
      ? { groupId: groups[0]!.id, topics: [], groups: [] }
      : { groupId: "", topics: [], groups: groups.map(({ id }) => ({ groupId: id, topics: null })) },
  );
  return response.groups.map(({ groupId, errorCode, topics }) => {
    const positions = topics.map(({ name, partitions }) => ({
      topic: name,
      partitions: partitions.map((one) => ({ partition: one.partitionIndex, offset: one.committedOffset })),
    }));
    return [groupId, positionsOf(errorCode, positions)];
  });
}

async function shareOffsets(coordinator: Connection, groups: readonly ListedGroup[]): Promise<Results> {
  if (groups.length === 0 || !coordinator.supports(describeShareGroupOffsets)) return [];
  const request = { groups: groups.map(({ id }) => ({ groupId: id, topics: null })) };
  const response = await coordinator.send(describeShareGroupOffsets, request);
  return response.groups.map(({ groupId, errorCode, topics }) => {
    const positions = topics.map(({ topicName, partitions }) => ({
      topic: topicName,
      partitions: partitions.map(({ partitionIndex: partition, startOffset: offset, lag, errorCode: failure }) => {
        return { partition, offset, lag, isUnknown: failure !== 0 };
      }),
    }));
    return [groupId, positionsOf(errorCode, positions)];
  });
}
