import { expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { type LeaderEpoch, NO_TOPIC_ID, type Offset } from "#base/ids.ts";
import { ClassicMember } from "./testing/classic-member.ts";
import { ConsumerLife, GROUP, TOPIC } from "./testing/consumer-life.ts";

test("a group can be deleted again when the first deletion was committed after its client had given up", async () => {
  const life = await ConsumerLife.begin();
  const one = life.member("one");
  await life.settle(one);
  await one.beat({ memberEpoch: -1 });
  const told: number[] = [];
  life.partition.delete(GROUP, (errorCode) => told.push(errorCode));
  await life.clock.advance(6000);
  await life.committed();
  life.partition.delete(GROUP, (errorCode) => told.push(errorCode));
  expect([told, life.partition.kindOf(GROUP)]).toEqual([[kafkaErrors.COORDINATOR_NOT_AVAILABLE, 0], null]);
});

test("a group expires of which the log has nothing, because it took no records", async () => {
  const life = await ConsumerLife.begin();
  const old = new ClassicMember(life);
  for (let step = 0; step < 2; step++) await old.beat();
  life.replica.refusal = kafkaErrors.NOT_ENOUGH_REPLICAS;
  old.leave();
  await life.committed();
  expect(life.partition.kindOf(GROUP)).toBe("classic");
  life.partition.expire(1000);
  expect(life.partition.kindOf(GROUP)).toBeNull();
});

test("old offsets of a group that has just become empty stay while a client is about to join", async () => {
  const life = await ConsumerLife.begin();
  const value = { offset: 1 as Offset, leaderEpoch: 0 as LeaderEpoch, metadata: "", topicId: NO_TOPIC_ID };
  const commits = [{ topic: TOPIC, partition: 0, value: { ...value, commitTimestamp: life.clock.now() } }];
  life.partition.commit(GROUP, { memberId: "", instanceId: null, generationId: -1 }, { commits, done: () => {} });
  const old = new ClassicMember(life);
  for (let step = 0; step < 4; step++) await old.beat();
  await life.clock.advance(10_000);
  old.leave();
  await life.committed();
  await new ClassicMember(life).beat();
  life.partition.expire(5000);
  await life.committed();
  expect(life.partition.offsets(GROUP)?.isEmpty).toBe(false);
});

test("a group stays whose deletion would make a batch that no follower takes", async () => {
  const life = await ConsumerLife.begin();
  const id = "g".repeat(32_000);
  const value = { offset: 1 as Offset, leaderEpoch: 0 as LeaderEpoch, metadata: "", topicId: NO_TOPIC_ID };
  for (const topic of ["one", "other"]) {
    const commits = Array.from({ length: 2200 }, (_, partition) => ({
      topic,
      partition,
      value: { ...value, commitTimestamp: life.clock.now() },
    }));
    life.partition.commit(id, { memberId: "", instanceId: null, generationId: -1 }, { commits, done: () => {} });
    await life.committed();
  }
  const told: number[] = [];
  life.partition.delete(id, (errorCode) => told.push(errorCode));
  await life.committed();
  expect([told, life.partition.offsets(id)?.isEmpty]).toEqual([[kafkaErrors.UNKNOWN_SERVER_ERROR], false]);
});
