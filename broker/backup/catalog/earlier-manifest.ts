import { isBadObjectError } from "../../remote/format/bad-object.ts";
import { isSameManifest } from "../../remote/format/object-keys.ts";
import type { History, PartitionBackup } from "../format/restore-point.ts";
import { listed } from "./listed.ts";
import type { StoredBackup } from "./stored-backup.ts";

/**
 * The newest intact manifest that has a prefix of the entry's history; null if there is none. Only the same leader in
 * the same leader epoch provably had the same log: an election may have replaced another leader's records.
 */
export async function earlierHistory(backup: StoredBackup, entry: PartitionBackup): Promise<History | null> {
  const history = entry.history!;
  const { store, historyKeys } = backup;
  const sequences: number[] = [];
  for await (const { key } of listed(store, historyKeys.manifestsPrefix(entry, history.manifest.generation))) {
    const found = historyKeys.parse(key);
    if (found?.kind !== "manifest" || found.sequence >= history.manifest.sequence) continue;
    if (isSameManifest(found, { ...history.manifest, sequence: found.sequence })) sequences.push(found.sequence);
  }
  for (const sequence of sequences.reverse()) {
    try {
      const { id, segments, endOffset } = await backup.readManifest(entry, { ...history.manifest, sequence });
      const hasLogStart = (segments[0]?.baseOffset ?? endOffset) <= entry.logStart && entry.logStart < endOffset;
      if (hasLogStart && endOffset <= history.endOffset) return { ...history, manifest: id, endOffset };
    } catch (error) {
      if (!isBadObjectError(error)) throw error;
    }
  }
  return null;
}
