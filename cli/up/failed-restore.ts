import { renameSync } from "node:fs";
import path from "node:path";
import { TidemarkError } from "#base/errors.ts";
import { IDENTITY_FILE, type Identity } from "../local/cluster-file.ts";
import { lockDataDirectory } from "../local/directory-lock.ts";
import { entriesOf, failed, makeFolder } from "../local/files.ts";
import type { RestoreOptions } from "./restore-plan.ts";

/* A restore that has failed resumes with the same options, and starts again with other ones. */

export const restoreRequestOf = (options: RestoreOptions): string =>
  JSON.stringify([
    options.restore,
    options.restoreTime,
    options.restoreName,
    options.restoreCluster,
    options.allowPartial,
  ]);

/** The cluster that this start replaces: its last start failed to restore it, with other options. */
export function replacedCluster(options: RestoreOptions, identity: Identity | null): Identity | null {
  if (options.restore === undefined || identity?.failedRestore === undefined) return null;
  return identity.failedRestore === restoreRequestOf(options) ? null : identity;
}

/**
 * Moves the cluster's data into a subdirectory, and returns its path. It deletes nothing, because clients may have
 * written to the partitions that were loaded. @throws TidemarkError FOLDER_IN_USE, DISK_FULL, DISK_FAILED
 */
export async function moveAside(directory: string, { clusterId }: Identity): Promise<string> {
  const lock = await lockDataDirectory(directory);
  if (lock === null) throw new TidemarkError("FOLDER_IN_USE", `${directory} is in use; stop its \`tidemark up\` first`);
  const target = path.join(directory, `failed-restore-${clusterId}`);
  try {
    makeFolder(target);
    const data = entriesOf(directory).filter((entry) => /^(controller|broker-\d+)$/.test(entry));
    // The identity moves last, so that the same command continues after a crash.
    for (const entry of [...data, IDENTITY_FILE]) renameSync(path.join(directory, entry), path.join(target, entry));
    return target;
  } catch (error) {
    throw failed(target, error);
  } finally {
    await lock.release();
  }
}
