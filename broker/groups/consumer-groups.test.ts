import { describe, expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { type LeaderEpoch, NO_TOPIC_ID, type Offset } from "#base/ids.ts";
import { below } from "#base/random.ts";
import { seededRandom } from "../storage/testing/log-fixture.ts";
import { ConsumerLife, GROUP, type LifeMember, SESSION_MS, TOPIC } from "./testing/consumer-life.ts";

const offsetOf = (life: ConsumerLife, partition: number, offset: number) => ({
  topic: TOPIC,
  partition,
  value: {
    offset: offset as Offset,
    leaderEpoch: 0 as LeaderEpoch,
    metadata: "",
    commitTimestamp: life.clock.now(),
    topicId: life.topics.get(TOPIC)?.topicId ?? NO_TOPIC_ID,
  },
});

/** Commits an offset. Returns Kafka's error code. */
async function commit(
  life: ConsumerLife,
  who: { memberId: string; generationId: number },
  at: { partition: number; offset: number },
): Promise<number> {
  let told = -1;
  const commits = [offsetOf(life, at.partition, at.offset)];
  life.partition.commit(GROUP, { instanceId: null, ...who }, { commits, done: (errorCode) => (told = errorCode) });
  await life.committed();
  return told;
}

const NO_MEMBER = { memberId: "", generationId: -1 };

describe("a heartbeat of KIP-848", () => {
  test("is answered once what it has changed is on all replicas, and so is one that builds on it", async () => {
    const life = await ConsumerLife.begin();
    const [one, two] = [life.member("one"), life.member("two")];
    one.send();
    two.send();
    await life.settled();
    expect([one.isWaiting, two.isWaiting]).toEqual([true, true]);
    one.send({ memberEpoch: 1 });
    await life.settled();
    expect(one.isWaiting).toBe(true);
    await life.committed();
    expect([one.isWaiting, two.isWaiting, one.epoch, two.epoch]).toEqual([false, false, 2, 2]);
  });

  test("changes nothing when the log takes no records, and works once it does", async () => {
    const life = await ConsumerLife.begin();
    const [one, two] = [life.member("one"), life.member("two")];
    await life.settle(one);
    life.replica.refusal = kafkaErrors.NOT_ENOUGH_REPLICAS;
    expect(await two.beat()).toBe(kafkaErrors.COORDINATOR_NOT_AVAILABLE);
    expect([life.group?.members.size, life.group?.epoch]).toEqual([1, 1]);
    // It changes nothing, so it needs no record.
    expect(await one.beat()).toBe(0);
    life.replica.refusal = 0;
    await life.settle(one, two);
    expect([one.partitions.length, two.partitions.length]).toEqual([3, 3]);
  });

  test("that changes nothing is answered only while no other broker can have given the partitions away", async () => {
    const life = await ConsumerLife.begin();
    const one = life.member("one");
    await life.settle(one);
    life.replica.leaderCheck = kafkaErrors.NOT_LEADER_OR_FOLLOWER;
    expect(await one.beat()).toBe(0);
    await life.clock.advance(SESSION_MS / 2);
    expect(await one.beat()).toBe(kafkaErrors.NOT_COORDINATOR);
    life.replica.leaderCheck = 0;
    expect(await one.beat()).toBe(0);
  });

  test("of an unknown member, or for a group that is not there, is refused as Kafka does", async () => {
    const life = await ConsumerLife.begin();
    expect(await life.member("one").beat({ memberEpoch: 4 })).toBe(kafkaErrors.GROUP_ID_NOT_FOUND);
    await life.member("one").beat();
    expect(await life.member("two").beat({ memberEpoch: 4 })).toBe(kafkaErrors.UNKNOWN_MEMBER_ID);
  });
});

describe("a group of KIP-848", () => {
  test("is the same for the next coordinator, and its sessions begin anew", async () => {
    const life = await ConsumerLife.begin();
    const [one, two] = [life.member("one"), life.member("two", { instanceId: "i" })];
    await life.settle(one, two);
    await life.clock.advance(SESSION_MS - 1000);
    const before = structuredClone(life.group!.tables);
    await life.changeCoordinator({ losesUncommitted: false });
    expect(structuredClone(life.group!.tables)).toEqual(before);
    await life.clock.advance(SESSION_MS - 1000);
    await life.settle(one, two);
    expect([one.partitions.length, two.partitions.length, life.group?.state]).toEqual([3, 3, "Stable"]);
    await life.clock.advance(SESSION_MS + 1000);
    await life.committed();
    expect(life.group?.state).toBe("Empty");
  });

  test("has silent members out once its log takes records again, and waits for that quietly", async () => {
    const life = await ConsumerLife.begin();
    await life.settle(life.member("one"));
    life.replica.isHeld = true;
    let looks = 0;
    const { limits } = life;
    life.limits = () => {
      looks++;
      return limits();
    };
    await life.clock.advance(2 * SESSION_MS);
    expect([life.group?.members.size, looks < 100]).toEqual([1, true]);
    life.replica.release();
    await life.committed();
    expect(life.group?.members.size).toBe(0);
  });

  test("stands after its log was rewritten", async () => {
    const life = await ConsumerLife.begin();
    const members = [life.member("one"), life.member("two")];
    await life.settle(...members);
    const [gone] = members.splice(0, 1);
    await gone!.beat({ memberEpoch: -1 });
    life.rewriteBytesMin = 0;
    for (let turn = 0; turn < 40 && life.replica.logStart === 0; turn++) {
      await commit(life, { memberId: "two", generationId: members[0]!.epoch }, { partition: 0, offset: turn });
      await life.settle(...members);
    }
    expect(life.replica.logStart).toBeGreaterThan(0);
    const before = structuredClone(life.group!.tables);
    await life.changeCoordinator({ losesUncommitted: false });
    expect(structuredClone(life.group!.tables)).toEqual(before);
  });

  test("takes the place of an empty classic group and keeps its offsets; it can be deleted", async () => {
    const life = await ConsumerLife.begin();
    expect(await commit(life, NO_MEMBER, { partition: 0, offset: 7 })).toBe(0);
    expect(life.partition.kindOf(GROUP)).toBe("classic");
    const one = life.member("one");
    await life.settle(one);
    expect(life.partition.kindOf(GROUP)).toBe("consumer");
    expect(life.partition.offsets(GROUP)?.get({ topic: TOPIC, partition: 0 })?.offset).toBe(7);
    let told = -1;
    const done = (errorCode: number): void => void (told = errorCode);
    life.partition.delete(GROUP, done);
    expect(told).toBe(kafkaErrors.NON_EMPTY_GROUP);
    await one.beat({ memberEpoch: -1 });
    life.partition.delete(GROUP, done);
    await life.committed();
    expect([told, life.partition.kindOf(GROUP)]).toEqual([0, null]);
    await life.changeCoordinator({ losesUncommitted: false });
    expect(life.partition.kindOf(GROUP)).toBeNull();
  });

  test("shares out the partitions that a topic gets, and those of a topic that appears", async () => {
    const life = await ConsumerLife.begin();
    const one = life.member("one", { topics: [TOPIC, "later"] });
    await life.settle(one);
    life.topics.set(TOPIC, 8);
    life.topics.set("later", 2);
    life.partition.onTopicsChanged(new Set([TOPIC, "later"]));
    await life.settle(one);
    expect([one.partitions.length, one.owned.size]).toEqual([8, 2]);
  });

  test("assigns partitions that were added while the log rejected appends", async () => {
    const life = await ConsumerLife.begin();
    const one = life.member("one");
    await life.settle(one);
    life.replica.refusal = kafkaErrors.NOT_ENOUGH_REPLICAS;
    life.topics.set(TOPIC, 8);
    life.partition.onTopicsChanged(new Set([TOPIC]));
    await life.clock.advance(1500);
    life.replica.refusal = 0;
    await life.clock.advance(1500);
    await life.settle(one);
    expect(one.partitions).toHaveLength(8);
  });
});

test("a member gives up a topic that it does not read any more before partitions are shared out anew", async () => {
  const life = await ConsumerLife.begin();
  life.topics.set("other", 2);
  life.assignmentIntervalMs = 1000;
  const one = life.member("one", { topics: [TOPIC, "other"] });
  await life.settle(one);
  expect(one.owned.size).toBe(2);
  await one.beat({ topics: [TOPIC] });
  expect([one.owned.size, one.epoch, life.group?.state]).toEqual([1, 1, "Assigning"]);
  await life.settle(one);
  expect([one.owned.size, one.epoch]).toEqual([1, 1]);
  await life.clock.advance(1000);
  await life.settle(one);
  expect([one.partitions.length, one.epoch, life.group?.state]).toEqual([6, 2, "Stable"]);
});

describe("a regular expression", () => {
  const PAUSE_MS = 10_000;

  test("stands for the topics that the client may see, also later ones", async () => {
    const life = await ConsumerLife.begin();
    for (const name of ["orders-eu", "orders-secret", "returns"]) life.topics.set(name, 1);
    const sees = (name: string): boolean => name !== "orders-secret";
    const one = life.member("one", { topics: [], topicRegex: "orders.*", sees });
    const read = (): string[] => life.topics.names.filter((name) => one.owned.has(life.topics.get(name)!.topicId));
    await life.settle(one);
    expect(read()).toEqual([TOPIC, "orders-eu"]);
    life.topics.set("orders-us", 1);
    life.partition.onTopicsChanged(new Set(["orders-us"]));
    await life.settle(one);
    expect(read()).toEqual([TOPIC, "orders-eu"]);
    await life.clock.advance(PAUSE_MS);
    await life.settle(one);
    expect(read()).toEqual([TOPIC, "orders-eu", "orders-us"]);
    // The next coordinator knows them from the log, before it looks for itself.
    await life.changeCoordinator({ losesUncommitted: false });
    expect(life.group?.tables.topicNames().size).toBe(3);
    await one.beat({ topicRegex: "" });
    expect([life.group?.tables.regexes.size, read()]).toEqual([0, []]);
  });

  test("gives its member a share of a topic that others name", async () => {
    const life = await ConsumerLife.begin();
    const [one, two] = [life.member("one"), life.member("two", { topics: [], topicRegex: "ord.*" })];
    await life.settle(one, two);
    expect([one.partitions.length, two.partitions.length]).toEqual([3, 3]);
  });

  test("is looked up by the next coordinator, whoever's heartbeat comes first", async () => {
    const life = await ConsumerLife.begin();
    const members = ["a", "b"].map((id) => life.member(id, { topics: [], topicRegex: `${id}.*` }));
    await life.settle(...members);
    await life.clock.advance(PAUSE_MS);
    await life.settle(...members);
    for (const name of ["a1", "b1"]) life.topics.set(name, 1);
    await life.changeCoordinator({ losesUncommitted: false });
    await life.settle(...members);
    await life.clock.advance(PAUSE_MS);
    await life.settle(...members);
    expect(members.map(({ owned }) => owned.size)).toEqual([1, 1]);
  });

  test("that is none is refused", async () => {
    const life = await ConsumerLife.begin();
    const one = life.member("one", { topics: [], topicRegex: "(" });
    expect(await one.beat()).toBe(kafkaErrors.INVALID_REGULAR_EXPRESSION);
  });

  test("is looked up in slices, so that the broker serves others meanwhile", async () => {
    const life = await ConsumerLife.begin();
    for (let at = 0; at < 2000; at++) life.topics.set(`t${at}`, 1);
    const one = life.member("one", { topics: [], topicRegex: "t1.*" });
    let turns = 0;
    const { soon } = life.clock;
    life.clock.soon = (fn) => {
      turns++;
      soon(fn);
    };
    await life.settle(one);
    expect(turns).toBeGreaterThan(8);
    expect(one.owned.size).toBe(1111);
  });
});

describe("offsets of a group of KIP-848", () => {
  test("are committed by members in their epoch, or in one in which they had the partition", async () => {
    const life = await ConsumerLife.begin();
    const [one, two] = [life.member("one"), life.member("two")];
    await life.settle(one);
    await life.settle(one, two);
    const by = (memberId: string, generationId: number, partition: number): Promise<number> =>
      commit(life, { memberId, generationId }, { partition, offset: 1 });
    const [kept] = one.partitions;
    const [moved] = two.partitions;
    expect([await by("one", 2, kept!), await by("one", 1, kept!), await by("two", 2, moved!)]).toEqual([0, 0, 0]);
    expect(await by("one", 1, moved!)).toBe(kafkaErrors.STALE_MEMBER_EPOCH);
    expect(await by("", -1, kept!)).toBe(kafkaErrors.UNKNOWN_MEMBER_ID);
    expect(life.partition.fetchProblem(GROUP, { memberId: "one", memberEpoch: 2 })).toBe(0);
    expect(life.partition.fetchProblem(GROUP, { memberId: "one", memberEpoch: 1 })).toBe(113);
    expect(life.partition.fetchProblem(GROUP, { memberId: "who", memberEpoch: 1 })).toBe(25);
    expect(life.partition.fetchProblem(GROUP, { memberId: null, memberEpoch: -1 })).toBe(0);
  });

  test("are committed in transactions by the same rule, and by clients that name no member", async () => {
    const life = await ConsumerLife.begin();
    const [one, two] = [life.member("one"), life.member("two")];
    await life.settle(one);
    await life.settle(one, two);
    const stage = async (memberId: string, generationId: number, partition: number): Promise<number> => {
      let told = -1;
      life.partition.commitInTransaction(GROUP, {
        who: { memberId, instanceId: null, generationId },
        commits: [offsetOf(life, partition, 5)],
        producer: { id: 1, epoch: 0 },
        takePart: async () => 0,
        done: (errorCode) => {
          told = errorCode;
        },
      });
      await life.committed();
      return told;
    };
    const [kept, moved] = [one.partitions[0]!, two.partitions[0]!];
    expect([await stage("one", 2, kept), await stage("one", 1, kept), await stage("", -1, kept)]).toEqual([0, 0, 0]);
    expect([await stage("one", 1, moved), await stage("none", 2, kept)]).toEqual([113, 25]);
    expect(life.partition.isUnstable(GROUP, { topic: TOPIC, partition: kept })).toBe(true);
    const end = { producerId: 1, producerEpoch: 0, coordinatorEpoch: 0, isCommit: true };
    life.partition.endTransaction(end, { transactionVersion: 1 }, () => {});
    await life.committed();
    expect(life.partition.offsets(GROUP)?.get({ topic: TOPIC, partition: kept })?.offset).toBe(5);
  });

  test("expire when the group has been empty for long enough, and the group with them", async () => {
    const life = await ConsumerLife.begin();
    const one = life.member("one");
    await life.settle(one);
    await commit(life, { memberId: "one", generationId: 1 }, { partition: 0, offset: 1 });
    await life.clock.advance(10_000);
    life.partition.expire(5000);
    await life.committed();
    await one.beat({ memberEpoch: -1 });
    life.partition.expire(5000);
    await life.committed();
    expect(life.partition.offsets(GROUP)?.isEmpty).toBe(false);
    await life.clock.advance(10_000);
    life.partition.expire(5000);
    await life.committed();
    expect(life.partition.kindOf(GROUP)).toBeNull();
  });
});

test("whatever fails, no two members read one partition, and in the end each partition is read", async () => {
  const random = seededRandom(7);
  const life = await ConsumerLife.begin();
  let members: LifeMember[] = [];
  const check = (): void => {
    const read = members.flatMap(({ partitions }) => partitions);
    expect(new Set(read).size).toBe(read.length);
  };
  for (let step = 0; step < 1500; step++) {
    const choice = random.next();
    const member = members[below(random, Math.max(1, members.length))];
    if (choice < 0.04 && members.length < 6) members.push(life.member(`m${step}`));
    else if (choice < 0.05 && member?.isWaiting === false && member.epoch > 0) {
      await member.beat({ memberEpoch: -1 });
      if (member.errorCode === 0) members = members.filter((one) => one !== member);
    } else if (choice < 0.06) life.replica.refusal = life.replica.refusal === 0 ? kafkaErrors.NOT_ENOUGH_REPLICAS : 0;
    else if (choice < 0.07) await life.changeCoordinator({ losesUncommitted: random.next() < 0.5 });
    else if (choice < 0.3) await life.committed();
    else if (member?.isWaiting === false) member.send();
    await life.settled();
    check();
  }
  life.replica.refusal = 0;
  if (members.length === 0) members.push(life.member("last"));
  await life.committed();
  await life.settle(...members);
  check();
  expect(members.flatMap(({ partitions }) => partitions).length).toBe(6);
});
