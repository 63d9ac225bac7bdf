import { shortList } from "#base/short-list.ts";
import type { DeletionRisk } from "#contract/record-deletion-risk.ts";
import type { DeletionCheck } from "./deletion-check.ts";

/** The commands and the console each write amounts as their users enter them. */
interface Formats {
  readonly durationText: (durationMs: number) => string;
  readonly bytesText: (bytes: number) => string;
}

const NAMES_MAX = 5;

function recordsText({ key, value }: DeletionRisk, { durationText, bytesText }: Formats): string {
  if (value === null) return `records by the default of ${key}`;
  switch (key) {
    case "cleanup.policy":
      return "all but the latest record of each key";
    case "delete.retention.ms":
      return `tombstones older than ${durationText(Number(value))}`;
    case "min.compaction.lag.ms":
      return `superseded records older than ${durationText(Number(value))}`;
    case "remote.storage.enable":
      return "the records that are only in the object store";
    case "retention.bytes":
      return `the oldest records beyond ${bytesText(Number(value))} per partition`;
    case "retention.ms":
      return `records older than ${durationText(Number(value))}`;
  }
}

function topicsText(names: readonly string[]): string {
  return `${names.length === 1 ? "topic" : "topics"} ${shortList(names, NAMES_MAX)}`;
}

/** What follows "this change" in a warning: "can delete records older than 1h in topic orders". Null if it is safe. */
export function deletionWarning({ endangered, unknown }: DeletionCheck, formats: Formats): string | null {
  if (endangered.length === 0) return unknown === null ? null : `may delete records (the check failed: ${unknown})`;
  const losses = endangered.flatMap(({ topic, risks }) =>
    [...new Set(risks.map((risk) => recordsText(risk, formats)))].map((records) => ({ topic, records })),
  );
  const parts = [...Map.groupBy(losses, ({ records }) => records)].map(
    ([records, some]) => `${records} in ${topicsText(some.map(({ topic }) => topic))}`,
  );
  // Topics can each have their own limit, which a new default policy starts to apply.
  const more = parts.length > NAMES_MAX ? ", and more" : "";
  const doubt = unknown === null ? "" : ` (the check is incomplete: ${unknown})`;
  return `can delete ${parts.slice(0, NAMES_MAX).join(", and ")}${more}${doubt}`;
}
