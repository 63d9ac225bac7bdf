import { openObjectStore } from "#adapters/object-store/open-store.ts";
import { TidemarkError } from "#base/errors.ts";
import type { RestoreTarget } from "#contract/backup.ts";
import type { ObjectStoreSettings } from "#contract/object-store-settings.ts";
import type { ObjectStore } from "#ports/object-store.ts";
import { failureOf } from "../../broker/backup/catalog/backup-error.ts";
import { type ResolvedPoint, resolveTarget } from "../../broker/backup/catalog/resolve.ts";
import { checkRestorable } from "../../broker/backup/catalog/restorable.ts";
import { StoredBackup } from "../../broker/backup/catalog/stored-backup.ts";

/* Backups in an object store, read without a cluster. */

/** Runs `use` with the store, and closes it. @throws TidemarkError BAD_INPUT if the store or the backup is unusable. */
export async function withStore<T>(settings: ObjectStoreSettings, use: (store: ObjectStore) => Promise<T>): Promise<T> {
  const store = await openObjectStore(settings);
  try {
    return await use(store);
  } catch (error) {
    const failure = failureOf(error);
    throw failure === null ? error : new TidemarkError("BAD_INPUT", failure.message, { cause: error });
  } finally {
    store.close();
  }
}

export const findPoint = (source: ObjectStoreSettings, target: RestoreTarget): Promise<Omit<ResolvedPoint, "backup">> =>
  withStore(source, async (store) => checkRestorable(await resolveTarget(store, target, Date.now()), target));

/** `backupId` is `CLUSTER-ID/GENERATION`. */
export function removePin(source: ObjectStoreSettings, pin: { backupId: string; name: string }): Promise<boolean> {
  const [clusterId = "", generation = ""] = pin.backupId.split("/");
  return withStore(source, (store) =>
    new StoredBackup(store, { clusterId, generation }).unpin(pin.name, { isFinal: true }),
  );
}
