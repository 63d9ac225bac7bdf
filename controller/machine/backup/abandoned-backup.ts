import type { Change } from "../changes.ts";
import type { State } from "../state.ts";
import { withNewGeneration } from "../tiering/generations.ts";
import { usesStore } from "../tiering/store-location.ts";

/*
 * Expiry knows only the restore points and pins of the backup's current generation. Those of an earlier generation name
 * objects of tiered storage too, so the commit that leaves a generation also leaves these objects in the store.
 */

/** Cancels the purges of deleted topics, and of topics whose tiering was disabled. */
export function cancelledPurges({ topics, deletions }: State): Change[] {
  const changes: Change[] = [];
  for (const row of deletions.values()) {
    if ((row.purges?.length ?? 0) > 0) changes.push({ kind: "deletion", row: { ...row, purges: [] } });
  }
  for (const topic of topics.values()) {
    if (topic.tiering === undefined || topic.tiering.purges.length === 0) continue;
    changes.push({ kind: "topic", row: { ...topic, tiering: { ...topic.tiering, purges: [] } } });
  }
  return changes;
}

/** Every tiered topic inherits its generation, as it does when the controller itself notices a copy. */
export const inheritedGenerations = (state: State): Change[] =>
  [...state.topics.values()]
    .filter(usesStore)
    .map((topic) => ({ kind: "topic", row: withNewGeneration(state, topic) }));
