import type { Clock } from "#base/clock.ts";
import type { BrokerId } from "#base/ids.ts";
import { mapInSteps, TimeSlices } from "#base/time-slices.ts";
import type { MoveOptions } from "#contract/balancing.ts";
import type { Loads } from "#contract/load.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { ClusterModel, PlannerBroker, Planning } from "#planner/model.ts";
import { planHealing } from "#planner/replacement.ts";
import { knownLoads, plannerLoads } from "../balancing/planner-loads.ts";
import { type Blocked, type Replacement, ROWS_PER_STEP } from "../healing/due-replicas.ts";
import { moveOf, type PlannedMove } from "../machine/planned-moves.ts";
import { type ModelOptions, modelOf, type RowPartition } from "../machine/planner-model.ts";
import { balanceModel, drainMoves, rebalanceMoves } from "../machine/relocations.ts";
import type { State } from "../machine/state.ts";

/** The time until a plan is repeated. It grows with the cost of a plan: 1 s, and 30 s for 100,000 partitions. */
export const replanMs = (state: State): number => Math.max(1000, 0.3 * state.holdings.partitionCount);

export interface MovePlannerLinks {
  state(): State;
  moveOptions(): MoveOptions;
  readonly loads: Loads;
  refreshLoads(): Promise<void>;
}

/** Replicas that may move only to `receivers`. */
interface ReplacementGroup {
  readonly receivers: readonly BrokerId[];
  readonly replacements: readonly Replacement[];
}

interface Replaced {
  readonly moves: PlannedMove[];
  readonly blocked: Blocked[];
}

/** Runs the planner on a committed state, in time slices, so that a plan delays no decision. */
export class MovePlanner {
  readonly #slices: TimeSlices;
  readonly #links: MovePlannerLinks;

  constructor(clock: Clock, links: MovePlannerLinks) {
    this.#slices = new TimeSlices(clock);
    this.#links = links;
  }

  async run<T>(planning: Planning<T>): Promise<T> {
    return this.#slices.run(planning);
  }

  refreshLoads(): Promise<void> {
    return this.#links.refreshLoads();
  }

  async drain(): Promise<PlannedMove[]> {
    await this.#links.refreshLoads();
    const state = this.#links.state();
    return this.run(drainMoves(state, plannerLoads(state, this.#links.loads)));
  }

  async rebalance(): Promise<PlannedMove[]> {
    await this.#links.refreshLoads();
    const state = this.#links.state();
    return this.run(rebalanceMoves(state, plannerLoads(state, this.#links.loads), this.#links.moveOptions()));
  }

  /** Runs another computation on the model of a rebalance. */
  async balance<T>(plan: (model: ClusterModel<RowPartition>, state: State) => Planning<T>): Promise<T> {
    await this.#links.refreshLoads();
    const state = this.#links.state();
    const loads = plannerLoads(state, this.#links.loads);
    return this.run(plan(await this.run(balanceModel(state, loads, this.#links.moveOptions())), state));
  }

  replace(state: State, groups: readonly ReplacementGroup[]): Promise<Replaced> {
    return this.run(replacementMoves(state, knownLoads(state, this.#links.loads), groups));
  }
}

function* replacementMoves(state: State, loads: ModelOptions, groups: readonly ReplacementGroup[]): Planning<Replaced> {
  const result: Replaced = { moves: [], blocked: [] };
  if (groups.length === 0) return result;
  const model = yield* modelOf(state, loads);
  const partitions = new Map<PartitionRow, RowPartition>();
  for (const partition of model.partitions) {
    if (partitions.set(partition.row, partition).size % ROWS_PER_STEP === 0) yield;
  }
  for (const { receivers, replacements } of groups) {
    const brokers = model.brokers.map(
      (broker): PlannerBroker => (receivers.includes(broker.id) ? broker : { ...broker, state: "unavailable" }),
    );
    const causes = new Map(replacements.map(({ row, cause }) => [row, cause]));
    const due = yield* mapInSteps(replacements, ({ row, replicas }) => ({
      partition: partitions.get(row)!,
      replicas,
      // A move whose target is down must not be retargeted to the lagging replica that it replaces.
      excluded: row.removing.filter((broker) => !row.isr.includes(broker)),
    }));
    const plan = yield* planHealing({ ...model, brokers }, due);
    for (const { partition, reason } of plan.blocked) result.blocked.push({ row: partition.row, reason });
    for (const { partition, target } of plan.moves) {
      const { row, replicas } = partition;
      if (result.moves.push(moveOf(row, inPlace(replicas, target), causes.get(row)!)) % ROWS_PER_STEP === 0) yield;
    }
  }
  return result;
}

/** Each new replica takes the position of the replica that it replaces, so that moving back restores the order. */
function inPlace(from: readonly BrokerId[], target: readonly BrokerId[]): BrokerId[] {
  const arriving = target.filter((broker) => !from.includes(broker));
  return from.map((broker) => (target.includes(broker) ? broker : arriving.shift()!));
}
