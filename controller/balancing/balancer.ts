import type { Clock } from "#base/clock.ts";
import type { BrokerId } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import type { BalancingStatus, BrokerLoad, MoveOptions } from "#contract/balancing.ts";
import type { PartitionName } from "#contract/control.ts";
import { shareNode } from "#contract/failure-domains.ts";
import type { PlannedMove } from "../machine/planned-moves.ts";
import type { State } from "../machine/state.ts";
import type { MovePlanner } from "../moves/move-planner.ts";
import { Confirmations } from "./confirmations.ts";
import type { LoadQueries } from "./load-queries.ts";
import { type LoadTable, windowMsOf } from "./load-table.ts";
import { clusterPause, partitionPause } from "./pauses.ts";
import { fullDisks } from "./planner-loads.ts";
import { confirm, isUrgent, type Proposal, propose, relieve } from "./proposals.ts";

export interface BalancerLinks {
  readonly loads: LoadTable;
  readonly loadQueries: LoadQueries;
  readonly planner: MovePlanner;
  /** The loop that executes plans. */
  readonly automaticMoves: {
    offer(moves: readonly PlannedMove[]): void;
    readonly remainingOffered: number;
    readonly isBusy: boolean;
  };
  state(): State;
  moveOptions(): MoveOptions;
  hasSession(broker: BrokerId): boolean;
  /** Has the preferred replicas of these partitions lead, even without `auto.leader.rebalance.enable`. */
  electPreferred(partitions: readonly PartitionName[]): void;
  onStatusChange(): void;
  onFatal(error: unknown): void;
}

type Phase = Pick<BalancingStatus, "state" | "message">;

const DISABLED: Phase = { state: "disabled", message: "continuous balancing is disabled" };
const MEASURING: Phase = { state: "measuring", message: "measuring the brokers' load" };
const CONFIRMING: Phase = { state: "measuring", message: "the load is uneven; measuring whether that persists" };
const MOVING: Phase = {
  state: "moving",
  message: "moving partitions to balance the brokers' load and disk usage, or to separate replicas that share a node",
};
const COOLING_DOWN: Phase = { state: "coolingDown", message: "waiting for the cool-down after the last plan" };
const TAKING_OVER: Phase = { state: "measuring", message: "measuring for one cool-down after the controller's start" };
const FAILED: Phase = { state: "blocked", message: "the planner has failed; report the error in the controller's log" };

const unrelieved = (brokers: readonly BrokerId[]): Phase => ({
  state: "blocked",
  message:
    `no move can relieve the disk of broker ${brokers.join(", ")}, which is more than 80 % full; ` +
    "expand the volumes, add a broker, or lower retention",
});

/** Continuous balancing: decides when a plan by load is computed, and whether it runs (docs/adr/0056). */
export class Balancer {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #links: BalancerLinks;
  readonly #confirmations = new Confirmations();
  #phase = DISABLED;
  /** The latest result. Its moves, if any, await confirmation. Null after a pause, a failed confirmation or a start. */
  #proposal: Proposal | null = null;
  #hotPartitions: BalancingStatus["hotPartitions"] = [];
  /** The partitions whose preferred leader the running plan changes. */
  #reordered: readonly PartitionName[] = [];
  /** The start of the window that the next plan waits for. */
  #windowStartMs: number;
  #cooldown = { sinceMs: Number.NEGATIVE_INFINITY, phase: COOLING_DOWN };
  #scanned: { readonly sequence: number; readonly pause: string | null } | null = null;
  /** Why the latest plan could not do what is needed. */
  #obstacle: Phase | null = null;
  #isPlanning = false;
  #isStopped = false;

  constructor(ports: { clock: Clock; logger: Logger }, links: BalancerLinks) {
    this.#clock = ports.clock;
    this.#logger = ports.logger;
    this.#links = links;
    this.#windowStartMs = ports.clock.monotonic();
  }

  start(): void {
    if (!this.#links.moveOptions().balancing.isEnabled) return;
    this.#phase = MEASURING;
    // The previous controller may just have finished a plan, and its clock cannot be trusted.
    if (this.#links.state().topics.size > 0) this.#cooldown = { sinceMs: this.#clock.monotonic(), phase: TAKING_OVER };
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** Called with every heartbeat of the controller. */
  tick(): void {
    const before = this.#phase;
    this.#phase = this.#advance();
    if (this.#phase.message !== before.message) this.#links.onStatusChange();
  }

  /** Whether the latest attempt to plan has failed. */
  get isUnplanned(): boolean {
    return this.#phase === FAILED;
  }

  /** Reads only brokers and running moves. */
  status(): BalancingStatus {
    const { loads, automaticMoves } = this.#links;
    const live = [...this.#links.state().brokers.values()].filter(({ isFenced }) => !isFenced);
    const brokers = live.flatMap(({ id }) => loads.broker(id) ?? []).sort((a, b) => a.broker - b.broker);
    return {
      ...this.#phase,
      brokers,
      imbalancePercent: brokers.length > 0 && brokers.length === live.length ? imbalanceOf(brokers) : null,
      remainingPartitions: automaticMoves.remainingOffered,
      hotPartitions: this.#hotPartitions,
    };
  }

  #advance(): Phase {
    const { balancing } = this.#links.moveOptions();
    const nowMs = this.#clock.monotonic();
    const isMoving = (balancing.isEnabled || this.#reordered.length > 0) && this.#trackMoves();
    if (!balancing.isEnabled) {
      if (this.#phase !== DISABLED) this.#withdraw();
      return DISABLED;
    }
    const pause = this.#pause();
    if (pause !== null) {
      this.#withdraw();
      return { state: "paused", message: `balancing is paused: ${pause}` };
    }
    if (isMoving) return MOVING;
    const isCoolingDown = nowMs - this.#cooldown.sinceMs < balancing.cooldownMs;
    if (!this.#isPlanning && this.#hasFullWindow()) {
      if (isCoolingDown && !this.#mayNeedRelief()) this.#obstacle = null;
      else this.#plan({ isCoolingDown }).catch((error: unknown) => this.#links.onFatal(error));
    }
    if (this.#obstacle !== null) return this.#obstacle;
    if (isCoolingDown) return this.#cooldown.phase;
    if (this.#proposal === null) return MEASURING;
    if (this.#proposal.moves.length > 0) return CONFIRMING;
    const message = `no plan lowers the busiest broker's load by ${balancing.minGainPercent} % or more`;
    return { state: "balanced", message };
  }

  /** Whether a plan is running. It may be the plan of the previous controller. */
  #trackMoves(): boolean {
    if (this.#links.automaticMoves.remainingOffered > 0) {
      this.#windowStartMs = this.#clock.monotonic();
      this.#cooldown = { sinceMs: this.#windowStartMs, phase: COOLING_DOWN };
      return true;
    }
    if (this.#reordered.length > 0) this.#links.electPreferred(this.#reordered);
    this.#reordered = [];
    return false;
  }

  /** Running moves finish. The load during a pause is not typical, so a new window starts. */
  #withdraw(): void {
    this.#links.automaticMoves.offer([]);
    this.#proposal = null;
    this.#obstacle = null;
    this.#hotPartitions = [];
    this.#windowStartMs = this.#clock.monotonic();
  }

  #pause(): string | null {
    const { hasSession, automaticMoves } = this.#links;
    const state = this.#links.state();
    const options = this.#links.moveOptions();
    const pause = clusterPause(state, { options, hasOtherMoves: automaticMoves.isBusy, hasSession });
    if (pause !== null) return pause;
    const { sequence } = state.version;
    if (this.#scanned?.sequence !== sequence) this.#scanned = { sequence, pause: partitionPause(state) };
    return this.#scanned.pause;
  }

  #hasFullWindow(): boolean {
    const { loads, loadQueries } = this.#links;
    if (this.#clock.monotonic() - this.#windowStartMs < windowMsOf(this.#links.moveOptions().balancing)) return false;
    return [...this.#links.state().brokers.keys()].every(
      (id) => !loadQueries.hasSession(id) || loads.hasFullWindow(id),
    );
  }

  #fullDisks(): BrokerId[] {
    return fullDisks(this.#links.state(), this.#links.loads);
  }

  #mayNeedRelief(): boolean {
    return this.#fullDisks().length > 0 || shareNode([...this.#links.state().brokers.values()]);
  }

  /** A full disk or a shared node waits neither for the cool-down nor for a confirmation. */
  async #plan({ isCoolingDown }: { isCoolingDown: boolean }): Promise<void> {
    const { planner } = this.#links;
    const { minGainPercent } = this.#links.moveOptions().balancing;
    const startMs = this.#windowStartMs;
    const earlier = this.#proposal !== null && this.#proposal.moves.length > 0 ? this.#proposal : null;
    this.#isPlanning = true;
    const full = this.#fullDisks();
    const proposal = await planner.balance("balancing", function* (model) {
      const relief = yield* relieve(model);
      if (isCoolingDown || relief.moves.length > 0) return relief;
      return yield* earlier === null ? propose(model, minGainPercent) : confirm(model, earlier, minGainPercent);
    });
    this.#isPlanning = false;
    if (this.#isStopped || this.#windowStartMs !== startMs) return;
    if (!this.#links.moveOptions().balancing.isEnabled || this.#pause() !== null) return;
    this.#windowStartMs = this.#clock.monotonic();
    // A failed confirmation has considered only some partitions, so it does not show that the load is balanced.
    const isUnconfirmed = earlier !== null && proposal?.moves.length === 0;
    this.#proposal = isCoolingDown || isUnconfirmed ? null : proposal;
    // Reports arrive during a plan, so the planner may not have seen a disk that has just filled up.
    const stillFull = this.#fullDisks().filter((broker) => full.includes(broker));
    this.#obstacle = proposal === null ? FAILED : stillFull.length > 0 ? unrelieved(stillFull) : null;
    if (proposal === null) return;
    this.#noteHotPartitions(proposal);
    if (earlier === null) this.#confirmations.onProposed();
    else if (isUnconfirmed) this.#confirmations.onFailed();
    const mayRun =
      isUrgent(proposal.scope) || (earlier !== null && !isUnconfirmed && this.#confirmations.onConfirmed());
    if (proposal.moves.length > 0 && mayRun) this.#execute(proposal);
    else if (proposal.moves.length > 0) this.#links.loads.resetRates();
    this.tick();
  }

  #noteHotPartitions({ hotPartitions }: Proposal): void {
    if (JSON.stringify(hotPartitions) === JSON.stringify(this.#hotPartitions)) return;
    this.#hotPartitions = hotPartitions;
    this.#links.onStatusChange();
  }

  #execute({ scope, moves, gainPercent }: Proposal): void {
    this.#logger.info("balancing started", { scope, partitions: moves.length, gainPercent: Math.round(gainPercent) });
    this.#proposal = null;
    this.#reordered = moves.filter(({ from, target }) => from[0] !== target[0]).map(({ partition }) => partition);
    this.#obstacle = null;
    this.#cooldown = { sinceMs: this.#clock.monotonic(), phase: COOLING_DOWN };
    this.#links.automaticMoves.offer(moves);
  }
}

function imbalanceOf(brokers: readonly BrokerLoad[]): BalancingStatus["imbalancePercent"] {
  const percentOf = (values: readonly number[]): number => {
    const sum = values.reduce((total, value) => total + value, 0);
    return sum === 0 ? 0 : Math.round(100 * ((Math.max(...values) * values.length) / sum - 1));
  };
  return {
    size: percentOf(brokers.map(({ sizeBytes }) => sizeBytes)),
    traffic: percentOf(brokers.map((one) => one.bytesInPerSecond + one.bytesOutPerSecond)),
  };
}
