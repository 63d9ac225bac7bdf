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
