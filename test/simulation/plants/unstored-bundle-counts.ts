import { StoredBackup as Original } from "../../../broker/backup/catalog/stored-backup.ts";

export * from "../../../broker/backup/catalog/stored-backup.ts";

export class StoredBackup extends Original {
  override putBundle(...bundle: Parameters<Original["putBundle"]>): Promise<void> {
    return super.putBundle(...bundle).catch(() => {});
  }
}
