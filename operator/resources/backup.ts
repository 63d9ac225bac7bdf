import Type, { type Static } from "typebox";
import type { BackupSettings } from "#contract/backup.ts";
import { matching, type Rule } from "./cel.ts";
import { millisecondsOf } from "./duration.ts";
import { closed, dateTime, onKubernetes, wholeNumber } from "./fields.ts";

export const ERASURE_DELAYS_MAX = 16;
export const ERASURE_DELAY_LENGTH_MAX = 1024;

const DEFAULT_WINDOW = "24h";
const DEFAULT_INTERVAL = "5s";

export const backupSchema = closed(
  {
    window: Type.Optional(
      Type.String({
        minLength: 1,
        maxLength: 5,
        "x-tidemark-default": DEFAULT_WINDOW,
        description:
          "How far back a restore can go. Deleted records leave the bucket after one to three windows. The newest " +
          "complete restore point and pinned restore points never expire.",
        ...matching("^[1-9][0-9]{0,3}[mhd]$", "be 1 to 9999 minutes, hours or days, such as 90m, 24h or 7d"),
      }),
    ),
    interval: Type.Optional(
      Type.String({
        minLength: 1,
        maxLength: 6,
        "x-tidemark-default": DEFAULT_INTERVAL,
        description:
          "Time between restore points while the cluster changes. A shorter interval loses less data in a disaster, " +
          "and makes more requests.",
        ...matching(
          "^([1-9][0-9]{2,3}ms|[1-9][0-9]{0,2}s|([1-9]|[1-5][0-9]|60)m|1h)$",
          "be 100ms to 9999ms, 1s to 999s, or 1m to 60m, such as 5s or 1m",
        ),
      }),
    ),
    autoRestore: Type.Optional(
      Type.Boolean({
        "x-tidemark-default": false,
        description:
          "If the Cluster has neither metadata nor data on any volume, restores the newest backup of its namespace " +
          "and name from spec.objectStore, if there is one. Without it and spec.restore, such a Cluster waits while " +
          "that backup may have records. It has no effect on a Cluster that has data.",
      }),
    ),
  },
  {
    description:
      "Continuous backup of all topics, offsets, users, ACLs and quotas to spec.objectStore. Adding, changing or " +
      "removing it restarts no broker.",
    ...onKubernetes,
  },
);

export const backupNeedsStore: Rule = {
  rule: "!has(self.backup) || has(self.objectStore)",
  message: "must have an objectStore if it has backup; add objectStore, or remove backup",
  holds: ({ backup, objectStore }: { backup?: object; objectStore?: object }) =>
    backup === undefined || objectStore !== undefined,
};

export function backupSettingsOf(spec: Static<typeof backupSchema>): BackupSettings {
  const { window = DEFAULT_WINDOW, interval = DEFAULT_INTERVAL } = spec;
  return { windowMs: millisecondsOf(window), intervalMs: millisecondsOf(interval) };
}

/** Null unless the interval is longer than the window. */
export function intervalWarningOf(spec: Static<typeof backupSchema> = {}): string | null {
  const { window = DEFAULT_WINDOW, interval = DEFAULT_INTERVAL } = spec;
  if (millisecondsOf(interval) <= millisecondsOf(window)) return null;
  return (
    `spec.backup.interval (${interval}) is longer than spec.backup.window (${window}), so usually only the newest ` +
    "restore point exists. Shorten the interval, or lengthen the window."
  );
}

export const backupStatusSchema = closed(
  {
    from: dateTime("Time of the oldest complete restore point."),
    to: dateTime("Time of the newest complete restore point. It does not advance while the cluster is idle."),
    ageSeconds: Type.Optional(wholeNumber("Age of the oldest committed change that no complete restore point covers.")),
    erasureDelays: Type.Optional(
      Type.Array(Type.String({ maxLength: ERASURE_DELAY_LENGTH_MAX }), {
        maxItems: ERASURE_DELAYS_MAX,
        description: "What keeps deleted data in the bucket beyond its deadline.",
      }),
    ),
    updatedAt: dateTime("Time at which the other fields last changed."),
  },
  { description: "The window of the backup, updated at most once a minute. Absent if backup was never on." },
);

export type BackupStatusField = Static<typeof backupStatusSchema>;
