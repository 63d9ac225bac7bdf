import { partitionKey, type PartitionIndex } from "#base/ids.ts";
import type { BackupMetadata } from "#contract/backup-metadata.ts";
import type { PartitionBackup, RestorePoint } from "./restore-point.ts";

/** Why the entry's objects do not cover its offsets exactly, as the end of a sentence. Null if they do. */
export function gapOf({ logStart, endOffset, history, tail }: PartitionBackup): string | null {
  if (logStart > endOffset) return `starts at offset ${logStart}, above its end offset ${endOffset}`;
  let covered: number = history?.endOffset ?? Math.min(tail[0]?.from ?? logStart, logStart);
  for (const { from, to } of tail) {
    if (from > covered) return `lacks offsets ${covered} to ${from - 1}`;
    if (from < covered) return `has offset ${from} twice`;
    covered = to;
  }
  if (covered < endOffset) return `lacks offsets ${covered} to ${endOffset - 1}`;
  return covered > endOffset ? `has records above its end offset ${endOffset}` : null;
}

/** One line for each partition of the metadata that the restore point does not cover, or name as outdated. */
export function gapsOf(
  point: Pick<RestorePoint, "partitions" | "outdated">,
  { topics }: Pick<BackupMetadata, "topics">,
): string[] {
  const entries = new Map(point.partitions.map((entry) => [partitionKey(entry), entry]));
  const outdated = new Set(point.outdated.map(partitionKey));
  const gaps: string[] = [];
  for (const { topicId, name, partitionCount } of topics) {
    for (let partition = 0; partition < partitionCount; partition++) {
      const key = partitionKey({ topicId, partition: partition as PartitionIndex });
      const entry = entries.get(key);
      if (entry === undefined && outdated.has(key)) continue;
      const gap = entry === undefined ? "is not in the restore point" : gapOf(entry);
      if (gap !== null) gaps.push(`partition ${name}-${partition} ${gap}`);
    }
  }
  return gaps;
}
