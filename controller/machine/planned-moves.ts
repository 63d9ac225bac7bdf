import type { BrokerId } from "#base/ids.ts";
import type { MoveCause } from "#contract/balancing.ts";
import type { PartitionName } from "#contract/control.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { targetOf } from "./reassignment.ts";
import { isAvailable, type State } from "./state.ts";

/** An automatic move. It was planned outside the decision queue, so the state may have changed since. */
export interface PlannedMove {
  readonly partition: PartitionName;
  /** The partition's target assignment when the move was planned. */
  readonly from: readonly BrokerId[];
  readonly target: readonly BrokerId[];
  readonly cause: MoveCause;
  /** Of the row that was planned. */
  readonly partitionEpoch: number;
}

export const moveOf = (row: PartitionRow, target: readonly BrokerId[], cause: MoveCause): PlannedMove => ({
  partition: { topicId: row.topicId, partition: row.partition },
  from: targetOf(row),
  target,
  cause,
  partitionEpoch: row.partitionEpoch,
});

/** Each new replica takes the position of the replica that it replaces, so that moving back restores the order. */
export function inPlace(from: readonly BrokerId[], target: readonly BrokerId[]): BrokerId[] {
  const arriving = target.filter((broker) => !from.includes(broker));
  return from.map((broker) => (target.includes(broker) ? broker : arriving.shift()!));
}

export const departingOf = ({ from, target }: PlannedMove): BrokerId[] => from.filter((id) => !target.includes(id));
export const arrivingOf = ({ from, target }: PlannedMove): BrokerId[] => target.filter((id) => !from.includes(id));

export const isDraining = (state: State, broker: BrokerId): boolean => state.brokers.get(broker)?.isDraining === true;

/** Whether the broker drains for a volume replacement. */
export const isReplacing = (state: State, broker: BrokerId): boolean =>
  state.brokers.get(broker)?.replacement !== undefined;

export const canReceive = (state: State, broker: BrokerId): boolean =>
  isAvailable(state, broker) && !isDraining(state, broker);
