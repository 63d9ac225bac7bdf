import type { Offset } from "#base/ids.ts";
import { lastOffsetOf, sizeBytesOf } from "#protocol/records/record-batch.ts";
import { readHistory, readSegment } from "../catalog/history-reader.ts";
import type { StoredBackup } from "../catalog/stored-backup.ts";
import type { Hole } from "../format/intact-entry.ts";
import type { PartitionBackup } from "../format/restore-point.ts";

/** The batches of an entry's history, from the one that contains `from`. Rejects with ObjectStoreError. */
export async function* historyBatches(
  backup: StoredBackup,
  entry: PartitionBackup & { readonly holes?: readonly Hole[] },
  from: Offset,
): AsyncGenerator<Uint8Array> {
  if (entry.history === null || entry.history.endOffset <= from) return;
  const { segments } = await readHistory(backup, entry, entry.history);
  for (const segment of segments.filter(({ endOffset }) => endOffset > from)) {
    if (entry.holes?.some((hole) => hole.from < segment.endOffset && segment.baseOffset < hole.to)) continue;
    for await (const bytes of readSegment(backup, entry, segment)) {
      const batches = withoutBatchesBelow(bytes, from);
      if (batches.length > 0) yield batches;
    }
  }
}

export function withoutBatchesBelow(batches: Uint8Array, offset: Offset): Uint8Array {
  let at = 0;
  while (at < batches.length && lastOffsetOf(batches, at) < offset) at += sizeBytesOf(batches, at);
  return batches.subarray(at);
}
