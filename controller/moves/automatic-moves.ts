import type { Clock, Timer } from "#base/clock.ts";
import { type BrokerId, partitionKey } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import type { MoveCause } from "#contract/balancing.ts";
import type { PartitionName } from "#contract/control.ts";
import type { HealingStatus } from "#contract/healing.ts";
import { hasRemovedCopies } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { cancellationOf } from "../healing/due-replicas.ts";
import { Healer, type HealerLinks } from "../healing/healer.ts";
import { hasPlannedSubstitute } from "../healing/returns.ts";
import type { Change } from "../machine/changes.ts";
import type { EventResult } from "../machine/decision.ts";
import type { Event } from "../machine/events.ts";
import { optionsGuard } from "../machine/healing-guards.ts";
import type { PlannedMove } from "../machine/planned-moves.ts";
import { isReassigning, isTargetInSync } from "../machine/reassignment.ts";
import { type BrokerRecord, partitionOf, type State } from "../machine/state.ts";
import { replanMs } from "./move-planner.ts";
import { isCopying, MoveQueue, usesSlot } from "./move-queue.ts";
import { Rebalance } from "./rebalance.ts";

/** Maximum number of partitions that healing copies at the same time. All other moves share as many slots again. */
export const COPIES_MAX = 10;
const TICK_MS = 500;

export interface AutomaticMoveLinks extends HealerLinks {
  /** The rows of all running reassignments. */
  reassigning(): readonly PartitionRow[];
  /** Whether the broker has paused its copies for lack of disk space. They then use no slot. */
  isCopyPaused(broker: BrokerId): boolean;
  submit(event: Event, done: (answer: EventResult | null) => void): void;
  onStatusChange(): void;
  onFatal(error: unknown): void;
}

const PLACEMENT_FIELDS = [
  "isFenced",
  "isShuttingDown",
  "demotion",
  "isDraining",
  "rack",
  "node",
  "diskShortage",
] as const;

const isSamePlacement = (a: BrokerRecord | undefined, b: BrokerRecord): boolean =>
  a !== undefined && PLACEMENT_FIELDS.every((field) => a[field] === b[field]);

/**
 * The one loop that starts automatic moves, in this order: healing, drains, the return of healed replicas, a requested
 * rebalance, continuous balancing. It has no timer while there is nothing to do.
 */
export class AutomaticMoves {
  readonly startedMoves: Record<MoveCause, number> = { healing: 0, drain: 0, rebalance: 0, load: 0, diskUsage: 0 };
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #links: AutomaticMoveLinks;
  readonly #healer: Healer;
  readonly #rebalance: Rebalance;
  readonly #healing = new MoveQueue();
  readonly #drain = new MoveQueue();
  readonly #returns = new MoveQueue();
  readonly #offered = new MoveQueue();
  /** The keys of the partitions that the offered plan moves with the cause "rebalance". */
  #offeredRebalances: ReadonlySet<string> = new Set();
  /** Moves that are in the decision queue. */
  #starting: readonly PlannedMove[] = [];
  #drainPlanAtMs = Number.NEGATIVE_INFINITY;
  #arePlansOutdated = false;
  #reportedStatus = "";
  /** Requests that are answered after the next step. */
  readonly #requests: (() => void)[] = [];
  #timer: Timer | null = null;
  #isRunning = false;
  #isWoken = false;
  #isStopped = false;

  constructor(ports: { clock: Clock; logger: Logger }, links: AutomaticMoveLinks) {
    this.#clock = ports.clock;
    this.#logger = ports.logger;
    this.#links = links;
    this.#healer = new Healer(ports, links);
    this.#rebalance = new Rebalance(ports.clock);
  }

  start(): void {
    this.#healer.start();
    this.#reportedStatus = this.#statusKey();
    this.#schedule();
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  /** The static configuration or the move options have changed. */
  onConfigured(): void {
    this.#healer.invalidate();
    this.#wake();
  }

  onCommitted(changes: readonly Change[], commit: { before: State; after: State }): void {
    this.#healer.onCommitted(changes, commit);
    let hasMoved = false;
    for (const change of changes) {
      if (change.kind === "partition") {
        const { moveCause } = change.row;
        hasMoved ||= moveCause !== undefined || hasRemovedCopies(change.row);
        if (isReassigning(change.row) && moveCause !== "rebalance") this.#rebalance.outdate();
      } else if (change.kind === "topic") this.#rebalance.outdate();
      else if (change.kind === "brokerConfig") this.#healer.invalidate();
      else if (
        change.kind === "broker" &&
        !isSamePlacement(commit.before.brokers.get(change.broker.id), change.broker)
      ) {
        this.#arePlansOutdated = true;
        this.#healer.invalidate();
        this.#rebalance.outdate();
        this.#offered.replace([]);
      }
    }
    // After a broker's failure, planning waits for the tick, so that the failover has the event loop to itself.
    if (hasMoved && !this.#arePlansOutdated && this.#hasWork()) this.#wake();
    else this.#schedule();
  }

  /** A drain was requested. */
  onDrain(): void {
    this.#wake();
  }

  /** Starts or continues a rebalance. Resolves to the number of remaining moves; null if the controller has stopped. */
  async rebalance(): Promise<number | null> {
    this.#rebalance.request();
    await new Promise<void>((resolve) => {
      this.#requests.push(resolve);
      this.#wake();
    });
    if (this.#isStopped) return null;
    const remaining = this.#drain.size + this.#rebalance.queue.size + this.#links.reassigning().length;
    return Math.max(remaining, this.#rebalance.isRunning ? 1 : 0);
  }

  /** Replaces the queued plan of continuous balancing. The plan is discarded when a broker's state changes. */
  offer(moves: readonly PlannedMove[]): void {
    this.#offered.replace(moves);
    const rebalances = moves.filter(({ cause }) => cause === "rebalance");
    this.#offeredRebalances = new Set(rebalances.map(({ partition }) => partitionKey(partition)));
    if (moves.length > 0) this.#wake();
  }

  /** The moves of continuous balancing that are queued or running. */
  get remainingOffered(): number {
    const starting = this.#starting.filter(({ partition, cause }) => this.#isOffered(partition, cause));
    const running = this.#links.reassigning().filter((row) => this.#isOffered(row, row.moveCause));
    return this.#offered.size + starting.length + running.length;
  }

  /** Whether healing, a drain or a rebalance has work. */
  get isBusy(): boolean {
    return (
      this.#hasPriorWork() ||
      this.#isDraining() ||
      this.#rebalance.isRunning ||
      this.#running("healing", "drain", "rebalance").some((row) => !this.#isOffered(row, row.moveCause))
    );
  }

  /** Whether a requested rebalance waits for a plan, because the latest attempt has failed. */
  get isUnplanned(): boolean {
    return this.#rebalance.isUnplanned && !this.#links.moveOptions().isPaused && !this.#hasPriorWork();
  }

  get hasPendingReturns(): boolean {
    return this.#healer.hasPendingReturns;
  }

  healingStatus(): HealingStatus {
    const movingPartitions = this.#running("healing").length;
    return { ...this.#healer.status(), movingPartitions, queuedPartitions: this.#healing.size };
  }

  #running(...causes: MoveCause[]): PartitionRow[] {
    return this.#links.reassigning().filter(({ moveCause }) => moveCause !== undefined && causes.includes(moveCause));
  }

  #isOffered(partition: PartitionName, cause: MoveCause | undefined): boolean {
    if (cause === "rebalance") return this.#offeredRebalances.has(partitionKey(partition));
    return cause === "load" || cause === "diskUsage";
  }

  #isDraining(): boolean {
    const { brokers, holdings } = this.#links.state();
    return brokers.values().some(({ id, isDraining }) => isDraining && holdings.replicas.has(id));
  }

  /** Whether moves are pending that a balancing plan would not count. */
  #hasPriorWork(): boolean {
    return this.#healing.size + this.#drain.size + this.#returns.size > 0 || this.#healer.awaitsReturns;
  }

  #hasWork(): boolean {
    const isHealerActive = this.#healer.planAtMs < Number.POSITIVE_INFINITY;
    const isBalancing = this.#rebalance.isRunning || this.#offered.size > 0;
    return isHealerActive || isBalancing || this.#hasPriorWork() || this.#isDraining();
  }

  #schedule(): void {
    if (this.#timer !== null || this.#isStopped || !this.#hasWork()) return;
    this.#timer = this.#clock.after(TICK_MS, () => {
      this.#timer = null;
      this.#wake();
    });
  }

  #wake(): void {
    this.#isWoken = true;
    if (this.#isRunning) return;
    this.#isRunning = true;
    queueMicrotask(() => void this.#run());
  }

  async #run(): Promise<void> {
    while (this.#isWoken) {
      this.#isWoken = false;
      const requests = this.#requests.splice(0);
      if (!this.#isStopped) await this.#step().catch((error: unknown) => this.#links.onFatal(error));
      for (const respond of requests) respond();
    }
    this.#isRunning = false;
    this.#schedule();
  }

  async #step(): Promise<void> {
    const links = this.#links;
    if (this.#arePlansOutdated) {
      this.#arePlansOutdated = false;
      this.#drainPlanAtMs = Number.NEGATIVE_INFINITY;
      for (const queue of [this.#drain, this.#rebalance.queue]) queue.replace([]);
    }
    await this.#submit(this.#running("healing").flatMap((row) => cancellationOf(links.state(), row) ?? []));
    if (this.#clock.monotonic() >= this.#healer.planAtMs) {
      const { healing, returns } = await this.#healer.plan();
      this.#healing.replace(healing);
      this.#returns.replace(returns);
    }
    await this.#startNext(this.#healing, this.#running("healing"));
    if (this.#healing.size === 0) await this.#startOtherMoves();
    const status = this.#statusKey();
    if (status !== this.#reportedStatus && !this.#isStopped) links.onStatusChange();
    this.#reportedStatus = status;
  }

  async #startOtherMoves(): Promise<void> {
    const links = this.#links;
    const retryMs = replanMs(links.state());
    if (this.#drain.size === 0 && this.#isDraining() && this.#clock.monotonic() >= this.#drainPlanAtMs) {
      this.#drain.replace((await links.planner.drain()) ?? []);
      this.#drainPlanAtMs = this.#clock.monotonic() + retryMs;
    }
    await this.#startNext(this.#drain, links.reassigning());
    if (this.#drain.size > 0 || links.moveOptions().isPaused) return;
    await this.#startNext(this.#returns, links.reassigning());
    if (this.#hasPriorWork()) return;
    if (!this.#running("rebalance").some((row) => isProgressing(links.state(), row))) {
      await this.#rebalance.advance(() => links.planner.rebalance(), retryMs);
    }
    this.#rebalance.onStarted(await this.#startNext(this.#rebalance.queue, links.reassigning()));
    if (!this.isBusy && !links.moveOptions().isRolling) await this.#startNext(this.#offered, links.reassigning());
  }

  /** Starts moves in the slots that `competing` leaves free. Resolves to the number of started moves. */
  async #startNext(queue: MoveQueue, competing: readonly PartitionRow[]): Promise<number> {
    // A broker that fails again and again must not postpone healing, whose moves the machine checks anyway.
    if (queue.size === 0 || (this.#arePlansOutdated && queue !== this.#healing)) return 0;
    const state = this.#links.state();
    const moves = queue.take(
      state,
      COPIES_MAX - competing.filter((row) => usesSlot(state, row, this.#links.isCopyPaused)).length,
    );
    // The options may have changed since the plan. They do not apply to drains and their returns, or to corrections of
    // optional moves.
    const isAllowed = ({ cause, partition }: PlannedMove): boolean =>
      cause === "drain" ||
      (queue === this.#returns && hasPlannedSubstitute(partitionOf(state, partition)!)) ||
      (queue === this.#healing && cause !== "healing") ||
      optionsGuard(this.#links.moveOptions(), state.topics.get(partition.topicId)!) === null;
    // Paused copies use no slot, so nothing else limits their number. The next plan omits the broker.
    const wouldPause = ({ partition, target }: PlannedMove): boolean =>
      target.some((id) => this.#links.isCopyPaused(id) && !partitionOf(state, partition)!.replicas.includes(id));
    return this.#submit(moves.filter((move) => isAllowed(move) && !wouldPause(move)));
  }

  async #submit(moves: readonly PlannedMove[]): Promise<number> {
    if (moves.length === 0) return 0;
    this.#starting = moves;
    const event = { kind: "movesPlanned", moves } as const;
    const answer = await new Promise<EventResult | null>((done) => this.#links.submit(event, done));
    this.#starting = [];
    if (answer?.kind === "notStored") this.#healer.invalidate();
    if (answer?.kind !== "movesStarted") return 0;
    for (const [cause, { length: partitions }] of Map.groupBy(answer.started, (move) => move.cause)) {
      this.startedMoves[cause] += partitions;
      this.#logger.info("started partition reassignments", { partitions, cause });
    }
    // Moves that only reorder replicas are complete already.
    this.#isWoken ||= answer.started.length > 0;
    return answer.started.length;
  }

  /** Changes with the status, except for the countdown. */
  #statusKey(): string {
    return JSON.stringify(this.healingStatus(), (key, value: unknown) => (key === "remainingMs" ? value === 0 : value));
  }
}

const isProgressing = (state: State, row: PartitionRow): boolean => isCopying(state, row) || isTargetInSync(row);
