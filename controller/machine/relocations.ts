import type { BrokerId } from "#base/ids.ts";
import { mapInSteps } from "#base/time-slices.ts";
import { isExcludedTopic, type MoveOptions } from "#contract/balancing.ts";
import type { PartitionRow, TopicRow } from "#contract/rows.ts";
import { planBalance } from "#planner/balance.ts";
import type { ClusterModel, PlacementBlock, Plan, Planning } from "#planner/model.ts";
import { planDrain } from "#planner/replacement.ts";
import { planReplicationFactor } from "#planner/replication-factor.ts";
import type { Change } from "./changes.ts";
import { CopyLedger, type KnownSizes, type SpaceShortage } from "./copy-ledger.ts";
import { inPlace, isDraining, isReplacing, moveOf, type PlannedMove } from "./planned-moves.ts";
import { type ModelOptions, modelOf, type RowPartition, topicModelOf } from "./planner-model.ts";
import { isReassigning, targetOf } from "./reassignment.ts";
import { retargeted } from "./retargeting.ts";
import { allPartitions, hasLeader, isAlive, partitionsWhere, type State } from "./state.ts";

interface Partition {
  readonly topic: TopicRow;
  readonly row: PartitionRow;
}

/** A partition that is to be reassigned. */
export interface Relocation extends Partition {
  readonly target: readonly BrokerId[];
}

/** The moves, in order, and the number of partitions that no broker can accept at the moment. */
export interface RelocationPlan {
  readonly relocations: readonly Relocation[];
  readonly unplaced: number;
  /** Why no broker can accept the first of those partitions. */
  readonly block?: PlacementBlock | undefined;
}

/** Starts the first moves of a plan, so that at most `countMax` reassignments run at the same time. */
export function begin(state: State, plan: RelocationPlan, countMax: number): Change[] {
  const underWay = partitionsWhere(state, isReassigning).length;
  const changes: Change[] = [];
  for (const { row, target } of plan.relocations) {
    // A partition that is already being reassigned needs no additional slot.
    if (underWay + changes.length >= countMax && !isReassigning(row)) continue;
    const next = retargeted(row, target, state);
    if (next !== row) changes.push({ kind: "partition", row: next });
  }
  return changes;
}

/** Why a broker cannot be drained; null when it can. The remaining brokers must be able to hold all replicas. */
export function drainProblem(state: State, broker: BrokerId): string | null {
  const leaves = (id: BrokerId): boolean => id === broker || isDraining(state, id);
  const stay = [...state.brokers.keys()].filter((id) => !leaves(id));
  for (const { topic, row } of allPartitions(state)) {
    const target = targetOf(row);
    // Replicas on brokers that are already being drained need a new broker too.
    if (!target.some(leaves) || target.length <= stay.length) continue;
    return (
      `${topic.name}-${row.partition} has ${target.length} replicas, but without broker ${broker} only ` +
      `${stay.length} broker(s) are left to hold them; add a broker or lower its replication factor`
    );
  }
  return null;
}

const relocationsOf = (state: State, { moves, blocked }: Plan<RowPartition>): RelocationPlan => ({
  relocations: moves.map(({ partition: { row }, target }) => ({ topic: state.topics.get(row.topicId)!, row, target })),
  unplaced: blocked.length,
  block: blocked[0]?.reason,
});

/** Whether an optional move of the partition could start and complete. */
export const isMovable = (state: State, row: PartitionRow): boolean =>
  hasLeader(row) && !isReassigning(row) && row.replicas.every((broker) => isAlive(state, broker));

/** A broker that a drain brings back takes the position of its substitute, so that the preferred leader is restored. */
function withOwnersInPlace(row: PartitionRow, target: readonly BrokerId[]): BrokerId[] {
  const ordered = [...target];
  for (const { broker, replaces } of row.substitutes ?? []) {
    const [substituteAt, ownerAt] = [ordered.indexOf(broker), ordered.indexOf(replaces)];
    const isReturning = ownerAt >= 0 && !targetOf(row).includes(replaces);
    if (isReturning && substituteAt >= 0 && targetOf(row).includes(broker)) {
      [ordered[substituteAt], ordered[ownerAt]] = [replaces, broker];
    }
  }
  return ordered;
}

/** @param onBlocked  Called for each partition that keeps a replica on a draining broker. */
export function* drainMoves(
  state: State,
  loads: ModelOptions,
  onBlocked?: (row: PartitionRow, reason: PlacementBlock) => void,
): Planning<PlannedMove[]> {
  const { moves, blocked } = yield* planDrain(yield* modelOf(state, loads));
  yield* mapInSteps(blocked, ({ partition, reason }) => onBlocked?.(partition.row, reason));
  return yield* mapInSteps(moves, ({ partition: { row, replicas }, target }) =>
    moveOf(
      row,
      replicas.some((id) => isReplacing(state, id)) ? withOwnersInPlace(row, inPlace(replicas, target)) : target,
      "drain",
    ),
  );
}

/** The model for optional moves: a rebalance, continuous balancing, and their preview. */
export function balanceModel(
  state: State,
  loads: ModelOptions,
  { balancing }: MoveOptions,
): Planning<ClusterModel<RowPartition>> {
  const isImmovable = (topic: TopicRow, row: PartitionRow): boolean =>
    !isMovable(state, row) ||
    isExcludedTopic(balancing, topic.name) ||
    row.replicas.some((id) => isDraining(state, id));
  return modelOf(state, { ...loads, isImmovable });
}

export function* rebalanceMoves(state: State, loads: ModelOptions, options: MoveOptions): Planning<PlannedMove[]> {
  const { moves } = yield* planBalance(yield* balanceModel(state, loads, options));
  return yield* mapInSteps(moves, ({ partition, target }) => moveOf(partition.row, target, "rebalance"));
}

/** Omits the brokers that cannot hold their new replicas, according to `sizes`. @param replicationFactor  ≥ 1. */
export function resizePlan(
  state: State,
  topic: TopicRow,
  replicationFactor: number,
  sizes?: KnownSizes,
): RelocationPlan {
  const model = topicModelOf(state, topic);
  const full = new Set<BrokerId>();
  for (;;) {
    const brokers = model.brokers.map((broker) => (full.has(broker.id) ? { ...broker, isDiskShort: true } : broker));
    const plan = planReplicationFactor({ ...model, brokers }, replicationFactor, ({ row }) => row);
    const shortage = plan.moves.length === 0 ? null : firstShortage(state, plan, sizes);
    if (shortage === null || full.has(shortage.broker)) return relocationsOf(state, plan);
    full.add(shortage.broker);
  }
}

function firstShortage(state: State, { moves }: Plan<RowPartition>, sizes?: KnownSizes): SpaceShortage | null {
  const ledger = new CopyLedger(state, sizes);
  for (const { partition, target } of moves) {
    const next = retargeted(partition.row, target, state);
    const shortage = ledger.admit(partition.row, next);
    if (shortage !== null) return shortage;
  }
  return null;
}
