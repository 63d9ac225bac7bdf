import { unlessBad } from "../../remote/format/bad-object.ts";
import { isSameManifest } from "../../remote/format/object-keys.ts";
import { listAll, manifestsAmong } from "../../remote/store/list-all.ts";
import type { History, PartitionBackup } from "../format/restore-point.ts";
import type { StoredBackup } from "./stored-backup.ts";

/**
 * The newest intact manifest that has a prefix of the entry's history; null if there is none. Only the same leader in
 * the same leader epoch provably had the same log: an election may have replaced another leader's records.
 */
export async function earlierHistory(backup: StoredBackup, entry: PartitionBackup): Promise<History | null> {
  const history = entry.history!;
  const { store, historyKeys: keys } = backup;
  const found = await listAll({ store, keys }, { prefix: keys.manifestsPrefix(entry, history.manifest.generation) });
  for (const one of manifestsAmong(found).reverse()) {
    const { sequence } = one;
    if (sequence >= history.manifest.sequence || !isSameManifest(one, { ...history.manifest, sequence })) continue;
    const manifest = await unlessBad(backup.readManifest(entry, one));
    if (manifest === null) continue;
    const { id, segments, endOffset } = manifest;
    const hasLogStart = (segments[0]?.baseOffset ?? endOffset) <= entry.logStart && entry.logStart < endOffset;
    if (hasLogStart && endOffset <= history.endOffset) return { ...history, manifest: id, endOffset };
  }
  return null;
}
