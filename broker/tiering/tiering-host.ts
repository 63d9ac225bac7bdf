import type { Clock } from "#base/clock.ts";
import type { BrokerId, PartitionIndex, TopicId } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import type { Metrics } from "#base/metrics.ts";
import type { Random } from "#base/random.ts";
import type { TimeSlices } from "#base/time-slices.ts";
import type { BackupRow } from "#contract/backup.ts";
import type { BrokerConfig } from "#contract/config-values.ts";
import type { BrokerRow, DeletionRow, TopicRow, PartitionRow } from "#contract/rows.ts";
import type { TieringReport } from "#contract/tiering.ts";
import type { Compactor } from "#ports/compactor.ts";
import type { Disk } from "#ports/disk.ts";
import type { ObjectStore } from "#ports/object-store.ts";
import type { Replica } from "../replication/replica.ts";
import type { Source } from "../storage/repair/supply.ts";

/** What tiering reads of the metadata. `MetadataImage` implements it. */
export interface TieringView {
  readonly backup: BackupRow | null;
  brokers(): readonly BrokerRow[];
  broker(id: BrokerId): BrokerRow | undefined;
  topics(): readonly TopicRow[];
  topic(id: TopicId): TopicRow | undefined;
  partitions(topic: TopicId): readonly PartitionRow[];
  partition(topic: TopicId, index: PartitionIndex): PartitionRow | undefined;
  deletions(): Iterable<DeletionRow>;
}

/** The broker's session with the controller. `ControlSession` implements it. */
export interface TieringSession {
  /** "" until the broker has registered once. */
  readonly clusterId: string;
  readonly isRegistered: boolean;
  hurryHeartbeat(): void;
  sendTiering(report: TieringReport): void;
}

/** What tiering needs of its broker. */
export interface TieringHost {
  readonly me: BrokerId;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly metrics: Metrics;
  readonly store: ObjectStore;
  /** The store of the brokers' option `restore`. */
  readonly source?: ObjectStore | undefined;
  /** The data directory, for the scratch files of compaction. */
  readonly disk: Disk;
  /** Works on `disk`. Nothing else uses this instance. */
  readonly compactor: Compactor;
  readonly cluster: TieringView;
  readonly session: TieringSession;
  slices(): TimeSlices;
  config(): BrokerConfig;
  replicas(): Iterable<Replica>;
  /** The other replicas of the partition, those most likely to respond first. */
  sourcesOf(replica: Replica): readonly Source[];
  /** The broker's disk is filling up. It is true before producers are throttled. */
  isShortOfSpace(): boolean;
  /** Called with errors that are neither the store's nor a disk's. A violated invariant stops the broker. */
  onBug(error: unknown): void;
}
