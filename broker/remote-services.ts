import type { ObjectStore } from "#ports/object-store.ts";
import type { BackupHost } from "./backup/backup-host.ts";
import { BackupService } from "./backup/backup-service.ts";
import { StoredBackup } from "./backup/catalog/stored-backup.ts";
import { DisabledBackup } from "./backup/expiry/disabled-backup.ts";
import { type BackupLimits, DEFAULT_BACKUP_LIMITS } from "./backup/upload/backup-limits.ts";
import { RemoteLayer } from "./remote/remote-layer.ts";
import type { BackupNeeds } from "./tiering/cleanup/needed-objects.ts";
import { TieringService } from "./tiering/tiering-service.ts";
import type { TieringHost } from "./tiering/upload/upload-context.ts";

export interface RemoteServicesHost extends TieringHost, Pick<BackupHost, "ask" | "isSecured" | "staticConfig"> {
  readonly objectStore: ObjectStore | undefined;
}

export interface RemoteServices {
  readonly remote: RemoteLayer;
  /** Null without an object store. */
  readonly tiering: TieringService | null;
  readonly backup: BackupService;
}

/** Connects the three services. Only a broker with an object store or a restore source loads this module. */
export function newRemoteServices(
  { objectStore, ...host }: RemoteServicesHost,
  overrides: Partial<BackupLimits> = {},
): RemoteServices {
  const limits = { ...DEFAULT_BACKUP_LIMITS, ...overrides };
  const remote = new RemoteLayer(host, {
    ...{ objectStore, limits },
    onHealthChange: () => tiering?.onHealthChange(),
    onBadSegment: (replica, segment) => tiering?.uploaderOf(replica)?.repair.add(segment, { isReported: true }),
    onBadManifest: (replica) => tiering?.uploaderOf(replica)?.onBadManifest(),
    keptFrom: (replica) => tiering?.uploaderOf(replica)?.repair.keptFrom ?? null,
  });
  const store = remote.ownStore;
  const disabled = new DisabledBackup();
  // Tiered storage cannot read restore points.
  const backupNeeds: BackupNeeds = ({ generation }, objects) =>
    disabled.neededAmong(new StoredBackup(store!, { clusterId: host.session.clusterId, generation }), objects);
  const tiering: TieringService | null = store && new TieringService(host, remote, backupNeeds);
  return { remote, tiering, backup: new BackupService({ ...host, remote, store, tiering }, limits) };
}
