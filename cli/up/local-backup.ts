import { TidemarkError } from "#base/errors.ts";
import { type BackupSettings, DEFAULT_BACKUP_SETTINGS } from "#contract/backup.ts";
import type { Identity } from "../local/cluster-file.ts";
import { durationText } from "../terminal/durations.ts";
import type { StoreChoice } from "./local-store.ts";

export interface BackupOptions {
  /** False for `--no-backup`; absent without either option. */
  readonly backup?: boolean;
  readonly backupWindow?: number;
  readonly backupInterval?: number;
}

function reject(problem: string): never {
  throw new TidemarkError("BAD_INPUT", problem);
}

/**
 * The backup settings of this start: the options, over those that the data directory remembers. Null: no backup.
 * @throws TidemarkError BAD_INPUT
 */
export function backupSettingsOf(
  options: BackupOptions,
  { identity, store }: { identity: Identity | null; store: StoreChoice },
): BackupSettings | null {
  const { backup: isEnabled = identity?.backup !== undefined, backupWindow, backupInterval } = options;
  if (!isEnabled) {
    if (backupWindow !== undefined) reject("--backup-window needs --backup");
    if (backupInterval !== undefined) reject("--backup-interval needs --backup");
    return null;
  }
  if (store === false && options.backup === undefined) reject("--no-store: backup needs the store; add --no-backup");
  if (!(store ?? identity?.objectStore)) reject("--backup needs an object store; add --store DIRECTORY or --store URL");
  const before = identity?.backup ?? identity?.disabledBackup ?? DEFAULT_BACKUP_SETTINGS;
  const settings = { windowMs: backupWindow ?? before.windowMs, intervalMs: backupInterval ?? before.intervalMs };
  if (settings.windowMs < settings.intervalMs) {
    const [window, interval] = [durationText(settings.windowMs), durationText(settings.intervalMs)];
    reject(`--backup-window (${window}) must be at least --backup-interval (${interval})`);
  }
  return settings;
}

/** The settings outlast `--no-backup`, or a later `--backup` would expire restore points by the default window. */
export function backupIdentityOf(
  settings: BackupSettings | null,
  identity: Identity | null,
): Pick<Identity, "backup" | "disabledBackup"> {
  if (settings !== null) return { backup: settings };
  const disabledBackup = identity?.backup ?? identity?.disabledBackup;
  return disabledBackup === undefined ? {} : { disabledBackup };
}
