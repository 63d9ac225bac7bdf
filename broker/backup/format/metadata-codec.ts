import { encodeRecord } from "#base/checked-record.ts";
import type { BackupMetadata } from "#contract/backup-metadata.ts";
import { needsMirroring } from "#contract/mirror.ts";
import { backupMetadata } from "#contract/row-shapes.ts";
import { readVersioned } from "../../remote/format/versioned-record.ts";

const VERSION = 1;
/** Version 0.3.0 would restore a mirrored topic as a writable one, with another cluster's producers. */
const WITH_MIRRORING = 2;

export const encodeMetadata = (metadata: BackupMetadata): Uint8Array =>
  encodeRecord(metadata.topics.some(needsMirroring) ? WITH_MIRRORING : VERSION, metadata);

/**
 * Null if the content is damaged. Throws ObjectStoreError if a newer release wrote it. The controller checks names and
 * settings before it imports them.
 */
export function decodeMetadata(bytes: Uint8Array): BackupMetadata | null {
  const record = readVersioned(bytes, { what: "backup of metadata", version: VERSION, newestVersion: WITH_MIRRORING });
  if (record === null || record.end !== bytes.length) return null;
  return backupMetadata(record.value) ? (record.value as BackupMetadata) : null;
}
