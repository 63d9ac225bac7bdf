import type { Clock } from "#base/clock.ts";
import type { BrokerId } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import type { BrokerConfig } from "#contract/config-values.ts";
import type { TieringReport } from "#contract/tiering.ts";
import type { ObjectStore } from "#ports/object-store.ts";
import type { Replica } from "../../replication/replica.ts";
import type { Source } from "../../storage/repair/supply.ts";
import type { GarbageQueue } from "../cleanup/garbage-queue.ts";
import type { Released } from "../cleanup/needed-objects.ts";
import type { ObjectKeys } from "../../remote/format/object-keys.ts";
import type { ManifestCache } from "../../remote/read/manifest-cache.ts";
import type { TieringLimits } from "../../remote/remote-limits.ts";
import type { UploadThrottle } from "../../remote/upload/upload-throttle.ts";

/** What the uploaders of one broker's partitions share. */
export interface UploadContext {
  readonly me: BrokerId;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly limits: TieringLimits;
  readonly store: ObjectStore;
  readonly keys: ObjectKeys;
  readonly manifests: ManifestCache;
  readonly garbage: GarbageQueue;
  readonly throttle: UploadThrottle;
  /** The random part of the names that this process uses. */
  readonly writer: string;
  readonly figures: { badObjects: number; repairedObjects: number };
  /**
   * From 1. The whole process has one counter, so a replica that is reopened within a leader epoch reuses no name, and
   * its manifests sort after any late put from before.
   */
  nextSequence(): number;
  lastSequence(): number;
  config(): BrokerConfig;
  /** Restore points may name released objects, so only the expiry of backup deletes those (docs/adr/0049). */
  isBackedUp(): boolean;
  /** See `unneededAmong`. Every deletion asks it first. */
  unneeded(objects: readonly Released[]): Promise<string[]>;
  report(report: TieringReport): void;
  sourcesOf(replica: Replica): readonly Source[];
  onBug(error: unknown): void;
}
