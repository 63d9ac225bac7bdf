import { globSync } from "node:fs";
import path from "node:path";
import type { Identity } from "../local/cluster-file.ts";
import { sizeOf } from "../local/files.ts";

/** After a power loss, the write-ahead log may have the only copy of a record. */
const RECORD_FILES = ["broker-*/*/*.log", "broker-*/write-ahead-log.*"];

/** Whether a cluster has records in its data directory, or may have some in an object store. */
export function mayHaveRecords(directory: string, { objectStore, restore }: Identity): boolean {
  if (objectStore !== undefined || restore !== undefined) return true;
  return globSync(RECORD_FILES, { cwd: directory }).some((file) => sizeOf(path.join(directory, file)) > 0);
}
