import path from "node:path";
import { assert } from "#base/assert.ts";
import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import type { BackupSettings, PointRef, RestoreTarget } from "#contract/backup.ts";
import { type ObjectStoreSettings, storeLocation } from "#contract/object-store-settings.ts";
import type { findPoint as findStoredPoint } from "../backup/stored-backups.ts";
import { type TargetOptions, targetOf } from "../backup/options.ts";
import type { Identity, RememberedRestore } from "../local/cluster-file.ts";
import { entriesOf } from "../local/files.ts";
import { parseStoreOption } from "../local/store-option.ts";

export interface RestoreOptions {
  readonly autoRestore?: boolean;
  readonly restore?: string;
  readonly restoreTime?: string;
  readonly restoreName?: string;
  readonly restoreCluster?: string;
  readonly allowPartial?: boolean;
  readonly allowOpen?: boolean;
}

interface Start {
  /** Null for a temporary cluster. */
  readonly directory: string | null;
  readonly identity: Identity | null;
  /** The cluster's name, own object store and backup. */
  readonly name: string;
  readonly store: ObjectStoreSettings | null;
  readonly backup: BackupSettings | null;
  /** Clients of the new cluster have to authenticate. */
  readonly isSecured: boolean;
  /** The Cluster resource has `security: Open`. */
  readonly isExplicitlyOpen: boolean;
  /** The Cluster resource has `spec.restore`, which applies only on Kubernetes. */
  readonly hasRestoreSpec: boolean;
  say(line: string): void;
}

interface Found extends Awaited<ReturnType<typeof findStoredPoint>> {
  /** The option that selected the restore point. */
  readonly flag: string;
  readonly source: ObjectStoreSettings;
  readonly target: RestoreTarget;
}

/** The `selection` of a restore without `--restore`. */
const AUTOMATIC = "automatic";

const DEPENDENT_OPTIONS = {
  restoreTime: "--restore-time",
  restoreName: "--restore-name",
  restoreCluster: "--restore-cluster",
  allowPartial: "--allow-partial",
  allowOpen: "--allow-open",
} as const;

function reject(problem: string): never {
  throw new TidemarkError("BAD_INPUT", problem);
}

/** The empty directory of a replaced disk is no data. */
const hasProcessData = (directory: string | null): boolean =>
  directory !== null &&
  entriesOf(directory)
    .filter((entry) => /^(controller|broker-\d+)$/.test(entry))
    .some((entry) => entriesOf(path.join(directory, entry)).some((name) => name !== "lost+found"));

/**
 * The restore that creates this cluster, or has created it. For a new cluster this selects the restore point, so that
 * bad input is rejected before anything is written, and every later start means the same restore point.
 * @throws TidemarkError BAD_INPUT
 */
export async function planRestore(options: RestoreOptions, start: Start): Promise<RememberedRestore | null> {
  checkOptions(options, start);
  const remembered = start.identity?.restore;
  const source = options.restore === undefined ? null : parseStoreOption(options.restore, process.env, "--restore");
  const { restoreTime: time, restoreName: name, restoreCluster: clusterId, allowPartial } = options;
  const selected: TargetOptions = { time, name, clusterId, allowPartial };
  const selection = source === null ? AUTOMATIC : JSON.stringify({ location: storeLocation(source), ...selected });
  const allowOpen = options.allowOpen === true || start.isExplicitlyOpen;
  const hasData = hasProcessData(start.directory) || (start.identity !== null && options.autoRestore !== true);
  if (hasData && remembered?.selection === selection) {
    // The same command may have other credentials or another CA by now.
    const same = [source, start.store].find((one) => one && storeLocation(one) === storeLocation(remembered.source));
    return { ...remembered, source: same ?? remembered.source, ...(source && { allowOpen }) };
  }
  if (hasData && source === null) return remembered ?? null;
  if (hasData) {
    const has = remembered === undefined ? "already has a cluster" : "was restored with other options";
    reject(`--restore: ${start.directory} ${has}; use a new --data, or omit --restore to start that cluster`);
  }
  const requested = source && (await find({ flag: "--restore", source, target: targetOf(selected, Date.now()) }));
  const found = (options.autoRestore === true ? await findOwn(start, requested) : null) ?? requested;
  if (found?.metadata.isSecured === true && !start.isSecured && !allowOpen) {
    const remedy = "add --secure, or --allow-open to give every client full access";
    reject(`${found.flag}: cluster ${found.metadata.name} required authentication; ${remedy}`);
  }
  await warnOfNewerBackup(start, found === null ? [] : [found.ref, ...found.metadata.ancestors]);
  if (found === null) return null;
  const { ref, warnings } = found;
  for (const warning of warnings) start.say(`warning: ${warning}`);
  const target = {
    clusterId: `${ref.clusterId}/${ref.generation}`,
    name: ref.pointId,
    allowPartial: found.target.allowPartial,
  };
  return { source: found.source, selection, target, allowOpen };
}

function checkOptions(options: RestoreOptions, start: Start): void {
  const isAutomatic = options.autoRestore === true;
  if (isAutomatic && start.backup === null) reject("--auto-restore needs --store and --backup");
  if (options.restore !== undefined) return;
  for (const [key, flag] of Object.entries(DEPENDENT_OPTIONS)) {
    if (key in options && !(isAutomatic && key === "allowOpen")) reject(`${flag} needs --restore`);
  }
  if (start.hasRestoreSpec && start.identity === null) {
    reject("spec.restore applies only on Kubernetes; add --restore DIRECTORY or --restore URL, or remove the field");
  }
}

const rethrowFor =
  (flag: string) =>
  (error: unknown): never => {
    throw isTidemarkError(error) ? new TidemarkError("BAD_INPUT", `${flag}: ${error.message}`) : error;
  };

async function find(request: Pick<Found, "flag" | "source" | "target">): Promise<Found> {
  const { findPoint } = await import("../backup/stored-backups.ts");
  return { ...request, ...(await findPoint(request.source, request.target).catch(rethrowFor(request.flag))) };
}

/** Null if the cluster's own object store has no backup to restore. */
async function findOwn({ name, store, backup, say }: Start, explicit: Found | null): Promise<Found | null> {
  assert(store !== null && backup !== null, "--auto-restore needs backup, and backup needs a store");
  const { autoRestoreTarget } = await import("../backup/own-backups.ts");
  const flag = "--auto-restore";
  const requested = explicit === null ? undefined : { target: explicit.target, point: explicit.ref };
  const target = await autoRestoreTarget(store, { ...backup, name, requested, say }).catch(rethrowFor(flag));
  if (target === null && explicit === null)
    say(`${storeLocation(store)} has no backup of cluster ${name}; starting empty`);
  return target && find({ flag, source: store, target });
}

async function warnOfNewerBackup({ name, store, say }: Start, ancestors: readonly PointRef[]): Promise<void> {
  if (store === null) return;
  const { newerBackupWarning } = await import("../backup/own-backups.ts");
  const warning = await newerBackupWarning(store, { name, ancestors });
  if (warning !== null) say(`warning: ${warning}`);
}
