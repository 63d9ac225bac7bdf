import {
  type BrokerEpoch,
  type BrokerId,
  type LeaderEpoch,
  NO_TOPIC_ID,
  type Offset,
  type PartitionIndex,
} from "#base/ids.ts";
import type { LossCheck } from "#contract/loss-check.ts";
import { silent } from "#base/logging.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import type { SlabPool } from "#base/slab-pool.ts";
import { UNSYNCED } from "#contract/sync-default.ts";
import type { Network } from "#ports/network.ts";
import { OFFSETS_TOPIC } from "#contract/internal-topics.ts";
import type { ShareStateStore } from "../groups/share/delivery/share-state-store.ts";
import { LogFolders } from "../log-manager/log-folders.ts";
import { ReplicaManager } from "../replication/replica-manager.ts";
import { DISCARDING_KEEPER } from "../replication/testing/discarding-keeper.ts";
import { DataFolder } from "../storage/directory/data-folder.ts";
import { defaultLogConfig, type LogConfig } from "../storage/log-config.ts";
import type { MemoryDisk } from "../storage/testing/memory-disk.ts";
import { produce } from "#protocol/apis/00-produce.ts";
import { fetch } from "#protocol/apis/01-fetch.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import type { BatchOptions } from "#protocol/records/record-batch-writer.ts";
import { Scheduler } from "../tasks/scheduler.ts";
import { partitionRow, TestBroker, type TopicSpec } from "./test-broker.ts";
import type { TestClient } from "./test-client.ts";

const NOWHERE: Network = {
  exchange: async () => ({ kind: "unreachable", reason: "alone" }),
  probe: async () => ({ kind: "silent" }),
  post: async () => null,
};

interface AloneOptions {
  readonly partitions?: number;
  readonly logConfig?: LogConfig;
  readonly heapBytes?: number;
  readonly slabs?: SlabPool;
  /** It coordinates consumer groups, too, in one partition. */
  readonly hasGroups?: boolean;
  readonly otherTopics?: readonly Pick<TopicSpec, "name" | "id" | "config">[];
  readonly shareStore?: ShareStateStore;
}

/** A broker that leads the one replica of each partition of topic "t", on real logs over a disk in memory. */
export class Alone {
  readonly #disk: MemoryDisk;
  readonly #options: AloneOptions;
  #folder!: DataFolder;
  #manager!: ReplicaManager;
  broker!: TestBroker;
  client!: TestClient;

  constructor(disk: MemoryDisk, options: AloneOptions = {}) {
    this.#disk = disk;
    this.#options = options;
  }

  get manager(): ReplicaManager {
    return this.#manager;
  }

  /**
   * @param lossy  the topics whose election in this epoch is reported as possibly lossy.
   * @param checks  the `lossCheck` of an earlier election, by topic.
   */
  async start(epoch: number, lossy: readonly string[] = [], checks: Record<string, LossCheck> = {}): Promise<void> {
    const { partitions = 1, hasGroups = false, otherTopics = [], logConfig, ...options } = this.#options;
    const clock = new FakeClock();
    const random = { next: () => 0.5, id: () => "f".repeat(32) };
    const disk = this.#disk.mount();
    this.#folder = await DataFolder.open({ disk, random, clusterId: "c", brokerId: 1 as BrokerId });
    this.broker = new TestBroker({
      ...options,
      // The logs have `defaultLogConfig`, which does not sync.
      config: UNSYNCED,
      replicas: { get: (...at) => this.#manager.get(...at), getByName: (...at) => this.#manager.getByName(...at) },
    });
    this.#manager = new ReplicaManager(
      { clock, network: NOWHERE, logger: silent },
      {
        me: 1 as BrokerId,
        tasks: new Scheduler(clock),
        cluster: this.broker.image,
        controller: { send: () => {}, hasRegistered: true },
        logs: new LogFolders({ disk, clock, logger: silent, slabs: options.slabs }, this.#folder),
        keeper: DISCARDING_KEEPER,
        clusterId: () => "c",
        brokerEpoch: () => 1 as BrokerEpoch,
        logConfig: () => logConfig ?? defaultLogConfig,
        lagTimeMsMax: () => 30_000,
        copyRates: { ofLeader: () => Number.MAX_SAFE_INTEGER, ofFollower: () => Number.MAX_SAFE_INTEGER },
        followersServeReads: () => true,
        retentionCheckMs: 300_000,
        producerIdExpirationMs: 86_400_000,
        producerMemory: this.broker.memory.pools.producers,
        onStorageFailure: (error) => {
          throw error;
        },
      },
    );
    await this.#manager.recover();
    const alone = { replicas: [1], row: { minIsr: 1 } };
    const topics = [{ name: "t", id: 1, partitions, ...alone }];
    if (hasGroups) topics.push({ name: OFFSETS_TOPIC, id: 100, partitions: 1, ...alone });
    for (const topic of otherTopics) topics.push({ ...topic, partitions: 1, ...alone });
    for (const topic of topics) this.broker.addTopic(topic);
    const rows = topics.flatMap((topic) =>
      Array.from({ length: topic.partitions }, (_, partition) => ({
        ...partitionRow(topic, partition),
        leaderEpoch: epoch as LeaderEpoch,
        partitionEpoch: (epoch + 100) as never,
        ...(lossy.includes(topic.name) ? { lossyEpoch: epoch as LeaderEpoch } : {}),
        ...(topic.name in checks ? { lossCheck: checks[topic.name] } : {}),
      })),
    );
    this.broker.apply({ partitions: rows });
    this.#manager.applyRows({ brokers: [], topics: [], partitions: rows, deletions: [], brokerConfigs: [] });
    this.broker.context.groups.refresh();
    this.client = this.broker.connect();
    const isLeading = ({ topicId, partition }: (typeof rows)[number]): boolean =>
      this.#manager.get(topicId, partition)?.role === "leader";
    while (!rows.every(isLeading)) await this.broker.clock.advance(1);
  }

  async stop(): Promise<void> {
    this.broker.server.stop();
    await this.#manager.stop();
    await this.#folder.close();
  }

  async produce(values: readonly string[], options: BatchOptions & { acks?: number; timestamp?: number } = {}) {
    const timestamp = options.timestamp ?? this.broker.clock.now();
    const records = buildBatch(
      values.map((value, at) => ({ value, timestamp: timestamp + at })),
      options,
    );
    const partitionData = [{ index: 0 as PartitionIndex, records }];
    const { responses } = await this.client.request(produce, 11, {
      transactionalId: null,
      acks: options.acks ?? -1,
      timeoutMs: 1000,
      topicData: [{ name: "t", partitionData }],
    });
    const { errorCode, baseOffset } = responses[0]!.partitionResponses[0]!;
    return [errorCode, baseOffset];
  }

  async fetch(offset: number) {
    const partition = { partition: 0 as PartitionIndex, fetchOffset: offset as Offset, partitionMaxBytes: 1_000_000 };
    const { responses } = await this.client.request(fetch, 12, {
      maxWaitMs: 0,
      minBytes: 1,
      topics: [{ topic: "t", topicId: NO_TOPIC_ID, partitions: [partition] }],
      forgottenTopicsData: [],
    });
    const { errorCode, highWatermark, records } = responses[0]!.partitions[0]!;
    return { errorCode, highWatermark, text: Buffer.from(records ?? []).toString("latin1") };
  }
}
