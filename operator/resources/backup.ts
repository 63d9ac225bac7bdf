import Type, { type Static } from "typebox";
import type { BackupSettings } from "#contract/backup.ts";
import { matching, type Rule } from "./cel.ts";
import { millisecondsOf } from "./duration.ts";
import { closed, dateTime, onKubernetes, wholeNumber } from "./fields.ts";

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
          "How far back a restore can go. Deleted records stay in the bucket for this time. The newest complete " +
          "restore point and pinned restore points never expire.",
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
        ...matching("^([1-9][0-9]{2,3}ms|[1-9][0-9]{0,2}s)$", "be from 100ms to 999s, such as 500ms or 5s"),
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

export const backupStatusSchema = closed(
  {
    from: dateTime("Time of the oldest complete restore point."),
    to: dateTime("Time of the newest complete restore point. It does not advance while the cluster is idle."),
    ageSeconds: Type.Optional(wholeNumber("Age of the oldest committed change that no complete restore point covers.")),
    updatedAt: dateTime("Time at which the other fields last changed."),
  },
  { description: "The window of the backup, updated at most once a minute. Absent without spec.backup." },
);

export type BackupStatusField = Static<typeof backupStatusSchema>;
