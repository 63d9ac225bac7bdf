import { InvalidArgumentError, Option } from "commander";
import { DEFAULT_BACKUP_SETTINGS, type RestoreTarget } from "#contract/backup.ts";
import { durationOf, durationText } from "../terminal/durations.ts";
import { momentOf } from "../terminal/times.ts";

/** The options that select a restore point, without their prefix. */
export interface TargetOptions {
  readonly time?: string | undefined;
  readonly name?: string | undefined;
  readonly clusterId?: string | undefined;
  readonly allowPartial?: boolean | undefined;
}

export function targetOf({ time, name, clusterId, allowPartial }: TargetOptions, nowMs: number): RestoreTarget {
  return { clusterId, timeMs: time === undefined ? undefined : momentOf(time, nowMs)!, name, allowPartial };
}

/** The same in `tidemark backup`, where the name of a pin or of a topic is the argument. */
export interface PointOptions extends Omit<TargetOptions, "name"> {
  readonly point?: string | undefined;
}

export const pointTargetOf = (options: PointOptions): RestoreTarget =>
  targetOf({ ...options, name: options.point }, Date.now());

const durationIn =
  (least: string, most: string) =>
  (text: string): number => {
    const durationMs = durationOf(text) ?? -1;
    if (durationMs >= durationOf(least)! && durationMs <= durationOf(most)!) return durationMs;
    throw new InvalidArgumentError(`It must be a duration from ${least} to ${most}, with the unit ms, s, m, h or d.`);
  };

/** Keeps the text: a relative time means another instant in each run of the same command. */
function checkedTime(text: string): string {
  if (momentOf(text, 0) !== null) return text;
  throw new InvalidArgumentError("It must be a time such as 2026-11-28T12:00:00Z, epoch milliseconds, -15m or -2h.");
}

/** `--name "$UNSET"` must not select the latest restore point. */
function notEmpty(text: string): string {
  if (text.trim() === "") throw new InvalidArgumentError("It must not be empty.");
  return text;
}

export const timeOption = (flag: string): Option =>
  new Option(
    `${flag} <time>`,
    "select the last restore point at or before this time: 2026-11-28T12:00:00Z, epoch milliseconds, -15m or -2h " +
      "(default: the latest restore point)",
  ).argParser(checkedTime);

export const nameOption = (flag: string): Option =>
  new Option(`${flag} <name>`, "select the restore point with this pin or id").argParser(notEmpty);

export const clusterIdOption = (flag: string): Option =>
  new Option(`${flag} <id>`, "select this cluster's backup, if the store has several: ID or ID/GENERATION").argParser(
    notEmpty,
  );

export const allowPartialOption = (): Option =>
  new Option(
    "--allow-partial",
    "accept a restore point with outdated partitions or damaged objects: restore what is intact, and list what is not",
  );

/** For `tidemark up`. */
export const backupAndRestoreOptions = (): Option[] => [
  new Option("--backup", "back the cluster up continuously to the object store, for this and later starts"),
  new Option("--no-backup", "stop backing up; restore points and pins stay, and no longer expire"),
  new Option(
    "--backup-window <duration>",
    `keep restore points for this long (default: ${durationText(DEFAULT_BACKUP_SETTINGS.windowMs)})`,
  ).argParser(durationIn("1s", "3650d")),
  new Option(
    "--backup-interval <duration>",
    `write a restore point this often (default: ${durationText(DEFAULT_BACKUP_SETTINGS.intervalMs)})`,
  ).argParser(durationIn("100ms", "1h")),
  new Option("--auto-restore", "if the data directory has no data, restore this cluster's newest backup from --store"),
  new Option(
    "--restore <directory|url>",
    "create the cluster from a backup in this object store, written as for --store; needs a new data directory",
  ),
  timeOption("--restore-time").conflicts("restoreName"),
  nameOption("--restore-name"),
  clusterIdOption("--restore-cluster"),
  allowPartialOption(),
  new Option("--allow-open", "restore a cluster that required authentication as one that does not"),
];
