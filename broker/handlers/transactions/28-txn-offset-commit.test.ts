import { expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import type { LeaderEpoch, Offset, PartitionIndex } from "#base/ids.ts";
import { OFFSETS_TOPIC } from "#contract/internal-topics.ts";
import type { FakeReplica } from "../../testing/fake-replica.ts";
import { idOf, TestBroker } from "../../testing/test-broker.ts";
import type { TestClient } from "../../testing/test-client.ts";
import type { Participation, TakePart } from "../../transactions/participation.ts";
import { offsetCommit } from "#protocol/apis/08-offset-commit.ts";
import { offsetFetch } from "#protocol/apis/09-offset-fetch.ts";
import { txnOffsetCommit } from "#protocol/apis/28-txn-offset-commit.ts";
import { offsetDelete } from "#protocol/apis/47-offset-delete.ts";
import { recordsCountOf } from "#protocol/records/record-batch.ts";

const PRODUCER = { transactionalId: "x", producerId: 7, producerEpoch: 3 };
const [INVALID_STATE, ABORTABLE] = [kafkaErrors.INVALID_TXN_STATE, kafkaErrors.TRANSACTION_ABORTABLE];

/** Broker 1 coordinates every group; the test speaks for the coordinator of transactions. */
class Scene {
  readonly broker = new TestBroker();
  readonly client: TestClient;
  readonly log: FakeReplica;
  readonly asked: Participation[] = [];
  /** The answer to those who ask whether a partition takes part. */
  part = 0;

  constructor() {
    const { context } = this.broker;
    this.broker.addTopic({ name: "t", id: 1, partitions: 2 });
    const [log] = this.broker.addTopic({ name: OFFSETS_TOPIC, id: 100 });
    this.log = log!;
    const takePart: TakePart = async (participation) => {
      this.asked.push(participation);
      return [this.part];
    };
    Object.assign(context.transactions, { takePart });
    context.groups.refresh();
    this.client = this.broker.connect();
  }

  async #settled<T>(answer: Promise<T>): Promise<T> {
    let isDone = false;
    const watched = answer.finally(() => {
      isDone = true;
    });
    for (let turn = 0; turn < 50 && !isDone; turn++) {
      await this.broker.clock.advance(1);
      this.log.commit();
    }
    return watched;
  }

  /** Commits an offset in the transaction. Returns the partition's error code. */
  async stage(offset: number, version = 5, member = { memberId: "", generation: -1 }): Promise<number> {
    const partitions = [
      { partitionIndex: 0 as PartitionIndex, committedOffset: offset as Offset, committedMetadata: "" },
    ];
    const answer = await this.#settled(
      this.client.request(txnOffsetCommit, version, {
        ...PRODUCER,
        groupId: "g",
        generationIdOrMemberEpoch: member.generation,
        memberId: member.memberId,
        topics: [{ name: version < 6 ? "t" : "", ...(version < 6 ? {} : { topicId: idOf(1) }), partitions }],
      }),
    );
    return answer.topics[0]!.partitions[0]!.errorCode;
  }

  /** Commits offsets of very many partitions, in a group with a long name. Returns the error codes. */
  async commitHuge({ isInTransaction }: { isInTransaction: boolean }): Promise<number[]> {
    this.broker.addTopic({ name: "wide", id: 2, partitions: 4300 });
    const partitions = Array.from({ length: 4300 }, (_, at) => ({
      partitionIndex: at as PartitionIndex,
      committedOffset: 1 as Offset,
      committedMetadata: "",
    }));
    const topics = [{ name: "wide", partitions }];
    const request = { groupId: "g".repeat(32_000), memberId: "", generationIdOrMemberEpoch: -1, topics };
    const answer = isInTransaction
      ? await this.#settled(this.client.request(txnOffsetCommit, 5, { ...PRODUCER, ...request }))
      : await this.#settled(this.client.request(offsetCommit, 8, request));
    return [...new Set(answer.topics[0]!.partitions.map(({ errorCode }) => errorCode))];
  }

  /** All offsets are of one partition. */
  async commit(...offsets: number[]): Promise<void> {
    const partitions = offsets.map((offset) => ({
      partitionIndex: 0 as PartitionIndex,
      committedOffset: offset as Offset,
      committedMetadata: "",
    }));
    await this.#settled(
      this.client.request(offsetCommit, 8, { groupId: "g", memberId: "", topics: [{ name: "t", partitions }] }),
    );
  }

  async remove(times: number): Promise<void> {
    const partitions = Array.from({ length: times }, () => ({ partitionIndex: 0 as PartitionIndex }));
    await this.#settled(this.client.request(offsetDelete, 0, { groupId: "g", topics: [{ name: "t", partitions }] }));
  }

  end(isCommit: boolean): Promise<number> {
    const end = { producerId: PRODUCER.producerId, producerEpoch: 4, coordinatorEpoch: 0, isCommit };
    return this.#settled(
      new Promise((done) => this.broker.context.groups.endTransaction(0, end, { transactionVersion: 2 }, done)),
    );
  }

  /** Offset and error code of the partition. */
  async fetch(requireStable: boolean, version = 9): Promise<readonly [number, number]> {
    const topics = [{ name: "t", partitionIndexes: [0] }];
    const isOne = version < 8;
    const answer = await this.client.request(offsetFetch, version, {
      groupId: isOne ? "g" : "",
      topics: isOne ? topics : [],
      groups: isOne ? [] : [{ groupId: "g", topics }],
      requireStable,
    });
    const [topic] = isOne ? answer.topics : answer.groups[0]!.topics;
    const { committedOffset, errorCode } = topic!.partitions[0]!;
    return [committedOffset, errorCode];
  }
}

test("offsets in a transaction count when it is committed; who wants stable ones asks again until then", async () => {
  const scene = new Scene();
  await scene.commit(1);
  expect(await scene.stage(5)).toBe(0);
  const unstable = [-1, kafkaErrors.UNSTABLE_OFFSET_COMMIT];
  expect([await scene.fetch(true), await scene.fetch(true, 7), await scene.fetch(false)]).toEqual([
    unstable,
    unstable,
    [1, 0],
  ]);
  expect(await scene.end(true)).toBe(0);
  expect(await scene.fetch(true)).toEqual([5, 0]);
});

test("the group's partition joins the transaction by itself from v5 on, and must be in it before that", async () => {
  for (const version of [0, 2, 3, 4, 5, 6]) {
    const scene = new Scene();
    expect(await scene.stage(5, version)).toBe(0);
    const partitions = [{ topic: OFFSETS_TOPIC, partition: 0 }];
    expect(scene.asked).toEqual([{ ...PRODUCER, partitions, mayAdd: version >= 5 }]);
  }
});

test("refusals are told in words that each version knows", async () => {
  const told = async (part: number, versions: readonly number[]): Promise<number[]> => {
    const codes: number[] = [];
    for (const version of versions) {
      const scene = new Scene();
      scene.part = part;
      codes.push(await scene.stage(5, version));
      expect(scene.log.kept).toEqual([]);
    }
    return codes;
  };
  expect(await told(ABORTABLE, [3, 4, 5])).toEqual([INVALID_STATE, ABORTABLE, ABORTABLE]);
  expect(await told(kafkaErrors.COORDINATOR_LOAD_IN_PROGRESS, [1, 2])).toEqual([15, 14]);
  expect(await told(kafkaErrors.PRODUCER_FENCED, [5])).toEqual([kafkaErrors.INVALID_PRODUCER_EPOCH]);
  expect(await told(kafkaErrors.CONCURRENT_TRANSACTIONS, [5])).toEqual([kafkaErrors.CONCURRENT_TRANSACTIONS]);
});

test("a member of an earlier generation, or of none, cannot commit in a transaction", async () => {
  const scene = new Scene();
  expect(await scene.stage(5, 5, { memberId: "gone", generation: 3 })).toBe(kafkaErrors.ILLEGAL_GENERATION);
  await scene.commit(1);
  expect(await scene.stage(5, 5, { memberId: "gone", generation: 3 })).toBe(kafkaErrors.UNKNOWN_MEMBER_ID);
  expect(scene.asked).toEqual([]);
});

test.each([true, false])(
  "offsets too large for one batch are refused; in a transaction: %s",
  async (isInTransaction) => {
    const scene = new Scene();
    const errorCodes = await scene.commitHuge({ isInTransaction });
    expect(scene.log.kept.map(({ bytes }) => bytes.length)).toEqual([]);
    expect(errorCodes).toEqual([kafkaErrors.INVALID_COMMIT_OFFSET_SIZE]);
  },
);

test("a partition that a commit or a deletion names several times is one record, with the last offset", async () => {
  const scene = new Scene();
  await scene.commit(3, 9, 5);
  expect(await scene.fetch(false)).toEqual([5, 0]);
  await scene.remove(3);
  expect(await scene.fetch(false)).toEqual([-1, 0]);
  expect(scene.log.kept.map(({ bytes }) => recordsCountOf(bytes, 0))).toEqual([1, 1]);
});

test("the end of a transaction is refused where no group is coordinated", async () => {
  const scene = new Scene();
  const row = scene.broker.image.partitions(idOf(100))[0]!;
  await scene.commit(1);
  expect(await scene.end(true)).toBe(0);
  const partitionEpoch = (row.partitionEpoch + 1) as typeof row.partitionEpoch;
  const leaderEpoch = (row.leaderEpoch + 1) as LeaderEpoch;
  scene.broker.apply({ partitions: [{ ...row, leader: 2 as typeof row.leader, partitionEpoch, leaderEpoch }] });
  scene.broker.context.groups.refresh();
  expect(await scene.end(true)).toBe(kafkaErrors.NOT_LEADER_OR_FOLLOWER);
});

test.each([
  ["rejects a consumer", { requireStable: false, isForAll: false, isUnderMinIsr: false }, false],
  ["rejects a request for stable offsets", { requireStable: true, isForAll: true, isUnderMinIsr: true }, false],
  ["serves a request for all offsets", { requireStable: false, isForAll: true, isUnderMinIsr: false }, true],
  ["serves a consumer below min ISR", { requireStable: false, isForAll: false, isUnderMinIsr: true }, true],
])("a coordinator that may have been replaced %s", async (_, { requireStable, isForAll, isUnderMinIsr }, isServed) => {
  const scene = new Scene();
  await scene.commit(1);
  scene.log.leaderCheck = kafkaErrors.REQUEST_TIMED_OUT;
  scene.log.isUnderMinIsr = isUnderMinIsr;
  const groups = [{ groupId: "g", topics: isForAll ? null : [{ name: "t", partitionIndexes: [0] }] }];
  const response = await scene.client.request(offsetFetch, 9, { groupId: "", topics: [], groups, requireStable });
  const served = { errorCode: 0, topics: [{ partitions: [{ committedOffset: 1 }] }] };
  expect(response.groups).toMatchObject([isServed ? served : { errorCode: kafkaErrors.NOT_COORDINATOR, topics: [] }]);
});

test("a coordinator whose log may have lost its end returns offsets only after a leader check", async () => {
  const scene = new Scene();
  await scene.commit(1);
  scene.log.mayBeShort = true;
  scene.log.isUnderMinIsr = true;
  scene.log.leaderCheck = kafkaErrors.REQUEST_TIMED_OUT;
  const groups = [{ groupId: "g", topics: [{ name: "t", partitionIndexes: [0] }] }];
  const response = await scene.client.request(offsetFetch, 9, {
    groupId: "",
    topics: [],
    groups,
    requireStable: false,
  });
  expect(response.groups).toMatchObject([{ errorCode: kafkaErrors.NOT_COORDINATOR, topics: [] }]);
  scene.log.leaderCheck = 0;
  expect(await scene.fetch(false)).toEqual([1, 0]);
});
