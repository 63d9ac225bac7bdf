import { type Decision, decided } from "../decision.ts";
import type { Event } from "../events.ts";
import { canTakeOver } from "../leader-moves.ts";
import { changesBetween, nextRow } from "../next-row/next-row.ts";
import { partitionOf, type State } from "../state.ts";

/**
 * The old leader has stopped appending, and the new one has its whole log. The leadership moves, unless something else
 * has changed.
 */
export function decideHandOverAnswered(state: State, event: Extract<Event, { kind: "handOverAnswered" }>): Decision {
  const row = partitionOf(state, event.partition);
  const topic = state.topics.get(event.partition.topicId);
  const isPossible =
    row !== null &&
    topic !== undefined &&
    row.leader === event.broker &&
    row.leaderEpoch === event.leaderEpoch &&
    canTakeOver(state, row, event.target);
  if (!isPossible) return decided([], { kind: "moved", isMoved: false });
  // This may have been the last step of a reassignment.
  const next = nextRow(state, row, { election: { kind: "handOver", answer: event }, removal: "ifSpare" });
  return decided(changesBetween(row, next), { kind: "moved", isMoved: next.leader === event.target });
}
