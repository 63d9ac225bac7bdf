import type { BrokerId } from "#base/ids.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { StoreChecked, StoreConflict, StorePurged } from "#contract/tiering.ts";
import type { Change } from "../changes.ts";
import { type Decision, decided } from "../decision.ts";
import type { Event } from "../events.ts";
import { partitionOf, type State } from "../state.ts";
import { withNewGeneration } from "../tiering/generations.ts";
import { withStoreChecked } from "../tiering/store-check.ts";

/** Brokers repeat their reports, so a report that is outdated or already applied changes nothing. */
export function decideTieringReported(state: State, event: Extract<Event, { kind: "tieringReported" }>): Decision {
  const { broker, report } = event;
  switch (report.type) {
    case "storeChecked": {
      const row = rowLedBy(state, broker, report);
      return decided(row?.awaitsStore === true ? withStoreChecked(state, row) : []);
    }
    case "storeConflict":
      return decided(afterConflict(state, broker, report));
    case "storePurged":
      return decided(afterPurge(state, report));
  }
}

function rowLedBy(state: State, broker: BrokerId, report: StoreChecked | StoreConflict): PartitionRow | null {
  const row = partitionOf(state, report);
  return row?.leader === broker && row.leaderEpoch === report.leaderEpoch ? row : null;
}

/** A deposed leader finds the claim of its successor, which is no conflict. */
function afterConflict(state: State, broker: BrokerId, report: StoreConflict): Change[] {
  const topic = state.topics.get(report.topicId);
  if (topic?.tiering?.isEnabled !== true || topic.tiering.generation !== report.generation) return [];
  if (rowLedBy(state, broker, report) === null || report.claimedEpoch < report.leaderEpoch) return [];
  return [{ kind: "topic", row: withNewGeneration(state, topic) }];
}

function afterPurge(state: State, { topicId, generation }: StorePurged): Change[] {
  const without = (purges: readonly string[]): string[] => purges.filter((one) => one !== generation);
  const deletion = state.deletions.get(topicId);
  if (deletion?.purges?.includes(generation) === true) {
    return [{ kind: "deletion", row: { ...deletion, purges: without(deletion.purges) } }];
  }
  const topic = state.topics.get(topicId);
  if (topic?.tiering?.purges.includes(generation) !== true) return [];
  return [{ kind: "topic", row: { ...topic, tiering: { ...topic.tiering, purges: without(topic.tiering.purges) } } }];
}
