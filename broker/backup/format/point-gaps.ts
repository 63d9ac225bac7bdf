import type { BackupGap } from "#contract/backup.ts";
import type { RestorePoint } from "./restore-point.ts";

/** Rounds start late by a little, and a round that an election has failed is retried. */
const SLACK_MS = 1000;
/** For restore points of 0.3.0 and earlier, which do not store their interval. */
const UNKNOWN_DELAY_MS = 60_000;
const GAPS_MAX = 20;

type Content = Pick<RestorePoint, "timeMs" | "metadata" | "partitions" | "intervalMs">;

/** How long a change may wait for its restore point while backup works. */
export const normalDelayMs = ({ intervalMs }: Pick<RestorePoint, "intervalMs">): number =>
  intervalMs === undefined ? UNKNOWN_DELAY_MS : intervalMs + SLACK_MS;

/** Both restore the same records and metadata, so nothing has changed between them. */
export function restoreAlike(one: Content, other: Content): boolean {
  const boundsOf = ({ partitions }: Content): string =>
    partitions.map(({ topicId, partition, logStart, endOffset }) => [topicId, partition, logStart, endOffset]).join();
  return one.metadata === other.metadata && boundsOf(one) === boundsOf(other);
}

/**
 * The field `gaps` of the restore point `next`. `ageMs` is the age of the oldest change that `previous` lacks; null if
 * no broker knows it, because backup was off or all brokers have restarted.
 */
export function gapsUpTo(
  next: Content,
  { previous, ageMs, windowMs }: { previous: RestorePoint | null; ageMs: number | null; windowMs: number },
): BackupGap[] {
  if (previous === null) return [];
  const toMs = next.timeMs;
  const gaps = (previous.gaps ?? []).filter((gap) => gap.toMs > toMs - windowMs);
  const fromMs = Math.max(previous.timeMs, toMs - (ageMs ?? Infinity));
  const delayMs = normalDelayMs({ intervalMs: Math.max(next.intervalMs ?? 0, previous.intervalMs ?? 0) });
  if (toMs - fromMs > delayMs && !restoreAlike(previous, next)) gaps.push({ fromMs, toMs });
  // The oldest two are merged, so that the list stays short and omits no gap.
  if (gaps.length > GAPS_MAX) gaps.splice(0, 2, { fromMs: gaps[0]!.fromMs, toMs: gaps[1]!.toMs });
  return gaps;
}
