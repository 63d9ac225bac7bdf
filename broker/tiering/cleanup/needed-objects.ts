import type { BackupRow } from "#contract/backup.ts";
import type { Released } from "../../remote/format/manifest.ts";
import type { RemoteHost } from "../../remote/remote-host.ts";
import type { RemoteLayer } from "../../remote/remote-layer.ts";

/** The keys of those objects that a restore point or pin of a disabled backup may name. */
export type BackupNeeds = (backup: BackupRow, objects: readonly Released[]) => Promise<ReadonlySet<string>>;

/**
 * The keys that tiered storage may delete. An object is needed while a live manifest, a restore point or a pin names
 * it, whether backup is on or off. While it is on, only its expiry knows which restore points are being written, so
 * expiry deletes in place of tiered storage. Rejects with ObjectStoreError.
 */
export async function unneededAmong(
  { cluster, keys, store }: Pick<RemoteHost & RemoteLayer, "cluster" | "keys" | "store">,
  backupNeeds: BackupNeeds,
  objects: readonly Released[],
): Promise<string[]> {
  const { backup } = cluster;
  const all = objects.map(({ key }) => key);
  if (backup?.location !== store.location) return all;
  const nameable = objects.filter(({ key, isAbandoned }) => !isAbandoned && keys.parse(key)?.kind !== "claim");
  let needed: ReadonlySet<string> = new Set(nameable.map(({ key }) => key));
  if (!backup.isEnabled && nameable.length > 0) {
    const found = await backupNeeds(backup, nameable);
    if (cluster.backup === backup) needed = found;
  }
  return all.filter((key) => !needed.has(key));
}
