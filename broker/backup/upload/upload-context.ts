import type { ObjectStore } from "#ports/object-store.ts";
import type { Replica } from "../../replication/replica.ts";
import type { UploadContext } from "../../tiering/upload/upload-context.ts";
import type { UploadThrottle } from "../../remote/upload/upload-throttle.ts";
import type { BackupHost } from "../backup-host.ts";
import type { BackupLimits } from "./backup-limits.ts";

/** What the uploads of backup need of their broker. */
export interface UploadHost extends Pick<BackupHost, "clock" | "random" | "logger" | "config" | "onBug"> {
  readonly cluster: Pick<BackupHost["cluster"], "topic">;
  readonly store: ObjectStore;
  /** Shared with tiered storage. */
  readonly throttle: UploadThrottle;
  /** While it is false, only a restore point starts an upload. */
  isStoreUsable(): boolean;
  /** Orders the objects of a leader epoch, so it must continue when backup is turned off and on. */
  nextSequence(): number;
  windowMs(): number;
  /** Makes tiered storage upload all stable records of the partition. */
  hurryTiering(replica: Replica): void;
}

type Shared = "clock" | "logger" | "store" | "keys" | "manifests" | "throttle" | "writer" | "nextSequence" | "config";

/** What the partitions of one broker share. */
export interface BackupContext extends Pick<UploadContext, Shared> {
  /** Of the backup. */
  readonly generation: string;
  readonly limits: BackupLimits;
  readonly figures: { uploadedBytes: number };
}
