import type { BrokerId } from "#base/ids.ts";
import { hasFailed, isDamaged } from "#contract/partition-damage.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { startedRow } from "../machine/move-start.ts";
import type { PlannedMove } from "../machine/planned-moves.ts";
import { hasLeader, isAlive, isDemoted, partitionOf, type State } from "../machine/state.ts";

/** Maximum number of moves that one `take` examines. It limits the size of a commit of moves that need no slot. */
const BATCH_MAX = 200;

/** Whether a reassignment uses a slot. A stuck reassignment copies nothing, so it must not delay other moves. */
export function isCopying(state: State, row: PartitionRow): boolean {
  if (!hasLeader(row) || isDamaged(row, row.leader)) return false;
  return row.adding.some(
    (broker) =>
      !row.isr.includes(broker) &&
      isAlive(state, broker) &&
      !isDemoted(state, broker) &&
      !hasFailed(row, broker) &&
      state.brokers.get(broker)?.diskShortage !== "refused",
  );
}

/** `isCopying`, except for a copy that its broker has paused. */
export const usesSlot = (state: State, row: PartitionRow, isCopyPaused: (broker: BrokerId) => boolean): boolean =>
  isCopying(state, row) && !row.adding.some(isCopyPaused);

/** The moves of one plan that have not started. */
export class MoveQueue {
  /** The next move is the last element. */
  #moves: PlannedMove[] = [];

  get size(): number {
    return this.#moves.length;
  }

  replace(moves: readonly PlannedMove[]): void {
    this.#moves = moves.toReversed();
  }

  /** Removes the next moves that fit into `slots`, and discards the outdated moves before them. */
  take(state: State, slots: number): PlannedMove[] {
    const taken: PlannedMove[] = [];
    let free = slots;
    for (let count = 0; count < BATCH_MAX && this.#moves.length > 0; count++) {
      const move = this.#moves.at(-1)!;
      const row = partitionOf(state, move.partition);
      if (row !== null && startedRow(state, move) !== null) {
        const needsSlot = move.target.some((broker) => !row.replicas.includes(broker)) && !isCopying(state, row);
        if (needsSlot && free-- <= 0) break;
        taken.push(move);
      }
      this.#moves.pop();
    }
    return taken;
  }
}
