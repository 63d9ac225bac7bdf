import { type TimestampMs, topicId } from "#base/ids.ts";
import { settle } from "#base/testing/fake-clock.ts";
import { abilitiesOf, TIERED_STORAGE } from "#contract/abilities.ts";
import type { OfferRestore } from "#contract/backup-control.ts";
import type { BackedUpTopic, BackupMetadata } from "#contract/backup-metadata.ts";
import type { BackupOptions } from "#contract/backup-options.ts";
import { DEFAULT_BACKUP_SETTINGS, type PointRef } from "#contract/backup.ts";
import type { Registration } from "#contract/control.ts";
import type { PartitionRow, TopicRow } from "#contract/rows.ts";
import { allPartitions, type State, topicByName } from "../machine/state.ts";
import { FakeBroker, TestCluster } from "./cluster.ts";

export const LOCATION = "s3://bucket/prefix";
export const BACKED_UP: BackupOptions = { name: "shop", settings: DEFAULT_BACKUP_SETTINGS, restore: null };
export const RESTORED = {
  name: "copy",
  namespace: "new",
  settings: null,
  restore: { brokerCount: 2, isSecured: false, allowOpen: false },
} as const satisfies BackupOptions;
export const POINT: PointRef = { clusterId: "source", generation: "a1", pointId: "p", timeMs: 1000 as TimestampMs };

/** The registration of a broker with these object stores. */
export function having({ store, hasSource = false }: { store?: string; hasSource?: boolean }): Partial<Registration> {
  const abilities = abilitiesOf({ hasStore: store !== undefined, hasSource });
  if (store === undefined) return { abilities };
  return { abilities: [...abilities, TIERED_STORAGE], objectStore: { location: store } };
}

export const backedUpTopic = (name: string, different: Partial<BackedUpTopic> = {}): BackedUpTopic => ({
  topicId: topicId(Buffer.from(name.padEnd(16).slice(0, 16)).toString("hex")),
  name,
  config: {},
  partitionCount: 1,
  replicationFactor: 3,
  isTiered: false,
  ...different,
});

/** Without other topics, the restore point has topic `t`. Every topic has history. */
export function offerOf(metadata: Partial<BackupMetadata> = {}, different: Partial<OfferRestore> = {}): OfferRestore {
  const { topics = [backedUpTopic("t")] } = metadata;
  const empty = { ancestors: [], brokerConfigs: [], security: null, quotas: [], groupConfigs: [], staticConfig: {} };
  const source = { name: "shop", namespace: "old", isSecured: false, producerIdBound: 5000, windowMs: 1000 };
  return {
    kind: "offerRestore",
    point: POINT,
    isPartial: false,
    unpinnedUntilMs: null,
    warnings: [],
    metadata: { ...empty, ...source, topics, ...metadata },
    leaderEpochMax: 7,
    topicsWithHistory: topics.map((topic) => topic.topicId),
    ...different,
  };
}

/** A controller whose fake brokers send the reports of backup and restore. */
export class BackupCluster extends TestCluster {
  static async of(backup: BackupOptions, brokers: readonly Partial<Registration>[]): Promise<BackupCluster> {
    const cluster = new BackupCluster({ backup });
    await cluster.start(0);
    for (const [at, different] of brokers.entries()) await cluster.join(new FakeBroker(at + 1, different));
    await cluster.pass(50);
    return cluster;
  }

  get state(): State {
    return this.metadata.state;
  }

  topic(name = "t"): TopicRow {
    return topicByName(this.state, name)!;
  }

  rows(): PartitionRow[] {
    return [...allPartitions(this.state)].map(({ row }) => row);
  }

  async report(broker: number, message: Record<string, unknown>): Promise<void> {
    this.broker(broker).say(message);
    await this.pass(50);
  }

  /** The broker reports every partition, in its current leader epoch. */
  reportAll(broker: number, type: "restoreLoaded" | "historyCopied"): Promise<void> {
    const partitions = this.rows().map(({ topicId, partition, leaderEpoch }) => ({ topicId, partition, leaderEpoch }));
    return this.report(broker, { type, partitions });
  }

  async load(): Promise<void> {
    for (const id of this.state.brokers.keys()) await this.reportAll(id, "restoreLoaded");
  }

  /** Why a new broker is rejected; null if it joins. */
  async rejectionOf(id: number, different: Partial<Registration>): Promise<string | null> {
    const [first] = (await this.join(new FakeBroker(id, different))).received;
    await this.pass(50);
    return first?.type === "refused" ? first.reason : null;
  }

  async configure(options: BackupOptions): Promise<void> {
    this.controller.configureBackup(options);
    await this.pass(50);
  }

  /** Another controller takes over, and the brokers reconnect with the metadata that they have. */
  async takeOver(options?: BackupOptions): Promise<void> {
    const { version: metadataVersion, writer: metadataWriter } = this.metadata.newest;
    await this.controller.stop();
    this.controller = this.newController();
    if (options !== undefined) this.controller.configureBackup(options);
    await this.controller.start();
    for (const broker of this.brokers) {
      Object.assign(broker.registration, { metadataVersion, metadataWriter });
      broker.dial(this.controller);
    }
    await settle();
    await this.pass(50);
  }
}
