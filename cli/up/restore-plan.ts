import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import { storeLocation } from "#contract/object-store-settings.ts";
import { type TargetOptions, targetOf } from "../backup/options.ts";
import type { Identity, RememberedRestore } from "../local/cluster-file.ts";
import { entriesOf } from "../local/files.ts";
import { parseStoreOption } from "../local/store-option.ts";

export interface RestoreOptions {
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
  /** Clients of the new cluster have to authenticate. */
  readonly isSecured: boolean;
  /** The Cluster resource has `security: Open`. */
  readonly isExplicitlyOpen: boolean;
  /** The Cluster resource has `spec.restore`, which applies only on Kubernetes. */
  readonly hasRestoreSpec: boolean;
  say(line: string): void;
}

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

const hasProcessData = (directory: string | null): boolean =>
  directory !== null && entriesOf(directory).some((entry) => /^(controller|broker-\d+)$/.test(entry));

/**
 * The restore that creates this cluster, or has created it. For a new cluster this selects the restore point, so that
 * bad input is rejected before anything is written, and every later start means the same restore point.
 * @throws TidemarkError BAD_INPUT
 */
export async function planRestore(options: RestoreOptions, start: Start): Promise<RememberedRestore | null> {
  const remembered = start.identity?.restore;
  if (options.restore === undefined) {
    for (const [key, flag] of Object.entries(DEPENDENT_OPTIONS)) if (key in options) reject(`${flag} needs --restore`);
    if (start.hasRestoreSpec && start.identity === null) {
      reject("spec.restore applies only on Kubernetes; add --restore DIRECTORY or --restore URL, or remove the field");
    }
    return remembered ?? null;
  }
  const source = parseStoreOption(options.restore, process.env, "--restore");
  const { restoreTime: time, restoreName: name, restoreCluster: clusterId, allowPartial } = options;
  const selected: TargetOptions = { time, name, clusterId, allowPartial };
  const selection = JSON.stringify({ location: storeLocation(source), ...selected });
  const allowOpen = options.allowOpen === true || start.isExplicitlyOpen;
  // The same command may have other credentials or another CA by now.
  if (remembered?.selection === selection) return { ...remembered, source, allowOpen };
  if (start.identity !== null || hasProcessData(start.directory)) {
    const has = remembered === undefined ? "already has a cluster" : "was restored with other options";
    reject(`--restore: ${start.directory} ${has}; use a new --data, or omit --restore to start that cluster`);
  }
  const { findPoint } = await import("../backup/stored-backups.ts");
  const { ref, metadata, warnings } = await findPoint(source, targetOf(selected, Date.now())).catch(
    (error: unknown) => {
      throw isTidemarkError(error) ? new TidemarkError("BAD_INPUT", `--restore: ${error.message}`) : error;
    },
  );
  if (metadata.isSecured && !start.isSecured && !allowOpen) {
    const remedy = "add --secure, or --allow-open to give every client full access";
    reject(`--restore: cluster ${metadata.name} required authentication; ${remedy}`);
  }
  for (const warning of warnings) start.say(`warning: ${warning}`);
  const target = { clusterId: `${ref.clusterId}/${ref.generation}`, name: ref.pointId, allowPartial };
  return { source, selection, target, allowOpen };
}
