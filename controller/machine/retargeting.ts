import type { BrokerId } from "#base/ids.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { moveThrottleOf } from "#contract/throttles.ts";
import { withFittingMinIsr } from "./min-isr.ts";
import { nextRow } from "./next-row/next-row.ts";
import { originalOf } from "./reassignment.ts";
import { settleMembership } from "./standing/elr.ts";
import { withTarget } from "./standing/transitions.ts";
import type { State } from "./state.ts";

/**
 * The row with a new target. Missing replicas are added, and the others are removed once the target is in sync.
 * Replicas that an earlier reassignment was adding and that the new target does not list become `surplus`. A
 * cancellation is a reassignment with the original assignment as its target.
 *
 * @param target  ≥ 1 brokers, each once. Source: KIP-455.
 * @param move  A running reassignment keeps its throttle unless `move` has that field.
 */
export function retargeted(
  row: PartitionRow,
  target: readonly BrokerId[],
  state: State,
  move: Pick<PartitionRow, "moveCause" | "moveThrottle" | "substitutes"> = {},
): PartitionRow {
  const fields = { moveCause: undefined, substitutes: undefined, moveThrottle: moveThrottleOf(row), ...move };
  const aimed = { ...withTarget(row, { original: originalOf(row), target }), ...fields };
  // The members stay, in the order of the new assignment.
  const membership = settleMembership({ ...row, replicas: aimed.replicas }, { isr: row.isr });
  const draft = withFittingMinIsr(state, { ...aimed, ...membership });
  return nextRow(state, row, { draft, removal: "ifSpare" });
}
