import { describe, expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { below } from "#base/random.ts";
import { seededRandom } from "../storage/testing/log-fixture.ts";
import { ClassicMember } from "./testing/classic-member.ts";
import { ConsumerLife, GROUP, type LifeMember, SESSION_MS, TOPIC } from "./testing/consumer-life.ts";

type Either = ClassicMember | LifeMember;

const readBy = (members: readonly Either[]): number[] => members.flatMap(({ partitions }) => partitions);

/** Members go on until nothing changes any more. Each partition is read once then. */
async function settle(life: ConsumerLife, ...members: readonly Either[]): Promise<void> {
  for (let round = 0; round < 12; round++) {
    for (const member of members) if (!member.isWaiting) member.send();
    await life.committed();
    await life.clock.advance(100);
    const read = readBy(members);
    expect(new Set(read).size).toBe(read.length);
  }
  expect(readBy(members).length).toBe(members.length === 0 ? 0 : life.topics.get(TOPIC)!.partitionCount);
}

test.each([
  ["classic", (life: ConsumerLife) => new ClassicMember(life)],
  ["consumer", (life: ConsumerLife) => life.member("one")],
])("a coordinator removes a silent member of a %s group only after a leader check", async (_, memberOf) => {
  const life = await ConsumerLife.begin();
  const stateOfGroup = () => (life.group ?? life.partition.group(GROUP))?.state;
  await settle(life, memberOf(life));
  const { logEnd } = life.replica;
  life.replica.leaderCheck = kafkaErrors.REQUEST_TIMED_OUT;
  await life.clock.advance(2 * SESSION_MS);
  expect([stateOfGroup(), life.replica.logEnd]).toEqual(["Stable", logEnd]);
  life.replica.leaderCheck = 0;
  await life.clock.advance(1000);
  expect(stateOfGroup()).toBe("Empty");
});

describe("a classic group with members", () => {
  test("goes over when the first member of KIP-848 comes, and back when the last one has gone", async () => {
    const life = await ConsumerLife.begin();
    const old = [new ClassicMember(life), new ClassicMember(life)];
    await settle(life, ...old);
    const generation = life.partition.group(GROUP)!.generation;
    const one = life.member("one");
    expect(await one.beat()).toBe(0);
    expect([life.partition.kindOf(GROUP), one.epoch, one.partitions]).toEqual(["consumer", generation + 1, []]);
    // The classic members still own all partitions.
    expect(readBy(old).length).toBe(6);
    await settle(life, ...old, one);
    expect([...old, one].map(({ partitions }) => partitions.length)).toEqual([2, 2, 2]);
    await life.changeCoordinator({ losesUncommitted: false });
    await settle(life, ...old, one);
    expect(await one.beat({ memberEpoch: -1 })).toBe(0);
    expect([life.partition.kindOf(GROUP), life.partition.group(GROUP)?.state]).toEqual([
      "classic",
      "PreparingRebalance",
    ]);
    await settle(life, ...old);
    await life.changeCoordinator({ losesUncommitted: false });
    expect(life.partition.group(GROUP)?.members.length).toBe(2);
    await settle(life, ...old);
  });

  test("lets cooperative members keep what they do not lose", async () => {
    const life = await ConsumerLife.begin();
    const old = [new ClassicMember(life, { isCooperative: true }), new ClassicMember(life, { isCooperative: true })];
    await settle(life, ...old);
    const one = life.member("one");
    await one.beat();
    const least = { read: 6 };
    for (let round = 0; round < 12; round++) {
      for (const member of [...old, one]) {
        await member.beat();
        least.read = Math.min(least.read, readBy(old).length);
      }
    }
    expect([readBy([...old, one]).length, least.read]).toEqual([6, 4]);
  });

  test("goes over in the middle of a rebalance", async () => {
    const life = await ConsumerLife.begin();
    const [first, second] = [new ClassicMember(life), new ClassicMember(life)];
    await settle(life, first);
    await second.beat();
    second.send();
    const one = life.member("one");
    await one.beat();
    expect([second.isWaiting, second.errorCode]).toEqual([false, kafkaErrors.REBALANCE_IN_PROGRESS]);
    await settle(life, first, second, one);
  });

  test("goes over when its only client was given an id, and has not joined with it yet", async () => {
    const life = await ConsumerLife.begin();
    const old = new ClassicMember(life);
    expect(await old.beat()).toBe(kafkaErrors.MEMBER_ID_REQUIRED);
    const one = life.member("one");
    expect(await one.beat()).toBe(0);
    await settle(life, old, one);
  });

  test("stays as it is when the log takes no records", async () => {
    const life = await ConsumerLife.begin();
    const old = new ClassicMember(life);
    await settle(life, old);
    life.replica.refusal = kafkaErrors.NOT_ENOUGH_REPLICAS;
    const one = life.member("one");
    expect(await one.beat()).toBe(kafkaErrors.COORDINATOR_NOT_AVAILABLE);
    expect([life.partition.kindOf(GROUP), await old.beat()]).toEqual(["classic", 0]);
    life.replica.refusal = 0;
    await settle(life, old, one);
  });

  test("refuses members of KIP-848 if the policy forbids it, or if it has no consumers", async () => {
    const life = await ConsumerLife.begin();
    life.migrationPolicy = "downgrade";
    await settle(life, new ClassicMember(life));
    expect(await life.member("one").beat()).toBe(kafkaErrors.GROUP_ID_NOT_FOUND);
    const other = await ConsumerLife.begin();
    const worker = new ClassicMember(other, { protocolType: "connect" });
    for (let step = 0; step < 3; step++) await worker.beat();
    expect(await other.member("one").beat()).toBe(kafkaErrors.GROUP_ID_NOT_FOUND);
    expect(other.partition.kindOf(GROUP)).toBe("classic");
  });
});

describe("a group of KIP-848 with members", () => {
  test("takes classic members in, unless the policy forbids it", async () => {
    const life = await ConsumerLife.begin();
    const one = life.member("one");
    await life.settle(one);
    life.migrationPolicy = "disabled";
    const old = new ClassicMember(life);
    expect(await old.beat()).toBe(kafkaErrors.INCONSISTENT_GROUP_PROTOCOL);
    expect(await new ClassicMember(life, { protocolType: "connect" }).beat()).toBe(23);
    life.migrationPolicy = "upgrade";
    await settle(life, one, old);
    // It may not turn back. The classic member goes on in it.
    await one.beat({ memberEpoch: -1 });
    await settle(life, old);
    expect(life.partition.kindOf(GROUP)).toBe("consumer");
    life.replica.refusal = kafkaErrors.NOT_ENOUGH_REPLICAS;
    old.leave();
    expect([old.errorCode, life.group?.members.size]).toEqual([kafkaErrors.COORDINATOR_NOT_AVAILABLE, 1]);
    life.replica.refusal = 0;
    old.leave();
    await life.committed();
    expect([old.errorCode, life.group?.state]).toEqual([0, "Empty"]);
  });

  test("gives a static member's place to a classic one that takes over its instance", async () => {
    const life = await ConsumerLife.begin();
    const [one, two] = [life.member("one", { instanceId: "i" }), life.member("two")];
    await life.settle(one, two);
    await one.beat({ memberEpoch: -2 });
    const old = new ClassicMember(life, { instanceId: "i" });
    await settle(life, old, two);
    expect(life.group?.members.size).toBe(2);
    await two.beat({ memberEpoch: -1 });
    await settle(life, old);
    expect(life.partition.kindOf(GROUP)).toBe("classic");
  });

  test("becomes a classic group when it is empty, and keeps its offsets", async () => {
    const life = await ConsumerLife.begin();
    const one = life.member("one");
    await life.settle(one);
    await one.beat({ memberEpoch: -1 });
    const old = new ClassicMember(life);
    await settle(life, old);
    await life.changeCoordinator({ losesUncommitted: false });
    expect([life.partition.kindOf(GROUP), life.partition.group(GROUP)?.members.length]).toEqual(["classic", 1]);
  });

  test("lets classic members wait for their share without joining again and again", async () => {
    const life = await ConsumerLife.begin();
    life.assignmentIntervalMs = 1000;
    const one = life.member("one");
    await life.settle(one);
    const old = new ClassicMember(life);
    const told: number[] = [];
    for (let step = 0; step < 5; step++) told.push(await old.beat());
    expect([told, old.partitions]).toEqual([[kafkaErrors.MEMBER_ID_REQUIRED, 0, 0, 0, 0], []]);
    await life.clock.advance(1100);
    expect(await old.beat()).toBe(kafkaErrors.REBALANCE_IN_PROGRESS);
    await settle(life, one, old);
  });

  test("has classic members out that do not join again in time", async () => {
    const life = await ConsumerLife.begin();
    const [one, old] = [life.member("one"), new ClassicMember(life)];
    await settle(life, one, old);
    const two = life.member("two");
    await two.beat();
    // It hears that it has to join, sends heartbeats only, and its rebalance timeout of a minute goes by.
    for (let at = 0; at < 7; at++) {
      life.partition.heartbeat(GROUP, { memberId: old.id, instanceId: null, generationId: old.generation });
      await life.settle(one, two);
      await life.clock.advance(10_000);
      await life.committed();
    }
    expect(life.group?.members.has(old.id)).toBe(false);
    await settle(life, one, two);
  });
});

test("whatever comes of both protocols, no two members read one partition", async () => {
  const random = seededRandom(11);
  const life = await ConsumerLife.begin();
  let members: Either[] = [];
  for (let step = 0; step < 2000; step++) {
    const choice = random.next();
    const member = members[below(random, Math.max(1, members.length))];
    if (choice < 0.03 && members.length < 6) {
      const isCooperative = random.next() < 0.5;
      members.push(random.next() < 0.5 ? new ClassicMember(life, { isCooperative }) : life.member(`m${step}`));
    } else if (choice < 0.045 && member?.isWaiting === false) {
      if (member instanceof ClassicMember) member.leave();
      else if (member.epoch > 0) await member.beat({ memberEpoch: -1 });
      if (member.partitions.length === 0) members = members.filter((one) => one !== member);
    } else if (choice < 0.05) await life.changeCoordinator({ losesUncommitted: random.next() < 0.5 });
    else if (choice < 0.06) life.replica.refusal = life.replica.refusal === 0 ? kafkaErrors.NOT_ENOUGH_REPLICAS : 0;
    else if (choice < 0.3) await life.committed();
    else if (member?.isWaiting === false) member.send();
    await life.settled();
    const read = readBy(members);
    expect(new Set(read).size).toBe(read.length);
  }
  life.replica.refusal = 0;
  if (members.length === 0) members.push(new ClassicMember(life));
  // Until those are found out that went without a word.
  for (let round = 0; round < 30; round++) {
    for (const member of members) if (!member.isWaiting) member.send();
    await life.committed();
    await life.clock.advance(3000);
  }
  await settle(life, ...members);
});
