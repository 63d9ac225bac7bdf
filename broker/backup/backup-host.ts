import type { Clock } from "#base/clock.ts";
import type { BrokerId, PartitionIndex, TopicId } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import type { Metrics } from "#base/metrics.ts";
import type { Random } from "#base/random.ts";
import type { TimeSlices } from "#base/time-slices.ts";
import type { RestoreTarget } from "#contract/backup.ts";
import type { BrokerConfig, ConfigMap } from "#contract/config-values.ts";
import type { Disk } from "#ports/disk.ts";
import type { ObjectStore } from "#ports/object-store.ts";
import type { ControlSession } from "../control/control-session.ts";
import type { MetadataImage } from "../control/metadata-image.ts";
import type { Replica } from "../replication/replica.ts";
import type { TieringService } from "../tiering/tiering-service.ts";
import type { AskBroker } from "#protocol/question.ts";

/** The brokers' option `restore`. */
export interface RestoreSource {
  readonly store: ObjectStore;
  readonly target: RestoreTarget;
}

/** What backup and restore need of their broker. At least one of `store` and `restore` is set. */
export interface BackupHost {
  readonly me: BrokerId;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly metrics: Metrics;
  /** The cluster's own object store. Its requests count in the metrics of tiered storage. */
  readonly store: ObjectStore | null;
  readonly restore: RestoreSource | null;
  readonly tiering: TieringService | null;
  /** The data directory. */
  readonly disk: Disk;
  readonly cluster: MetadataImage;
  readonly session: ControlSession;
  readonly ask: AskBroker;
  /** This broker authenticates clients or enforces ACLs. */
  readonly isSecured: boolean;
  /** The settings that this broker was started with. */
  readonly staticConfig: ConfigMap;
  slices(): TimeSlices;
  config(): BrokerConfig;
  replicas(): Iterable<Replica>;
  replica(topicId: TopicId, partition: PartitionIndex): Replica | undefined;
  /** The broker's disk is filling up. It is true before producers are throttled. */
  isShortOfSpace(): boolean;
  /** Called with errors that are neither the store's nor a disk's. A violated invariant stops the broker. */
  onBug(error: unknown): void;
}
