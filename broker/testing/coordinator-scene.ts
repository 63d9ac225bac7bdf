import { kafkaErrors } from "#base/error-codes.ts";
import { type LeaderEpoch, NO_TOPIC_ID, type Offset, type PartitionIndex } from "#base/ids.ts";
import { OFFSETS_TOPIC, SHARES_TOPIC, TRANSACTIONS_TOPIC } from "#contract/internal-topics.ts";
import { offsetCommit } from "#protocol/apis/08-offset-commit.ts";
import { joinGroup } from "#protocol/apis/11-join-group.ts";
import { syncGroup } from "#protocol/apis/14-sync-group.ts";
import { initProducerId } from "#protocol/apis/22-init-producer-id.ts";
import { consumerGroupHeartbeat } from "#protocol/apis/68-consumer-group-heartbeat.ts";
import { shareGroupHeartbeat } from "#protocol/apis/76-share-group-heartbeat.ts";
import type { AskBroker } from "#protocol/question.ts";
import type { FakeReplica } from "./fake-replica.ts";
import { TestBroker } from "./test-broker.ts";
import type { TestClient } from "./test-client.ts";

const CONFIG = { "group.initial.rebalance.delay.ms": "0", "transaction.max.timeout.ms": "60000" };
const STEP_MS = 5;

/**
 * A broker that is the only coordinator of groups, transactions and share state, with clients that create state in it.
 * Topic `t` has one partition, `wide` has 100.
 */
export class CoordinatorScene {
  readonly broker: TestBroker;
  readonly client: TestClient;
  readonly #peer: TestClient;
  readonly #logs: readonly FakeReplica[];

  private constructor(heapBytes: number) {
    const broker = new TestBroker({ heapBytes, config: CONFIG });
    this.broker = broker;
    broker.admin = async () => ({ kind: "allocateProducerIds", first: 1, count: 1_000_000 });
    const ask = async (_broker: number, { api, version, body }: Parameters<AskBroker>[1]) => ({
      kind: "answered",
      body: await this.#peer.request(api, version, body),
    });
    broker.ask = ask as AskBroker;
    broker.addTopic({ name: "t", id: 1 });
    broker.addTopic({ name: "wide", id: 2, partitions: 100 });
    const names = [OFFSETS_TOPIC, TRANSACTIONS_TOPIC, SHARES_TOPIC];
    this.#logs = names.map((name, at) => broker.addTopic({ name, id: 10 + at })[0]!);
    this.client = broker.connect();
    this.#peer = broker.connect();
  }

  /**
   * @param earlier  a broker whose logs this one loads.
   * @param disk  the logs cannot be read while `disk.fails` is true.
   */
  static async start(
    heapBytes: number,
    earlier?: CoordinatorScene,
    disk?: { fails: boolean },
  ): Promise<CoordinatorScene> {
    const scene = new CoordinatorScene(heapBytes);
    for (const [at, log] of scene.#logs.entries()) {
      for (const batch of earlier === undefined ? [] : earlier.#logs[at]!.kept) log.kept.push(batch);
      log.commit();
      log.disk = disk ?? null;
    }
    const { groups, transactions, shareStates } = scene.broker.context;
    for (const coordinator of [groups, transactions, shareStates]) coordinator.refresh();
    await scene.pass(500);
    return scene;
  }

  /** Time passes, and what was appended is committed. */
  async pass(ms: number): Promise<void> {
    for (let at = 0; at < ms; at += STEP_MS) {
      await this.broker.clock.advance(STEP_MS);
      for (const log of this.#logs) log.commit();
      for (const client of [this.client, this.#peer]) client.received = Buffer.alloc(0);
    }
  }

  async settled<T>(response: Promise<T>): Promise<T> {
    let isDone = false;
    const watched = response.finally(() => {
      isDone = true;
    });
    while (!isDone) await this.pass(STEP_MS);
    return watched;
  }

  /** Commits an offset for the first partitions of a topic. Resolves to the error code, as the next methods do. */
  async commit(groupId: string, { topic = "t", count = 1, metadata = "" } = {}): Promise<number> {
    const partitions = Array.from({ length: count }, (_, partition) => ({
      partitionIndex: partition as PartitionIndex,
      committedOffset: 7 as Offset,
      committedLeaderEpoch: -1 as LeaderEpoch,
      committedMetadata: metadata,
    }));
    const topics = [{ name: topic, topicId: NO_TOPIC_ID, partitions }];
    const response = await this.client.request(offsetCommit, 8, { groupId, memberId: "", topics });
    return response.topics[0]!.partitions[0]!.errorCode;
  }

  /** Joins a classic group as its only member, and assigns. */
  async joinClassic(groupId: string, { metadataBytes = 40, assignmentBytes = 40 } = {}): Promise<number> {
    const joined = await this.#join(groupId, { version: 3, metadataBytes });
    if (joined.errorCode !== 0) return joined.errorCode;
    const { memberId, generationId } = joined;
    const assignments = [{ memberId, assignment: new Uint8Array(assignmentBytes) }];
    return (await this.client.request(syncGroup, 2, { groupId, generationId, memberId, assignments })).errorCode;
  }

  /** Asks for a member id, and never joins with it. */
  async takeMemberId(groupId: string): Promise<number> {
    const { errorCode } = await this.#join(groupId, { version: 5, metadataBytes: 40 });
    return errorCode === kafkaErrors.MEMBER_ID_REQUIRED ? 0 : errorCode;
  }

  #join(groupId: string, { version, metadataBytes }: { version: number; metadataBytes: number }) {
    return this.client.request(joinGroup, version, {
      groupId,
      sessionTimeoutMs: 1_800_000,
      rebalanceTimeoutMs: 1_800_000,
      memberId: "",
      protocolType: "consumer",
      protocols: [{ name: "range", metadata: new Uint8Array(metadataBytes) }],
    });
  }

  /** Epoch 0 joins, −1 leaves. */
  async consumerHeartbeat(groupId: string, { memberId = "m", memberEpoch = 0, topics = ["t"] } = {}): Promise<number> {
    const joining = { rebalanceTimeoutMs: 60_000, subscribedTopicNames: topics, topicPartitions: [] };
    const request = { groupId, memberId, memberEpoch, ...(memberEpoch === 0 ? joining : {}) };
    return (await this.client.request(consumerGroupHeartbeat, 1, request)).errorCode;
  }

  async shareHeartbeat(groupId: string, { memberId = "m", memberEpoch = 0, topics = ["t"] } = {}): Promise<number> {
    const request = { groupId, memberId, memberEpoch, rackId: null, subscribedTopicNames: topics };
    return (await this.client.request(shareGroupHeartbeat, 1, request)).errorCode;
  }

  async initProducer(transactionalId: string): Promise<number> {
    return (await this.client.request(initProducerId, 2, { transactionalId, transactionTimeoutMs: 60_000 })).errorCode;
  }
}
