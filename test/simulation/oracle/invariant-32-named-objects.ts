import { BackupKeys } from "../../../broker/backup/format/backup-keys.ts";
import { decodeTable } from "../../../broker/backup/format/bundle-codec.ts";
import { decodeManifest } from "../../../broker/remote/format/manifest-codec.ts";
import { ObjectKeys } from "../../../broker/remote/format/object-keys.ts";
import type { StoredPoint } from "../backup/bucket-history.ts";
import type { Bucket } from "../world/object-store.ts";

/* No object is deleted while a restore point or pin names it. Invariant 20 says the same of live manifests. */

export const NAMED_OBJECTS = 32;

/** The keys that a restore point names, found without the code that decides on deletions. */
export function keysNamedBy({ backup, point }: Pick<StoredPoint, "backup" | "point">, bucket: Bucket): Set<string> {
  const [keys, historyKeys] = [new BackupKeys(backup), new ObjectKeys(backup.clusterId)];
  const named = new Set([keys.metadata(point.metadata)]);
  for (const entry of point.partitions) {
    for (const { writer, firstSequence, lastSequence } of entry.tail) {
      for (let sequence = firstSequence; sequence <= lastSequence; sequence++) {
        named.add(keys.bundle({ writer, sequence }));
      }
    }
    if (entry.history === null) continue;
    const key = historyKeys.manifest(entry, entry.history.manifest);
    const bytes = bucket.get(key)?.bytes;
    named.add(key);
    for (const segment of (bytes && decodeManifest(bytes))?.segments ?? [])
      named.add(historyKeys.segment(entry, segment));
  }
  return named;
}

/**
 * Whether the object is a bundle without any records of the point. When an idle partition gets a chunk, its run grows
 * over the bundles in between, which may have expired already.
 */
export function isOnlySpanned({ backup, point }: StoredPoint, key: string, bytes: Uint8Array | undefined): boolean {
  const name = new BackupKeys(backup).parseBundle(key);
  const chunks = name && bytes && decodeTable(bytes, name);
  if (!chunks) return false;
  return !point.partitions.some(({ topicId, partition, tail }) => {
    const own = chunks.filter((chunk) => chunk.topicId === topicId && chunk.partition === partition);
    return tail.some((run) => own.some(({ from, to }) => from < run.to && to > run.from));
  });
}
