import { existsSync } from "node:fs";
import path from "node:path";
import { nodeClock } from "#adapters/node-clock.ts";
import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import type { ClusterDescription, RestoreTarget } from "#contract/backup.ts";
import type { ObjectStoreSettings } from "#contract/object-store-settings.ts";
import { type BackupSearch, findOwnBackup, quietMsOf } from "../../broker/backup/catalog/auto-restore.ts";
import { isBackupError } from "../../broker/backup/catalog/backup-error.ts";
import { listBackups } from "../../broker/backup/catalog/backups.ts";
import { newerBackupOf } from "../../broker/backup/catalog/lineage.ts";
import { withStore } from "./stored-backups.ts";
import { durationText } from "../terminal/durations.ts";

/* The backups that a new cluster finds under its own name in its own object store. */

/** Confirms that a directory without objects is the store, and not a bare mount point. */
const STORE_FILE = "tidemark-store";

interface Search extends Pick<BackupSearch, "requested"> {
  readonly name: string;
  readonly intervalMs: number;
  say(line: string): void;
}

/** What `--auto-restore` selects; null if there is no backup. @throws TidemarkError BAD_INPUT */
export async function autoRestoreTarget(settings: ObjectStoreSettings, search: Search): Promise<RestoreTarget | null> {
  const { name, intervalMs, requested, say } = search;
  if (settings.kind === "directory" && (await mayBeUnmounted(settings))) {
    const remedy = `mount it, or create the file ${STORE_FILE} in it if it is a new store`;
    throw new TidemarkError("BAD_INPUT", `${settings.path} has no objects, so it may not be mounted; ${remedy}`);
  }
  const quietMs = quietMsOf(intervalMs);
  const onWait = (): void => say(`checking for ${durationText(quietMs)} that no cluster still writes to the backup`);
  return withStore(settings, (store) =>
    findOwnBackup(store, { clock: nodeClock, cluster: { name }, quietMs, requested, onWait }).catch(
      (error: unknown) => {
        if (!isBackupError(error) || error.reason !== "ClusterIdRequired") throw error;
        throw new TidemarkError(
          "BAD_INPUT",
          `${error.message}; pass the store as --restore, and the id as --restore-cluster`,
        );
      },
    ),
  );
}

/** A bare mount point may have a placeholder file, or the empty directories of a probe. */
async function mayBeUnmounted(settings: Extract<ObjectStoreSettings, { kind: "directory" }>): Promise<boolean> {
  if (!existsSync(settings.path)) return true;
  if ([STORE_FILE, "lost+found"].some((name) => existsSync(path.join(settings.path, name)))) return false;
  return withStore(settings, async (store) => !(await store.list("")).objects.some(({ key }) => key.includes("/")));
}

/** Null if there is no newer backup, or if the store cannot be read, which its probe reports. */
export async function newerBackupWarning(
  settings: ObjectStoreSettings,
  cluster: ClusterDescription,
): Promise<string | null> {
  const backups = await withStore(settings, listBackups).catch((error: unknown) => {
    if (!isTidemarkError(error)) throw error;
    return [];
  });
  const newer = newerBackupOf(backups, cluster);
  return newer === undefined ? null : `${newer.message}; to restore it, use --auto-restore with a new --data`;
}
