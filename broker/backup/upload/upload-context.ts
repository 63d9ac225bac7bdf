import type { ObjectStore } from "#ports/object-store.ts";
import type { ManifestCache } from "../../remote/read/manifest-cache.ts";
import type { RemoteLayer } from "../../remote/remote-layer.ts";
import type { BackupHost } from "../backup-host.ts";
import type { BackupLimits } from "./backup-limits.ts";

/** What the uploads of backup need of their broker. */
export interface UploadHost extends BackupHost {
  readonly store: ObjectStore;
  /** Orders the objects of a leader epoch, so it must continue when backup is turned off and on. */
  nextSequence(): number;
  windowMs(): number;
}

/** What the partitions of one broker share. */
export interface BackupContext extends UploadHost, Pick<RemoteLayer, "health" | "keys" | "throttle"> {
  /** Not the remote layer's cache, which holds one manifest for each partition and serves consumers from it. */
  readonly manifests: ManifestCache;
  readonly writer: string;
  /** Of the backup. */
  readonly generation: string;
  readonly limits: BackupLimits;
  readonly figures: { uploadedBytes: number };
}
