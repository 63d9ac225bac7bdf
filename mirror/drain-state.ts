import type { MirroredTopic } from "../client/admin/mirror-status.ts";

/** The source's end offsets must not change for this long before a topic is promoted. */
export const QUIET_MS = 5000;

/** A draining topic's end offsets in the source, by partition. Null: the leader did not respond. */
export type SourceEnds = readonly (number | null)[];

export interface Quiet {
  readonly ends: SourceEnds;
  readonly sinceMs: number;
}

/** Keeps `sinceMs` while every end offset is known and unchanged. */
export function observed(before: Quiet | undefined, ends: SourceEnds, nowMs: number): Quiet {
  const isSame =
    before?.ends.length === ends.length && ends.every((end, at) => end !== null && end === before.ends[at]);
  return isSame ? before : { ends, sinceMs: nowMs };
}

/** Whether the source is quiet, all of it is committed in the target, and no transaction is open. */
export function isDrained({ partitions, partitionCount }: MirroredTopic, quiet: Quiet, nowMs: number): boolean {
  const { ends, sinceMs } = quiet;
  if (nowMs - sinceMs < QUIET_MS || ends.length !== partitionCount || partitions.length !== partitionCount)
    return false;
  return partitions.every(
    ({ partition, logEnd, highWatermark, hasOpenTransaction, sourceHighWatermark, heartbeatAgeMs }) => {
      // A heartbeat proves that the copy loop has compared the two logs, which may differ despite equal ends.
      const isCompared = sourceHighWatermark === logEnd && heartbeatAgeMs < QUIET_MS;
      return isCompared && logEnd === ends[partition] && highWatermark === logEnd && !hasOpenTransaction;
    },
  );
}

/** Why `ends` cannot show that the topic is drained, however quiet the source is; otherwise null. */
export function sourceObstacle({ partitions, partitionCount }: MirroredTopic, ends: SourceEnds): string | null {
  if (ends.length === 0) return "the source lacks the topic, or its topic id has changed; promote it with --force";
  if (ends.includes(null)) return "a leader in the source does not report its end offset; check the source's brokers";
  if (ends.length !== partitionCount) return "the source's topic has another number of partitions";
  const isAhead = partitions.some(({ partition, logEnd }) => logEnd > ends[partition]!);
  return isAhead ? "a high watermark in the source is below the copied offsets; check its in-sync replicas" : null;
}
