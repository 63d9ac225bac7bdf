import type { TopicRow } from "#contract/rows.ts";
import type { Change } from "../changes.ts";
import { rowChanges } from "../next-row/next-row.ts";
import { type State, topicConfigOf } from "../state.ts";

/**
 * Clears `synced` in the partitions of those `topics` that stop syncing. These changes must be committed before the
 * setting is, so that no election relies on syncs that no longer happen.
 * @param topics  the new rows.
 */
export function loosenedRows(
  topics: readonly TopicRow[],
  { before, after }: { before: State; after: State },
): Change[] {
  const changes: Change[] = [];
  for (const topic of topics) {
    const old = before.topics.get(topic.topicId);
    const rows = before.partitions.get(topic.topicId) ?? [];
    if (old === undefined || !rows.some((row) => row.synced)) continue;
    const isLoosened =
      topicConfigOf(before, old).flushMessages === 1 && topicConfigOf(after, topic).flushMessages !== 1;
    if (!isLoosened) continue;
    for (const row of rows) {
      if (row.synced) changes.push(...rowChanges(before, row, { draft: { ...row, synced: false } }));
    }
  }
  return changes;
}
