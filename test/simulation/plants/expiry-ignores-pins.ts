import { StoredBackup } from "../../../broker/backup/catalog/stored-backup.ts";
import { type ExpiryContext, Expiry as Original } from "../../../broker/backup/expiry/expiry.ts";

export * from "../../../broker/backup/expiry/expiry.ts";

export class Expiry extends Original {
  constructor(context: ExpiryContext) {
    const backup = new StoredBackup(context.backup.store, context.backup.id);
    backup.pinObjects = () => Promise.resolve([]);
    super({ ...context, backup });
  }
}
