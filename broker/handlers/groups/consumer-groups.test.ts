import { expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import type { Offset, PartitionIndex } from "#base/ids.ts";
import type { AclRow } from "#contract/acls.ts";
import { OFFSETS_TOPIC } from "#contract/internal-topics.ts";
import type { FakeReplica } from "../../testing/fake-replica.ts";
import { idOf, TestBroker } from "../../testing/test-broker.ts";
import type { TestClient } from "../../testing/test-client.ts";
import { offsetCommit } from "#protocol/apis/08-offset-commit.ts";
import { offsetFetch } from "#protocol/apis/09-offset-fetch.ts";
import { describeGroups } from "#protocol/apis/15-describe-groups.ts";
import { listGroups } from "#protocol/apis/16-list-groups.ts";
import { txnOffsetCommit } from "#protocol/apis/28-txn-offset-commit.ts";
import { consumerGroupHeartbeat } from "#protocol/apis/68-consumer-group-heartbeat.ts";
import { consumerGroupDescribe } from "#protocol/apis/69-consumer-group-describe.ts";
import type { Draft } from "#protocol/schema.ts";

type Heartbeat = Partial<Draft<(typeof consumerGroupHeartbeat)["request"]>>;

const JOINING = { memberId: "m", memberEpoch: 0, rebalanceTimeoutMs: 60_000, topicPartitions: [] };

/** Broker 1 coordinates every group; topics `t` and `other` have two partitions. */
class Scene {
  readonly broker: TestBroker;
  readonly #log: FakeReplica;
  readonly client: TestClient;

  /** @param acls  What clients may do; left out: everything. */
  constructor(acls?: readonly AclRow[]) {
    const authorization = { superUsers: [], mode: "Enforce" } as const;
    this.broker = new TestBroker({
      ...(acls === undefined ? {} : { authorization }),
    });
    this.broker.apply({ security: { decoyKey: "d", users: [], acls: acls ?? [] } });
    this.broker.addTopic({ name: "t", id: 1, partitions: 2 });
    this.broker.addTopic({ name: "other", id: 2, partitions: 2 });
    const [log] = this.broker.addTopic({ name: OFFSETS_TOPIC, id: 100 });
    this.#log = log!;
    this.#log.isReadyAsLeader = true;
    this.broker.context.groups.refresh();
    this.client = this.broker.connect();
  }

  /** Commits what is appended until the answer is there. */
  async settled<T>(answer: Promise<T>): Promise<T> {
    let isDone = false;
    const watched = answer.finally(() => {
      isDone = true;
    });
    for (let turn = 0; turn < 50 && !isDone; turn++) {
      await this.broker.clock.advance(1);
      this.#log.commit();
    }
    return watched;
  }

  beat(changes: Heartbeat, version = 1) {
    const request = { groupId: "g", memberId: "m", memberEpoch: 0, ...changes };
    return this.settled(this.client.request(consumerGroupHeartbeat, version, request));
  }

  async join(changes: Heartbeat = {}): Promise<number> {
    const { errorCode, memberEpoch } = await this.beat({ ...JOINING, subscribedTopicNames: ["t"], ...changes });
    expect(errorCode).toBe(0);
    return memberEpoch;
  }

  async commit(version: number, who: { epoch: number; member?: string; group?: string }): Promise<number | undefined> {
    const partition = { partitionIndex: 0 as PartitionIndex, committedOffset: 7 as Offset, committedMetadata: "" };
    const { topics } = await this.settled(
      this.client.request(offsetCommit, version, {
        groupId: who.group ?? "g",
        memberId: who.member ?? "m",
        generationIdOrMemberEpoch: who.epoch,
        topics: [{ name: "t", partitions: [partition] }],
      }),
    );
    return topics[0]?.partitions[0]?.errorCode;
  }

  async fetched(who: { memberId: string | null; memberEpoch: number }) {
    const groups = [{ groupId: "g", topics: [{ name: "t", partitionIndexes: [0] }], ...who }];
    const answer = await this.settled(this.client.request(offsetFetch, 9, { groupId: "", topics: [], groups }));
    const [group] = answer.groups;
    return group?.errorCode === 0 ? group.topics[0]?.partitions[0]?.committedOffset : group?.errorCode;
  }

  async described(group: string) {
    const request = { groupIds: [group], includeAuthorizedOperations: false };
    return (await this.settled(this.client.request(consumerGroupDescribe, 1, request))).groups[0];
  }

  async listed(typesFilter: string[], statesFilter: string[] = []) {
    const { groups } = await this.settled(this.client.request(listGroups, 5, { statesFilter, typesFilter }));
    return groups.map(({ groupId }) => groupId).sort();
  }
}

test("a member joins, hears its partitions, and is described with them", async () => {
  const scene = new Scene();
  const joined = await scene.beat({ ...JOINING, subscribedTopicNames: ["t"] });
  expect(joined).toMatchObject({ errorCode: 0, memberId: "m", heartbeatIntervalMs: 5000 });
  const assignment = { topicPartitions: [{ topicId: idOf(1), partitions: [0, 1] }] };
  expect(joined.assignment).toEqual(assignment);
  expect(await scene.beat({ memberEpoch: joined.memberEpoch })).toMatchObject({ errorCode: 0, assignment: null });
  const topicPartitions = [{ topicId: idOf(1), topicName: "t", partitions: [0, 1] }];
  expect(await scene.described("g")).toMatchObject({
    errorCode: 0,
    groupState: "Stable",
    groupEpoch: joined.memberEpoch,
    assignorName: "uniform",
    members: [{ memberId: "m", assignment: { topicPartitions }, targetAssignment: { topicPartitions }, memberType: 1 }],
  });
});

test("in version 0 the broker makes the id of a member", async () => {
  const scene = new Scene();
  const joining = { ...JOINING, subscribedTopicNames: ["t"], memberId: "" };
  const { memberId, memberEpoch } = await scene.beat(joining, 0);
  expect(memberId).toMatch(/^[\w-]{22}$/);
  expect((await scene.beat({ memberId: memberId!, memberEpoch }, 0)).errorCode).toBe(0);
  expect((await scene.beat(joining, 1)).errorCode).toBe(kafkaErrors.INVALID_REQUEST);
  expect((await scene.beat({ ...joining, memberId: "m", groupId: "" })).errorCode).toBe(kafkaErrors.INVALID_REQUEST);
});

test("such groups are rejected if the cluster allows only classic groups", async () => {
  const scene = new Scene();
  scene.broker.apply({
    brokerConfigs: [{ broker: "", config: { "group.coordinator.rebalance.protocols": "classic" } }],
  });
  const response = await scene.beat({ ...JOINING, subscribedTopicNames: ["t"] });
  expect(response.errorCode).toBe(kafkaErrors.UNSUPPORTED_VERSION);
  expect(await scene.listed([])).toEqual([]);
});

test("members commit and fetch offsets in their epoch, and from version 9 on", async () => {
  const scene = new Scene();
  const epoch = await scene.join();
  expect(await scene.commit(8, { epoch })).toBe(kafkaErrors.UNSUPPORTED_VERSION);
  expect(await scene.commit(9, { epoch: epoch + 1 })).toBe(kafkaErrors.STALE_MEMBER_EPOCH);
  expect(await scene.commit(9, { epoch, member: "x" })).toBe(kafkaErrors.UNKNOWN_MEMBER_ID);
  expect(await scene.commit(9, { epoch, group: "none" })).toBe(kafkaErrors.GROUP_ID_NOT_FOUND);
  expect(await scene.commit(8, { epoch, group: "none" })).toBe(kafkaErrors.ILLEGAL_GENERATION);
  expect(await scene.commit(9, { epoch })).toBe(0);
  expect(await scene.fetched({ memberId: "m", memberEpoch: epoch })).toBe(7);
  expect(await scene.fetched({ memberId: null, memberEpoch: -1 })).toBe(7);
  expect(await scene.fetched({ memberId: "m", memberEpoch: epoch + 1 })).toBe(kafkaErrors.STALE_MEMBER_EPOCH);
  expect(await scene.fetched({ memberId: "x", memberEpoch: epoch })).toBe(kafkaErrors.UNKNOWN_MEMBER_ID);
});

test.each([
  [5, "ILLEGAL_GENERATION"],
  [6, "STALE_MEMBER_EPOCH"],
] as const)("a commit in a transaction, in version %d and another member epoch, gets %s", async (version, name) => {
  const scene = new Scene();
  const member = { groupId: "g", memberId: "m", generationIdOrMemberEpoch: (await scene.join()) + 1 };
  const partitions = [{ partitionIndex: 0 as PartitionIndex, committedOffset: 7 as Offset, committedMetadata: "" }];
  const producer = { transactionalId: "id", producerId: 1, producerEpoch: 0 };
  const request = { ...member, ...producer, topics: [{ name: "t", topicId: idOf(1), partitions }] };
  const { topics } = await scene.settled(scene.client.request(txnOffsetCommit, version, request));
  expect(topics[0]?.partitions[0]?.errorCode).toBe(kafkaErrors[name]);
});

test("members may name only topics that they may see, and patterns leave out the others", async () => {
  const allowed = (resourceType: AclRow["resourceType"], resourceName: string): AclRow => {
    const of = { patternType: "LITERAL", principal: "User:ANONYMOUS", host: "*", permission: "ALLOW" } as const;
    return { ...of, resourceType, resourceName, operation: "READ" };
  };
  const scene = new Scene([allowed("GROUP", "g"), allowed("TOPIC", "t")]);
  const joining = { ...JOINING, subscribedTopicNames: ["t", "other"] };
  expect((await scene.beat({ ...joining, groupId: "secret" })).errorCode).toBe(kafkaErrors.GROUP_AUTHORIZATION_FAILED);
  expect((await scene.beat(joining)).errorCode).toBe(kafkaErrors.TOPIC_AUTHORIZATION_FAILED);
  const pattern = { subscribedTopicNames: null, subscribedTopicRegex: ".*" };
  let memberEpoch = await scene.join(pattern);
  // The topics are looked for beside the group, and shared out a while after.
  let assignment: { topicPartitions: readonly object[] } | null | undefined;
  for (let turn = 0; turn < 10 && (assignment?.topicPartitions ?? []).length === 0; turn++) {
    await scene.broker.clock.advance(1000);
    ({ memberEpoch, assignment } = await scene.beat({ ...JOINING, ...pattern, memberEpoch }));
  }
  expect(assignment).toEqual({ topicPartitions: [{ topicId: idOf(1), partitions: [0, 1] }] });
  expect(await scene.described("g")).toMatchObject({ errorCode: 0, groupEpoch: memberEpoch });
  expect((await scene.described("secret"))?.errorCode).toBe(kafkaErrors.GROUP_AUTHORIZATION_FAILED);
});

test("lists name the kind of a group, and each description knows its own kind", async () => {
  const scene = new Scene();
  await scene.join();
  expect(await scene.commit(9, { epoch: -1, member: "", group: "classic" })).toBe(0);
  expect(await scene.listed([])).toEqual(["classic", "g"]);
  expect(await scene.listed(["Consumer"])).toEqual(["g"]);
  expect(await scene.listed(["classic", "consumer"], ["empty"])).toEqual(["classic"]);
  expect(await scene.described("classic")).toMatchObject({
    errorCode: kafkaErrors.GROUP_ID_NOT_FOUND,
    errorMessage: "Group classic is not a consumer group.",
  });
  const request = { groups: ["g"], includeAuthorizedOperations: false };
  const old = async (version: number) =>
    (await scene.settled(scene.client.request(describeGroups, version, request))).groups[0];
  expect(await old(5)).toMatchObject({ errorCode: 0, groupState: "Dead" });
  expect(await old(6)).toMatchObject({
    errorCode: kafkaErrors.GROUP_ID_NOT_FOUND,
    errorMessage: "Group g is not a classic group.",
  });
});
