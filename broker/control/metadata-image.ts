import { assert } from "#base/assert.ts";
import type { BrokerId, PartitionIndex, TopicId } from "#base/ids.ts";
import type { BackupRow } from "#contract/backup.ts";
import { type GroupConfigs, NO_GROUP_CONFIGS, withGroupConfigRows } from "#contract/group-settings.ts";
import { NO_PROMOTIONS, type Promotions, withPromotionRows } from "#contract/mirror.ts";
import { NO_QUOTAS, type Quotas, withQuotaRows } from "#contract/quotas.ts";
import { isPending, type RestoreRow } from "#contract/restore.ts";
import { NO_SECURITY, type Security, securityRowsOf, withSecurityRows } from "#contract/security.ts";
import type {
  BrokerConfigRow,
  BrokerRow,
  DiskShortage,
  DeletionRow,
  MetadataRows,
  MetadataVersion,
  PartitionRow,
  TopicRow,
} from "#contract/rows.ts";
import { defaultsOf } from "#contract/sync-default.ts";
import type { TotalQuotaRules } from "#contract/total-quotas.ts";
import { coordinatingBrokerOf } from "#contract/coordinating-broker.ts";

/** What brings an image to another version. `catchUp`: see `Registered.since`. */
export interface ImageUpdate {
  readonly kind: "snapshot" | "catchUp" | "delta";
  readonly version: MetadataVersion;
  /** See `Registered.writer`. A delta has that of the update before it. */
  readonly writer?: string | undefined;
  readonly rows: MetadataRows;
}

/** What applying rows changed: exactly the rows that were news here. */
export interface ImageChange {
  readonly rows: MetadataRows;
  /** Topics this image held that a snapshot no longer mentions: closed and kept aside, never deleted. */
  readonly unmentioned: readonly TopicRow[];
}

/** The controller forgets a deletion when it is complete. A broker keeps the latest ones for work still in progress. */
export const COMPLETED_DELETIONS_KEPT = 1000;

/** One object, so that readers can tell by identity that nothing changed. */
const NOTHING_SET: Readonly<Record<string, string>> = {};

/**
 * The cluster as this broker last heard of it. Only `ControlSession` changes it; everyone else reads, synchronously.
 * A row replaces an older one only by a higher epoch of its own, so that a late or repeated message changes nothing.
 */
export class MetadataImage {
  #version: MetadataVersion | null = null;
  #writer: string | undefined;
  readonly #brokers = new Map<BrokerId, BrokerRow>();
  /** Derived from `#brokers`; null after a change. */
  #racks: ReadonlySet<string> | null = null;
  readonly #topics = new Map<TopicId, TopicRow>();
  readonly #topicsByName = new Map<string, TopicRow>();
  readonly #partitions = new Map<TopicId, PartitionRow[]>();
  readonly #deletions = new Map<TopicId, DeletionRow>();
  /** The oldest first. */
  readonly #completedDeletions = new Set<TopicId>();
  readonly #brokerConfigs = new Map<string, Readonly<Record<string, string>>>();
  #defaults = defaultsOf(this.#brokers.values());
  #security: Security | null = null;
  #diskShortages: ReadonlyMap<BrokerId, DiskShortage> = new Map();
  /** Null before a controller has told any. */
  #quotas: Quotas | null = null;
  /** Null before a controller has told any. */
  #groupConfigs: GroupConfigs | null = null;
  #backup: BackupRow | null = null;
  #restore: RestoreRow | null = null;
  #promotions: Promotions = NO_PROMOTIONS;
  #healsByDefault: boolean | null = null;
  #totalQuotas: TotalQuotaRules | undefined;

  /** Newest version applied; null before the first snapshot. */
  get version(): MetadataVersion | null {
    return this.#version;
  }

  /** The controller that made this version; undefined if the stored metadata does not name it. */
  get writer(): string | undefined {
    return this.#writer;
  }

  /** Every registered broker, fenced ones included, by id. */
  brokers(): BrokerRow[] {
    return [...this.#brokers.values()].sort((a, b) => a.id - b.id);
  }

  /** The racks of all registered brokers, fenced ones included. */
  get racks(): ReadonlySet<string> {
    this.#racks ??= new Set(this.brokers().flatMap(({ rack }) => rack ?? []));
    return this.#racks;
  }

  get coordinatingBroker(): BrokerId | undefined {
    return coordinatingBrokerOf(this.#brokers.values());
  }

  broker(id: BrokerId): BrokerRow | undefined {
    return this.#brokers.get(id);
  }

  /** Has a session and is not on its way out. */
  isAlive(id: BrokerId): boolean {
    const row = this.#brokers.get(id);
    return row !== undefined && !row.isFenced;
  }

  /** By name. */
  topics(): TopicRow[] {
    return [...this.#topicsByName.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  topic(id: TopicId): TopicRow | undefined {
    return this.#topics.get(id);
  }

  topicByName(name: string): TopicRow | undefined {
    return this.#topicsByName.get(name);
  }

  /** Rows of a topic, by partition; empty when unknown. */
  partitions(topic: TopicId): readonly PartitionRow[] {
    return this.#partitions.get(topic) ?? [];
  }

  partition(topic: TopicId, index: PartitionIndex): PartitionRow | undefined {
    return this.#partitions.get(topic)?.[index];
  }

  /**
   * In the ISR of every partition that it is a replica of. A partition that it is only being given does not count.
   * Neither does one that waits for the object store: no follower can join, and a roll may have to fix the store.
   */
  isInSyncEverywhere(broker: BrokerId): boolean {
    for (const rows of this.#partitions.values()) {
      for (const { replicas, adding, isr, awaitsStore, awaitsRestore } of rows) {
        if (awaitsStore === true || awaitsRestore === true) continue;
        if (replicas.includes(broker) && !isr.includes(broker) && !adding.includes(broker)) return false;
      }
    }
    return true;
  }

  deletions(): Iterable<DeletionRow> {
    return this.#deletions.values();
  }

  isDeleted(topic: TopicId): boolean {
    return this.#deletions.has(topic);
  }

  /** What was set dynamically on one broker ("3") or on all ("" ). */
  brokerConfig(broker: string): Readonly<Record<string, string>> {
    return this.#brokerConfigs.get(broker) ?? NOTHING_SET;
  }

  /** `BrokerConfigLayers.defaults`. The same object as long as they have not changed. */
  get defaults(): Readonly<Record<string, string>> {
    return this.#defaults;
  }

  /** Users and ACLs; null before a controller has sent any. Its maps are replaced when something in them changes. */
  get security(): Security | null {
    return this.#security;
  }

  /** Brokers whose disks are nearly full. */
  get diskShortages(): ReadonlyMap<BrokerId, DiskShortage> {
    return this.#diskShortages;
  }

  /** How much clients may do. The same map as long as no quota has changed. */
  get quotas(): Quotas {
    return this.#quotas ?? NO_QUOTAS;
  }

  /** Not among the rows, and not stored. The same object as long as the rules have not changed. */
  get totalQuotas(): TotalQuotaRules | undefined {
    return this.#totalQuotas;
  }

  applyTotalQuotas(rules: TotalQuotaRules | undefined): void {
    if (JSON.stringify(rules) !== JSON.stringify(this.#totalQuotas)) this.#totalQuotas = rules;
  }

  /** Settings of single groups. */
  get groupConfigs(): GroupConfigs {
    return this.#groupConfigs ?? NO_GROUP_CONFIGS;
  }

  /** Null: backup has never been enabled. */
  get backup(): BackupRow | null {
    return this.#backup;
  }

  /** Null: the cluster was not created by a restore. */
  get restore(): RestoreRow | null {
    return this.#restore;
  }

  get promotions(): Promotions {
    return this.#promotions;
  }

  /** All rows, as a snapshot of this version. */
  snapshot(): MetadataRows {
    return {
      brokers: this.brokers(),
      topics: this.topics(),
      partitions: this.topics().flatMap((topic) => this.#partitions.get(topic.topicId) ?? []),
      deletions: [...this.#deletions.values()],
      brokerConfigs: [...this.#brokerConfigs].map(([broker, config]) => ({ broker, config })),
      ...(this.#security === null ? {} : { security: securityRowsOf(this.#security) }),
      ...(this.#quotas === null ? {} : { quotas: [...this.#quotas.values()] }),
      ...(this.#groupConfigs === null ? {} : { groupConfigs: [...this.#groupConfigs.values()] }),
      ...(this.#backup === null ? {} : { backup: this.#backup }),
      ...(this.#restore === null ? {} : { restore: this.#restore }),
      ...(this.#promotions.size === 0 ? {} : { promotions: [...this.#promotions.values()] }),
      ...(this.#healsByDefault === null ? {} : { healsByDefault: this.#healsByDefault }),
    };
  }

  /** What makes another image equal to this one. */
  asUpdate(): ImageUpdate {
    assert(this.#version !== null, "an image is published only after its first snapshot");
    return { kind: "snapshot", version: this.#version, writer: this.#writer, rows: this.snapshot() };
  }

  apply({ kind, version, writer, rows }: ImageUpdate): ImageChange {
    if (kind === "delta") return this.applyDelta(rows, version);
    this.#writer = writer;
    return kind === "snapshot" ? this.applySnapshot(rows, version) : this.#catchUp(rows, version);
  }

  /** Applies what one commit changed. */
  applyDelta(rows: MetadataRows, version: MetadataVersion): ImageChange {
    this.#version = version;
    return { rows: this.#applyRows(rows), unmentioned: [] };
  }

  /**
   * Applies all rows there are. Topics it does not mention leave the image and are named, so that data is kept; so do
   * partitions of a topic that it mentions (partitions never become fewer, but a store may have been set back).
   */
  applySnapshot(rows: MetadataRows, version: MetadataVersion): ImageChange {
    const mentioned = new Set(rows.topics.map((topic) => topic.topicId));
    const goneTopics = [...this.#topics.keys()].filter((topicId) => !mentioned.has(topicId));
    this.#forgetPartitionsBeyond(rows);
    return this.#catchUp({ ...rows, goneTopics }, version);
  }

  #catchUp(rows: MetadataRows, version: MetadataVersion): ImageChange {
    const deleted = new Set(rows.deletions.map((row) => row.topicId));
    const unmentioned = (rows.goneTopics ?? []).flatMap((id) => (deleted.has(id) ? [] : (this.#topics.get(id) ?? [])));
    for (const topic of unmentioned) this.#forget(topic.topicId);
    this.#deletions.clear();
    this.#completedDeletions.clear();
    this.#brokerConfigs.clear();
    const brokers = new Set(rows.brokers.map((broker) => broker.id));
    for (const id of this.#brokers.keys()) if (!brokers.has(id)) this.#brokers.delete(id);
    // Absence deletes nothing here either: a controller that knows users and rules names all of them.
    if (rows.security !== undefined) this.#security = NO_SECURITY;
    if (rows.quotas !== undefined) this.#quotas = NO_QUOTAS;
    if (rows.groupConfigs !== undefined) this.#groupConfigs = NO_GROUP_CONFIGS;
    this.#backup = null;
    this.#restore = null;
    this.#promotions = NO_PROMOTIONS;
    this.#version = version;
    return { rows: this.#applyRows(rows), unmentioned };
  }

  #forgetPartitionsBeyond(rows: MetadataRows): void {
    const counts = new Map<TopicId, number>();
    for (const { topicId, partition } of rows.partitions) {
      counts.set(topicId, Math.max(counts.get(topicId) ?? 0, partition + 1));
    }
    for (const [topicId, known] of this.#partitions) {
      known.length = Math.min(known.length, counts.get(topicId) ?? 0);
    }
  }

  #applyDeletions(rows: readonly DeletionRow[]): void {
    // This comes first, so that the listeners of a commit see all of its deletions.
    for (const topicId of this.#completedDeletions) {
      if (this.#completedDeletions.size <= COMPLETED_DELETIONS_KEPT) break;
      this.#completedDeletions.delete(topicId);
      this.#deletions.delete(topicId);
    }
    for (const row of rows) {
      this.#deletions.set(row.topicId, row);
      if (row.waitingFor.length + (row.purges?.length ?? 0) === 0) this.#completedDeletions.add(row.topicId);
      else this.#completedDeletions.delete(row.topicId);
      this.#forget(row.topicId);
    }
  }

  #applyRows(rows: MetadataRows): MetadataRows {
    this.#racks = null;
    this.#applyDeletions(rows.deletions);
    for (const id of rows.removedBrokers ?? []) {
      this.#brokers.delete(id);
      this.#brokerConfigs.delete(String(id));
    }
    const brokers = rows.brokers.filter((row) => this.#applyBroker(row));
    if (brokers.length > 0 || rows.removedBrokers !== undefined) {
      const rowsNow = [...this.#brokers.values()];
      this.#diskShortages = new Map(
        rowsNow.flatMap(({ id, diskShortage: one }) => (one === undefined ? [] : [[id, one]])),
      );
    }
    const topics = rows.topics.filter((row) => this.#applyTopic(row));
    const partitions = rows.partitions.filter((row) => this.#applyPartition(row));
    for (const { broker, config } of rows.brokerConfigs) this.#brokerConfigs.set(broker, config);
    if (rows.security !== undefined) this.#security = withSecurityRows(this.#security ?? NO_SECURITY, rows.security);
    if (rows.quotas !== undefined) this.#quotas = withQuotaRows(this.quotas, rows.quotas);
    if (rows.groupConfigs !== undefined) this.#groupConfigs = withGroupConfigRows(this.groupConfigs, rows.groupConfigs);
    this.#promotions = withPromotionRows(this.#promotions, rows.promotions ?? []);
    this.#healsByDefault = rows.healsByDefault ?? this.#healsByDefault;
    this.#backup = rows.backup ?? this.#backup;
    this.#restore = rows.restore ?? this.#restore;
    // While a restore is pending, backup does not start and no topic is created. So the cluster has started empty.
    if (isPending(this.#restore) && (rows.backup !== undefined || rows.topics.length > 0)) this.#restore = null;
    const brokerConfigs = [...rows.brokerConfigs, ...this.#updateDefaults()];
    return { brokers, topics, partitions, deletions: rows.deletions, brokerConfigs };
  }

  /** Listeners see a change of the defaults as a change of the settings of all brokers. */
  #updateDefaults(): BrokerConfigRow[] {
    const before = this.#defaults;
    this.#defaults = defaultsOf(this.#brokers.values());
    return this.#defaults === before ? [] : [{ broker: "", config: this.brokerConfig("") }];
  }

  #applyBroker(row: BrokerRow): boolean {
    const known = this.#brokers.get(row.id);
    if (known !== undefined && known.epoch > row.epoch) return false;
    this.#brokers.set(row.id, row);
    return true;
  }

  #applyTopic(row: TopicRow): boolean {
    if (this.#deletions.has(row.topicId)) return false;
    const namesake = this.#topicsByName.get(row.name);
    if (namesake !== undefined && namesake.topicId !== row.topicId) this.#forget(namesake.topicId);
    this.#topics.set(row.topicId, row);
    this.#topicsByName.set(row.name, row);
    return true;
  }

  #applyPartition(row: PartitionRow): boolean {
    if (this.#deletions.has(row.topicId)) return false;
    const rows = this.#partitions.getOrInsertComputed(row.topicId, () => []);
    const known = rows[row.partition];
    if (known !== undefined && known.partitionEpoch >= row.partitionEpoch) return false;
    rows[row.partition] = row;
    return true;
  }

  #forget(topic: TopicId): void {
    const known = this.#topics.get(topic);
    this.#topics.delete(topic);
    this.#partitions.delete(topic);
    if (known !== undefined && this.#topicsByName.get(known.name)?.topicId === topic) {
      this.#topicsByName.delete(known.name);
    }
  }
}
