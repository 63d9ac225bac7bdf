import { type Decision, decided } from "../decision.ts";
import type { Event } from "../events.ts";
import { rowChanges } from "../next-row/next-row.ts";
import { partitionOf, type State, topicConfigOf } from "../state.ts";

/**
 * A leader reports whether every ISR member has synced its whole log. The report counts only while `flush.messages=1`
 * holds, and only for the ISR that the leader saw: a member that joined since may not have synced. Nor may a member of
 * the ELR, which left the ISR before the report.
 */
export function decideSyncedReported(state: State, event: Extract<Event, { kind: "syncedReported" }>): Decision {
  const row = partitionOf(state, event.partition);
  const topic = state.topics.get(event.partition.topicId);
  if (row === null || topic === undefined) return decided([]);
  if (row.leader !== event.broker || row.leaderEpoch !== event.leaderEpoch) return decided([]);
  if (event.synced && row.partitionEpoch !== event.partitionEpoch) return decided([]);
  if (event.synced && !row.synced && row.elr.length > 0) return decided([]);
  if (event.synced && topicConfigOf(state, topic).flushMessages !== 1) return decided([]);
  return decided(rowChanges(state, row, { draft: { ...row, synced: event.synced } }));
}
