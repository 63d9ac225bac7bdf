import { expect, test } from "@jest/globals";
import { type LeaderEpoch, NO_TOPIC_ID, type Offset } from "#base/ids.ts";
import type { GroupMetadata } from "./classic/group-metadata.ts";
import { CONSUMER } from "#protocol/subscription.ts";
import { groupRecord, offsetRecord } from "./group-records.ts";
import { ConsumerLife, GROUP, TOPIC } from "./testing/consumer-life.ts";

/*
 * Brokers of the first release know no groups of KIP-848. In a cluster that is upgraded, or was taken back, one of them
 * may coordinate such a group for a while: to it the group has offsets only. It never rewrites a log with such records.
 */

const KEEPS = { losesUncommitted: false };

/** A group that had members of KIP-848 when the older broker took over. */
async function begin(): Promise<ConsumerLife> {
  const life = await ConsumerLife.begin();
  await life.settle(life.member("one", { topicRegex: "o.*" }), life.member("two", { instanceId: "i" }));
  return life;
}

const classicMember = {
  memberId: "old",
  groupInstanceId: null,
  clientId: "old",
  clientHost: "10.0.0.1",
  rebalanceTimeout: 10_000,
  sessionTimeout: 10_000,
  subscription: Buffer.from([0, 0, 0, 0, 0, 0, 255, 255, 255, 255]),
  assignment: new Uint8Array(0),
};
const generation = (members: GroupMetadata["members"]): GroupMetadata => ({
  protocolType: CONSUMER,
  generation: 1,
  protocol: members.length === 0 ? null : "range",
  leader: members[0]?.memberId ?? null,
  currentStateTimestamp: 0,
  members,
});

test("a group whose offsets alone an older broker has touched still has its members", async () => {
  const life = await begin();
  const key = { group: GROUP, topic: TOPIC, partition: 0 };
  const value = { leaderEpoch: 0 as LeaderEpoch, metadata: "", commitTimestamp: 0, topicId: NO_TOPIC_ID };
  await life.changeCoordinator(KEEPS, [offsetRecord(key, { ...value, offset: 9 as Offset })]);
  expect([...life.group!.members.keys()]).toEqual(["one", "two"]);
  expect(life.partition.offsets(GROUP)?.get(key)?.offset).toBe(9);
});

test.each([
  ["with members", [classicMember]],
  ["and was left", []],
])("a group that became classic at an older broker %s is classic, and can go over again", async (_, members) => {
  const life = await begin();
  await life.changeCoordinator(KEEPS, [groupRecord(GROUP, generation(members))]);
  const ids = members.map(({ memberId }) => memberId);
  expect(life.partition.group(GROUP)?.members.map(({ id }) => id)).toEqual(ids);
  // Its former members of KIP-848 do not come back with the next one.
  const three = life.member("three");
  await three.beat();
  await life.changeCoordinator(KEEPS);
  expect([...life.group!.members.keys()].sort()).toEqual([...ids, "three"]);
});

test("a group that was deleted at an older broker is gone, and a new one of its name is empty", async () => {
  const life = await begin();
  await life.changeCoordinator(KEEPS, [groupRecord(GROUP, null)]);
  expect(life.partition.kindOf(GROUP)).toBeNull();
  await life.changeCoordinator(KEEPS);
  expect(life.partition.kindOf(GROUP)).toBeNull();
  const three = life.member("three");
  await life.settle(three);
  expect(three.partitions.length).toBe(6);
  await life.changeCoordinator(KEEPS);
  expect([...life.group!.members.keys()]).toEqual(["three"]);
});
