import { type Decision, decided } from "../decision.ts";
import type { Event } from "../events.ts";
import { movesFromDamaged } from "../leader-moves.ts";
import { rowChanges } from "../next-row/next-row.ts";
import { partitionOf, type State } from "../state.ts";

/**
 * A damaged leader could not hand over, for example because the target needs records from the damaged range. The target
 * is elected as in a failover: it has every committed record. The old leader leaves the ISR, and rejoins as a follower.
 */
export function decideDamagedLeaderStuck(
  state: State,
  { move }: Extract<Event, { kind: "damagedLeaderStuck" }>,
): Decision {
  const row = partitionOf(state, move);
  if (row === null || !state.topics.has(row.topicId) || row.leaderEpoch !== move.leaderEpoch) return decided([]);
  if (!movesFromDamaged(state, row).some(({ target }) => target === move.target)) return decided([]);
  const membership = { isr: row.isr.filter((broker) => broker !== row.leader) };
  return decided(rowChanges(state, row, { membership, election: { kind: "members", successor: move.target } }));
}
