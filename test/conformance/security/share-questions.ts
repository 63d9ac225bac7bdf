import type { LeaderEpoch, Offset, PartitionIndex, TopicId } from "#base/ids.ts";
import { shareGroupHeartbeat } from "#protocol/apis/76-share-group-heartbeat.ts";
import { shareGroupDescribe } from "#protocol/apis/77-share-group-describe.ts";
import { readShareGroupState } from "#protocol/apis/84-read-share-group-state.ts";
import { describeShareGroupOffsets } from "#protocol/apis/90-describe-share-group-offsets.ts";
import { alterShareGroupOffsets } from "#protocol/apis/91-alter-share-group-offsets.ts";
import { deleteShareGroupOffsets } from "#protocol/apis/92-delete-share-group-offsets.ts";
import type { RawClient } from "./raw-client.ts";

/** alice may do everything to `shares`, and nothing to the other group. */
const GROUPS = ["shares", "other shares"];
const TOPICS = ["read", "secret", "none"];
const P0 = 0 as PartitionIndex;

type Questions = Readonly<Record<string, (client: RawClient) => Promise<unknown>>>;

/** What became of a request; epochs are counted otherwise. */
const codeOf = (answer: string | { readonly errorCode: number }): string | number =>
  typeof answer === "string" ? answer : answer.errorCode;

const each = async <T>(of: readonly T[], ask: (one: T) => Promise<unknown>): Promise<unknown[]> => {
  const answers: unknown[] = [];
  for (const one of of) answers.push(await ask(one));
  return answers;
};

/** What concerns share groups. None of them ever has a member. */
export const shareQuestions: Questions = {
  "share groups begun at an offset": (client) =>
    each(GROUPS, (groupId) =>
      client.ask(alterShareGroupOffsets, 0, {
        groupId,
        topics: TOPICS.map((topicName) => ({
          topicName,
          partitions: [{ partitionIndex: P0, startOffset: 0 as Offset }],
        })),
      }),
    ),
  "share groups described": (client) =>
    each(GROUPS, (groupId) =>
      client
        .ask(shareGroupDescribe, 1, { groupIds: [groupId], includeAuthorizedOperations: true })
        .then((answer) => (typeof answer === "string" ? answer : answer.groups.map(({ errorCode }) => errorCode))),
    ),
  "offsets of share groups": (client) =>
    client.ask(describeShareGroupOffsets, 1, {
      groups: GROUPS.map((groupId) => ({
        groupId,
        topics: TOPICS.map((topicName) => ({ topicName, partitions: [P0] })),
      })),
    }),
  "a heartbeat of a share group": (client) =>
    each(GROUPS, (groupId) =>
      client
        .ask(shareGroupHeartbeat, 1, { groupId, memberId: "m", memberEpoch: 5, subscribedTopicNames: ["read"] })
        .then(codeOf),
    ),
  "a heartbeat with a topic that is hidden": (client) =>
    client
      .ask(shareGroupHeartbeat, 1, {
        groupId: "shares",
        memberId: "m",
        memberEpoch: 0,
        subscribedTopicNames: ["secret"],
      })
      .then(codeOf),
  "states of share groups": (client) =>
    client.ask(readShareGroupState, 0, {
      groupId: "shares",
      topics: [{ topicId: "9".repeat(32) as TopicId, partitions: [{ partition: P0, leaderEpoch: 0 as LeaderEpoch }] }],
    }),
  "offsets of share groups deleted": (client) =>
    each(GROUPS, (groupId) =>
      client.ask(deleteShareGroupOffsets, 0, { groupId, topics: TOPICS.map((topicName) => ({ topicName })) }),
    ),
};
