import type { Clock } from "#base/clock.ts";
import { type BrokerId, partitionKey } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import { mapInSteps, TimeSlices } from "#base/time-slices.ts";
import type { MoveOptions } from "#contract/balancing.ts";
import type { Loads } from "#contract/load.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { ClusterModel, PlacementBlock, PlannerBroker, Planning } from "#planner/model.ts";
import { planHealing } from "#planner/replacement.ts";
import type { LoadQueries } from "../balancing/load-queries.ts";
import { knownLoads, plannerLoads } from "../balancing/planner-loads.ts";
import { type Blocked, type Replacement, ROWS_PER_STEP } from "../healing/due-replicas.ts";
import { inPlace, isDraining, moveOf, type PlannedMove } from "../machine/planned-moves.ts";
import { type ModelOptions, modelOf, type RowPartition } from "../machine/planner-model.ts";
import { balanceModel, drainMoves, rebalanceMoves } from "../machine/relocations.ts";
import { isAlive, type State } from "../machine/state.ts";

/** The time until a plan is repeated. It grows with the cost of a plan: 1 s, and 30 s for 100,000 partitions. */
export const replanMs = (state: State): number => Math.max(1000, 0.3 * state.holdings.partitionCount);

export const PLANNING_FAILED = "cannot compute a reassignment plan";

type Purpose = "healing" | "returns" | "drain" | "rebalance" | "balancing" | "preview";

export interface MovePlannerLinks {
  state(): State;
  moveOptions(): MoveOptions;
  readonly loads: Loads;
  readonly loadQueries: LoadQueries;
  hasSession(broker: BrokerId): boolean;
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
  readonly #logger: Logger;
  /** The error of the latest plan, which retries do not log again. */
  readonly #errors = new Map<Purpose, string>();
  /** By partition key. Null if the latest drain has no plan. */
  #drainBlocks: ReadonlyMap<string, PlacementBlock> | null = new Map();

  constructor(ports: { clock: Clock; logger: Logger }, links: MovePlannerLinks) {
    this.#slices = new TimeSlices(ports.clock);
    this.#logger = ports.logger;
    this.#links = links;
  }

  async run<T>(planning: Planning<T>): Promise<T> {
    return this.#slices.run(planning);
  }

  refreshLoads(): Promise<void> {
    return this.#links.loadQueries.refresh();
  }

  /** The broker has a session, and has reported its disk usage in it. */
  mayReceive(broker: BrokerId): boolean {
    const { hasSession, loads } = this.#links;
    return hasSession(broker) && loads.broker(broker) !== null;
  }

  async drain(): Promise<PlannedMove[] | null> {
    const blocks = new Map<string, PlacementBlock>();
    const moves = await this.#withLoads("drain", (state, loads) =>
      drainMoves(state, loads, (row, reason) => blocks.set(partitionKey(row), reason)),
    );
    this.#drainBlocks = moves === null ? null : blocks;
    return moves;
  }

  /** Why the latest plan of a drain leaves the partition on a draining broker; null if it does not. */
  drainBlock(row: PartitionRow): PlacementBlock | "PlanningFailed" | null {
    return this.#drainBlocks === null ? "PlanningFailed" : (this.#drainBlocks.get(partitionKey(row)) ?? null);
  }

  rebalance(): Promise<PlannedMove[] | null> {
    return this.#withLoads("rebalance", rebalanceMoves);
  }

  /** Runs another computation on the model of a rebalance. */
  balance<T>(
    purpose: Purpose,
    plan: (model: ClusterModel<RowPartition>, state: State) => Planning<T>,
  ): Promise<T | null> {
    return this.#withLoads(purpose, function* (state, loads, options) {
      return yield* plan(yield* balanceModel(state, loads, options), state);
    });
  }

  async replace(purpose: Purpose, state: State, groups: readonly ReplacementGroup[]): Promise<Replaced> {
    const plan = await this.#attempt(purpose, () =>
      replacementMoves(state, knownLoads(state, this.#links.loads), groups),
    );
    if (plan !== null) return plan;
    const due = groups.flatMap(({ replacements }) => replacements);
    return { moves: [], blocked: due.map(({ row }) => ({ row, reason: "PlanningFailed" })) };
  }

  async #withLoads<T>(
    purpose: Purpose,
    plan: (state: State, loads: ModelOptions, options: MoveOptions) => Planning<T>,
  ): Promise<T | null> {
    await this.refreshLoads();
    const state = this.#links.state();
    // These plans are retried. Omitting the broker, as healing does, would leave the cluster unbalanced.
    const isAwaited = (id: BrokerId): boolean => isAlive(state, id) && !isDraining(state, id) && !this.mayReceive(id);
    if ((purpose === "drain" || purpose === "rebalance") && state.brokers.keys().some(isAwaited)) return null;
    return this.#attempt(purpose, () => plan(state, plannerLoads(state, this.#links.loads), this.#links.moveOptions()));
  }

  /** Null if the planner throws. It changes no state, and the next controller would fail on the same input. */
  async #attempt<T>(purpose: Purpose, plan: () => Planning<T>): Promise<T | null> {
    try {
      const result = await this.run(plan());
      this.#errors.delete(purpose);
      return result;
    } catch (cause) {
      const error = String(cause);
      const stack = Error.isError(cause) ? cause.stack : undefined;
      if (this.#errors.get(purpose) !== error) this.#logger.error(PLANNING_FAILED, { purpose, error, stack });
      this.#errors.set(purpose, error);
      return null;
    }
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
