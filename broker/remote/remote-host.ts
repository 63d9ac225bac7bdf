import type { Clock } from "#base/clock.ts";
import type { BrokerId, PartitionIndex, TopicId } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import type { Metrics } from "#base/metrics.ts";
import type { Random } from "#base/random.ts";
import type { TimeSlices } from "#base/time-slices.ts";
import type { RestoreTarget } from "#contract/backup.ts";
import type { BrokerConfig } from "#contract/config-values.ts";
import type { Disk } from "#ports/disk.ts";
import type { ObjectStore } from "#ports/object-store.ts";
import type { ControlSession } from "../control/control-session.ts";
import type { MetadataImage } from "../control/metadata-image.ts";
import type { Replica } from "../replication/replica.ts";
import type { Scheduler } from "../tasks/scheduler.ts";

/** The brokers' option `restore`. */
export interface RestoreSource {
  readonly store: ObjectStore;
  readonly target: RestoreTarget;
}

/** What the remote layer, tiering and backup all need of their broker. */
export interface RemoteHost {
  readonly me: BrokerId;
  readonly clock: Clock;
  /** The broker stops it before it stops these services. */
  readonly tasks: Scheduler;
  readonly random: Random;
  readonly logger: Logger;
  readonly metrics: Metrics;
  /** The data directory. */
  readonly disk: Disk;
  readonly restore: RestoreSource | null;
  readonly cluster: MetadataImage;
  readonly session: ControlSession;
  slices(): TimeSlices;
  config(): BrokerConfig;
  replicas(): Iterable<Replica>;
  replica(topicId: TopicId, partition: PartitionIndex): Replica | undefined;
  /** The broker's disk is filling up. It is true before producers are throttled. */
  isShortOfSpace(): boolean;
  /** Called with errors that are neither the store's nor a disk's. A violated invariant stops the broker. */
  onBug(error: unknown): void;
}
