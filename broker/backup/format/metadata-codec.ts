import { encodeRecord } from "#base/checked-record.ts";
import type { BackupMetadata } from "#contract/backup-metadata.ts";
import { backupMetadata } from "#contract/row-shapes.ts";
import { readVersioned } from "../../remote/format/versioned-record.ts";

/** The versions differ only in that the first has no mirrored topics. */
const FIRST_VERSION = 1;
const VERSION = 2;

export const encodeMetadata = (metadata: BackupMetadata): Uint8Array => encodeRecord(VERSION, metadata);

/**
 * Null if the content is damaged. Throws ObjectStoreError if a newer release wrote it. The controller checks names and
 * settings before it imports them.
 */
export function decodeMetadata(bytes: Uint8Array): BackupMetadata | null {
  const record = readVersioned(bytes, { what: "backup of metadata", version: FIRST_VERSION, newestVersion: VERSION });
  if (record === null || record.end !== bytes.length) return null;
  return backupMetadata(record.value) ? (record.value as BackupMetadata) : null;
}
