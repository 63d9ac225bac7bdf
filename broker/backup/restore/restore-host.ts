import type { ControlSession } from "../../control/control-session.ts";
import type { MetadataImage } from "../../control/metadata-image.ts";
import type { BackupHost } from "../backup-host.ts";
import { BackupError } from "../catalog/backup-error.ts";

/** What a restore needs of its broker. */
export interface RestoreHost
  extends Pick<BackupHost, "me" | "clock" | "tasks" | "logger" | "store" | "restore" | "replica" | "onBug"> {
  readonly cluster: Pick<MetadataImage, "coordinatingBroker" | "topics" | "partitions" | "backup" | "restore">;
  readonly session: Pick<ControlSession, "clusterId" | "isRegistered" | "admin" | "sendBackup">;
}

export const missingStoreError = ({ me }: RestoreHost): BackupError =>
  new BackupError(
    "NoBackup",
    `broker ${me} is not configured with the object store of the restore point; add it again`,
  );
