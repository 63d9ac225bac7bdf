import { describe, expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import type { TopicId } from "#base/ids.ts";
import { below } from "#base/random.ts";
import { seededRandom } from "../../storage/testing/log-fixture.ts";
import type { Partitions } from "./assignment.ts";
import { consumerGroupRecord, readConsumerGroupRecord } from "./consumer-group-records.ts";
import { ConsumerGroup } from "./consumer-group-state.ts";
import type { ConsumerGroupChange } from "./group-changes.ts";
import type { ConsumerHeartbeat, HeartbeatAnswer } from "./heartbeat.ts";
import { assignRanges } from "./range-assignor.ts";
import type { HeldPartitions } from "./reconciliation-state.ts";
import { assignUniformly } from "./uniform-assignor.ts";

const TOPIC = "orders";
const TOPIC_ID = "00000000000000000000000000000007" as TopicId;
const SESSION_MS = 45_000;

/** A group over one topic, whose records are committed at once unless a test says otherwise. */
class Scene {
  nowMs = 0;
  partitionCount = 6;
  membersMax = 10;
  assignmentIntervalMs = 0;
  /** Everything that was written. */
  readonly changes: ConsumerGroupChange[] = [];
  readonly group = new ConsumerGroup({
    topic: (name) => (name === TOPIC ? { topicId: TOPIC_ID, partitionCount: this.partitionCount } : undefined),
    assignors: new Map([
      ["uniform", assignUniformly],
      ["range", assignRanges],
    ]),
    limits: () => ({
      membersMax: this.membersMax,
      sessionTimeoutMs: SESSION_MS,
      heartbeatIntervalMs: 5000,
      assignmentIntervalMs: this.assignmentIntervalMs,
      migrationPolicy: "bidirectional",
    }),
  });

  heartbeat(request: ConsumerHeartbeat): HeartbeatAnswer {
    const answer = this.group.heartbeat(request, this.nowMs);
    this.keep();
    return answer;
  }

  change(act: (group: ConsumerGroup) => void): void {
    act(this.group);
    this.keep();
  }

  keep(): void {
    this.changes.push(...this.group.changes);
    this.group.keep();
  }

  member(id: string, changes: Partial<ConsumerHeartbeat> = {}): Consumer {
    return new Consumer(this, id, changes);
  }

  /** Everybody sends heartbeats until nothing changes any more. */
  settle(...members: Consumer[]): void {
    for (let round = 0; round < 6; round++) for (const member of members) member.beat();
    expect(this.group.state).toBe("Stable");
  }
}

/** A client: it reads what it is told to read, and says so in its next heartbeat. */
class Consumer {
  readonly id: string;
  epoch = 0;
  owned: readonly number[] = [];
  readonly #scene: Scene;
  readonly #changes: Partial<ConsumerHeartbeat>;

  constructor(scene: Scene, id: string, changes: Partial<ConsumerHeartbeat>) {
    this.#scene = scene;
    this.id = id;
    this.#changes = changes;
  }

  ask(changes: Partial<ConsumerHeartbeat> = {}): HeartbeatAnswer {
    const isJoining = this.epoch === 0;
    const owned: Partitions = new Map(this.owned.length === 0 ? [] : [[TOPIC_ID, new Set(this.owned)]]);
    return this.#scene.heartbeat({
      memberId: this.id,
      memberEpoch: this.epoch,
      instanceId: null,
      rackId: null,
      clientId: "test",
      clientHost: "10.0.0.1",
      rebalanceTimeoutMs: isJoining ? 10_000 : -1,
      topics: isJoining ? [TOPIC] : null,
      topicRegex: null,
      sees: () => true,
      assignor: null,
      owned,
      ...this.#changes,
      ...changes,
    });
  }

  beat(): number {
    const { errorCode, memberEpoch, assignment } = this.ask();
    if (errorCode === kafkaErrors.UNKNOWN_MEMBER_ID || errorCode === kafkaErrors.FENCED_MEMBER_EPOCH) {
      [this.epoch, this.owned] = [0, []];
    }
    if (errorCode !== 0) return errorCode;
    this.epoch = memberEpoch;
    if (assignment !== null) this.owned = partitionsOf(assignment);
    return 0;
  }
}

const partitionsOf = (held: HeldPartitions): number[] => [...(held.get(TOPIC_ID)?.keys() ?? [])].sort((a, b) => a - b);

describe("a member", () => {
  test("gets a shorter heartbeat interval only while it waits for partitions", () => {
    const scene = new Scene();
    scene.assignmentIntervalMs = 1000;
    const members = Array.from({ length: scene.partitionCount + 1 }, (_, at) => scene.member(`m${at}`));
    const intervals = () => members.map((member) => member.beat() || member.ask().heartbeatIntervalMs);
    expect(intervals()).toEqual([5000, 500, 500, 500, 500, 500, 500]);
    scene.nowMs += 1000;
    members[1]?.beat();
    expect(members[1]?.ask().heartbeatIntervalMs).toBe(500);
    // One of them gets nothing, and waits for nothing.
    scene.settle(...members);
    expect(intervals()).toEqual(members.map(() => 5000));
  });

  test("that lists one of its two topics twice has unsubscribed from the other", () => {
    const scene = new Scene();
    const one = scene.member("one", { topics: [TOPIC, "other"] });
    one.beat();
    one.ask({ topics: ["other", "other"] });
    expect(scene.group.members.get("one")?.topics).toEqual(["other"]);
  });

  test("gets all partitions when it is alone, and revokes some when another member joins", () => {
    const scene = new Scene();
    const [one, two] = [scene.member("one"), scene.member("two")];
    one.beat();
    expect([one.epoch, one.owned]).toEqual([1, [0, 1, 2, 3, 4, 5]]);
    two.beat();
    expect([two.epoch, two.owned]).toEqual([2, []]);
    // It stays in its epoch until it says that it does not read the others any more.
    one.beat();
    expect([one.epoch, one.owned]).toEqual([1, [0, 1, 2]]);
    two.beat();
    expect(two.owned).toEqual([]);
    one.beat();
    expect(one.epoch).toBe(2);
    two.beat();
    expect(two.owned).toEqual([3, 4, 5]);
    expect(scene.group.state).toBe("Stable");
  });

  test("that does not revoke its partitions in time is removed from the group", () => {
    const scene = new Scene();
    const [one, two] = [scene.member("one"), scene.member("two")];
    one.beat();
    two.beat();
    one.ask({ owned: null });
    expect(scene.group.nextDeadlineMs).toBe(10_000);
    scene.nowMs = 10_000;
    scene.change((group) => group.advance(scene.nowMs));
    expect(one.beat()).toBe(kafkaErrors.UNKNOWN_MEMBER_ID);
    two.beat();
    expect(two.owned).toEqual([0, 1, 2, 3, 4, 5]);
  });

  test("that is silent is removed after its session timeout, and its partitions are reassigned", () => {
    const scene = new Scene();
    const [one, two] = [scene.member("one"), scene.member("two")];
    scene.settle(one, two);
    scene.nowMs = SESSION_MS - 1;
    two.beat();
    scene.nowMs = SESSION_MS;
    scene.change((group) => group.advance(scene.nowMs));
    scene.settle(two);
    expect(two.owned).toEqual([0, 1, 2, 3, 4, 5]);
  });

  test("may use its previous epoch when the response with the next epoch was lost", () => {
    const scene = new Scene();
    const [one, two] = [scene.member("one"), scene.member("two")];
    scene.settle(one);
    two.beat();
    one.beat();
    expect(one.ask().memberEpoch).toBe(2);
    expect(one.ask()).toMatchObject({ errorCode: 0, assignment: expect.any(Map) });
    expect(one.ask({ memberEpoch: 9 }).errorCode).toBe(kafkaErrors.FENCED_MEMBER_EPOCH);
  });

  test("gets an assignment that changed within its epoch until it reports the partitions", () => {
    const scene = new Scene();
    const [one, two] = [scene.member("one"), scene.member("two")];
    scene.settle(one);
    for (const member of [two, one, one]) member.beat();
    const { memberEpoch, assignment } = two.ask({ owned: null });
    expect([memberEpoch, assignment?.size]).toEqual([two.epoch, 1]);
    expect(two.ask({ owned: null }).assignment).toEqual(assignment);
    two.beat();
    expect([two.ask().assignment, two.ask({ owned: null }).assignment]).toEqual([null, null]);
  });

  test("must send all required fields when it joins", () => {
    const scene = new Scene();
    const member = scene.member("one");
    for (const missing of [{ topics: null }, { rebalanceTimeoutMs: -1 }, { owned: null }, { memberEpoch: -3 }]) {
      expect(member.ask(missing).errorCode).toBe(kafkaErrors.INVALID_REQUEST);
    }
    expect(member.ask({ assignor: "mine" }).errorCode).toBe(kafkaErrors.UNSUPPORTED_ASSIGNOR);
    expect(member.ask({ memberEpoch: 4 }).errorCode).toBe(kafkaErrors.UNKNOWN_MEMBER_ID);
    scene.membersMax = 0;
    expect(member.ask().errorCode).toBe(kafkaErrors.GROUP_MAX_SIZE_REACHED);
  });

  test("may commit with its previous epoch only for a partition that it owned in that epoch", () => {
    const scene = new Scene();
    const [one, two] = [scene.member("one"), scene.member("two")];
    scene.settle(one);
    scene.settle(one, two);
    const commit = (memberId: string, memberEpoch: number, partition: number): number =>
      scene.group.commitProblem({ memberId, memberEpoch }, { topic: TOPIC_ID, partition });
    expect([commit("one", 2, 0), commit("one", 1, 0), commit("two", 2, 3)]).toEqual([0, 0, 0]);
    expect([commit("two", 1, 3), commit("one", 1, 3), commit("one", 3, 0)]).toEqual([113, 113, 113]);
    expect(commit("none", 1, 0)).toBe(kafkaErrors.UNKNOWN_MEMBER_ID);
  });
});

describe("a static member", () => {
  test("gets its partitions back under another member id, and other assignments are unchanged", () => {
    const scene = new Scene();
    const [one, two] = [scene.member("one", { instanceId: "i" }), scene.member("two")];
    scene.settle(one, two);
    const had = one.owned;
    const next = scene.member("next", { instanceId: "i" });
    expect(next.beat()).toBe(kafkaErrors.UNRELEASED_INSTANCE_ID);
    expect(one.ask({ memberEpoch: -2 })).toMatchObject({ errorCode: 0, memberEpoch: -2, assignment: null });
    const { epoch } = scene.group;
    expect(next.beat()).toBe(0);
    expect([next.owned, scene.group.epoch]).toEqual([had, epoch]);
    expect(one.beat()).toBe(kafkaErrors.FENCED_INSTANCE_ID);
  });

  test("that leaves temporarily keeps its place until its session expires, even during a revocation", () => {
    const scene = new Scene();
    const [one, two] = [scene.member("one", { instanceId: "i" }), scene.member("two")];
    one.beat();
    two.beat();
    one.ask({ owned: null });
    expect(scene.group.nextDeadlineMs).toBe(10_000);
    one.ask({ memberEpoch: -2 });
    scene.nowMs = 10_000;
    scene.change((group) => group.advance(scene.nowMs));
    expect([scene.group.members.has("one"), scene.group.nextDeadlineMs]).toEqual([true, SESSION_MS]);
  });
});

describe("a group", () => {
  test("assigns new partitions, at most once per assignment interval", () => {
    const scene = new Scene();
    scene.assignmentIntervalMs = 1000;
    const one = scene.member("one");
    scene.settle(one);
    scene.partitionCount = 8;
    scene.change((group) => group.refresh(scene.nowMs));
    one.beat();
    expect([one.owned.length, scene.group.state, scene.group.nextDeadlineMs]).toEqual([6, "Assigning", 1000]);
    scene.nowMs = 1000;
    scene.change((group) => group.advance(scene.nowMs));
    one.beat();
    expect(one.owned.length).toBe(8);
  });

  test("is the same after it is loaded from its records", () => {
    const scene = new Scene();
    const [one, two] = [scene.member("one", { instanceId: "i", rackId: "r" }), scene.member("two")];
    for (const member of [one, two, one, one, two]) member.beat();
    const read = new Scene();
    for (const change of scene.changes) {
      const { key, value } = consumerGroupRecord("g", change, 5);
      expect(readConsumerGroupRecord(key, value!)).toEqual(change);
      read.group.tables.apply(change);
    }
    expect(read.group.tables).toEqual(scene.group.tables);
  });

  test("is unchanged when its changes cannot be written", () => {
    const scene = new Scene();
    const [one, two] = [scene.member("one", { instanceId: "i" }), scene.member("two")];
    scene.settle(one, two);
    const before = structuredClone(scene.group.tables);
    const lost = [
      () => scene.group.heartbeat(requestOf("three"), scene.nowMs),
      () => scene.group.heartbeat({ ...requestOf("one"), memberEpoch: -1, instanceId: "i" }, scene.nowMs),
      () => scene.group.heartbeat({ ...requestOf("one"), topics: [] }, scene.nowMs),
      () => scene.group.advance(scene.nowMs + 2 * SESSION_MS),
    ];
    for (const change of lost) {
      change();
      expect(scene.group.changes.length).toBeGreaterThan(0);
      scene.group.undo();
      expect(structuredClone(scene.group.tables)).toEqual(before);
      expect([scene.group.changes, scene.group.state]).toEqual([[], "Stable"]);
    }
  });

  test("writes nothing when a heartbeat changes nothing", () => {
    const scene = new Scene();
    const [one, two] = [scene.member("one"), scene.member("two")];
    scene.settle(one, two);
    const written = scene.changes.length;
    for (const member of [one, two]) for (const owned of [null, new Map()]) member.ask({ owned });
    one.ask({ topics: [TOPIC], rebalanceTimeoutMs: 10_000 });
    expect(scene.changes.length).toBe(written);
  });
});

const requestOf = (memberId: string): ConsumerHeartbeat => ({
  memberId,
  memberEpoch: 0,
  instanceId: null,
  rackId: null,
  clientId: "test",
  clientHost: "10.0.0.1",
  rebalanceTimeoutMs: 10_000,
  topics: [TOPIC],
  topicRegex: null,
  sees: () => true,
  assignor: null,
  owned: new Map(),
});

test("two members never own one partition at the same time, and eventually each partition has an owner", () => {
  const random = seededRandom(3);
  const scene = new Scene();
  let members: Consumer[] = [];
  for (let step = 0; step < 4000; step++) {
    const choice = random.next();
    const member = members[below(random, Math.max(1, members.length))];
    if (choice < 0.02 && members.length < 8) members.push(scene.member(`m${step}`));
    else if (choice < 0.03 && member !== undefined) {
      members = members.filter((one) => one !== member);
      // Some say that they go, the others are found out.
      if (member.epoch > 0 && random.next() < 0.5) member.ask({ memberEpoch: -1 });
    } else if (choice < 0.035) {
      scene.partitionCount++;
      scene.change((group) => group.refresh(scene.nowMs));
    } else if (choice < 0.06) {
      scene.nowMs += 5000;
      for (const one of members) one.beat();
      scene.change((group) => group.advance(scene.nowMs));
    } else member?.beat();
    const read = members.flatMap(({ owned }) => owned);
    expect(new Set(read).size).toBe(read.length);
  }
  if (members.length === 0) members.push(scene.member("last"));
  scene.nowMs += SESSION_MS - 1;
  for (const one of members) one.beat();
  scene.nowMs += 2;
  scene.change((group) => group.advance(scene.nowMs));
  scene.settle(...members);
  expect(members.flatMap(({ owned }) => owned).length).toBe(scene.partitionCount);
});

describe("a static member that restarts with another configuration", () => {
  function restarted(before: Partial<ConsumerHeartbeat>, after: Partial<ConsumerHeartbeat>) {
    const scene = new Scene();
    const first = scene.member("a", { instanceId: "i", ...before });
    scene.settle(first);
    const { epoch } = scene.group;
    first.ask({ memberEpoch: -2 });
    scene.settle(scene.member("b", { instanceId: "i", ...after }));
    const { assignor, tables, members } = scene.group;
    return { assignor, isReassigned: tables.targetEpoch > epoch, regex: members.get("b")?.topicRegex };
  }

  test.each([
    [null, "range", { assignor: "range", isReassigned: true }],
    ["range", null, { assignor: "uniform", isReassigned: true }],
    [null, "uniform", { assignor: "uniform", isReassigned: false }],
    ["range", "range", { assignor: "range", isReassigned: false }],
  ])("changes group.remote.assignor from %s to %s: %j", (before, after, expected) => {
    expect(restarted({ assignor: before }, { assignor: after })).toMatchObject(expected);
  });

  test("does not inherit the regular expression of its predecessor", () => {
    expect(restarted({ topicRegex: "old.*" }, {}).regex).toBeNull();
  });
});
