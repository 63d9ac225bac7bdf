import type { Clock } from "#base/clock.ts";
import { type BrokerId, partitionKey } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import type { MoveOptions } from "#contract/balancing.ts";
import type { PartitionName } from "#contract/control.ts";
import type { HealingStatus } from "#contract/healing.ts";
import { isRemoved } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import type { Change } from "../machine/changes.ts";
import { reassignAfterMs } from "../machine/healing-guards.ts";
import type { PlannedMove } from "../machine/planned-moves.ts";
import { isMovable } from "../machine/relocations.ts";
import { partitionsWhere, type State } from "../machine/state.ts";
import { type MovePlanner, replanMs } from "../moves/move-planner.ts";
import { blockedStatus } from "./blocked-status.ts";
import { findDue, withinWait } from "./due-replicas.ts";
import { ReplicaWaits } from "./replica-waits-state.ts";
import { findReturns, type Return } from "./returns.ts";

/** How long a returned broker must be up before it receives replicas, so that a broker in a crash loop gets none. */
const STABLE_AFTER_MS_MAX = 30_000;
/** A plan that finds this many partitions blocked, and no move, is too costly to repeat for each returning broker. */
const MANY_BLOCKED = 10_000;
const BLOCKED_PAUSE_MS = 15_000;

export interface HealerLinks {
  readonly planner: MovePlanner;
  state(): State;
  moveOptions(): MoveOptions;
}

export interface HealingPlan {
  /** Moves away from brokers that are down, the most urgent first. */
  readonly healing: readonly PlannedMove[];
  /** Moves that undo earlier healing. */
  readonly returns: readonly PlannedMove[];
}

/** Tracks missing replicas and their substitutes, and plans their moves (docs/adr/0055). */
export class Healer {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #links: HealerLinks;
  readonly #waits = new ReplicaWaits();
  /** Partitions whose row has `substitutes`. */
  readonly #substituted = new Map<string, PartitionName>();
  #blocked: HealingStatus["blocked"] = [];
  #owed: ReadonlyMap<BrokerId, number> = new Map();
  #planAtMs = Number.POSITIVE_INFINITY;
  #pausedUntilMs = Number.NEGATIVE_INFINITY;
  #nextDueAtMs = Number.POSITIVE_INFINITY;
  #awaitsReturns = false;
  #invalidations = 0;
  /** `#invalidations` at the start of the latest plan, if that plan found no return to start or to wait for. */
  #settledPlan: number | null = null;

  constructor(ports: { clock: Clock; logger: Logger }, links: HealerLinks) {
    this.#clock = ports.clock;
    this.#logger = ports.logger;
    this.#links = links;
  }

  /** When `plan` should be called next, on the monotonic clock; ∞ while there is nothing to do. */
  get planAtMs(): number {
    return Math.max(this.#planAtMs, this.#pausedUntilMs);
  }

  /** Whether a broker that has just returned will get its replicas back. A balancing plan would not count them. */
  get awaitsReturns(): boolean {
    return this.#awaitsReturns;
  }

  /** False only if every remaining substitute is known to stay: its broker is down, draining or full. */
  get hasPendingReturns(): boolean {
    return this.#substituted.size > 0 && this.#settledPlan !== this.#invalidations;
  }

  start(): void {
    const state = this.#links.state();
    this.#waits.onTakeover(state, this.#clock.monotonic());
    for (const { row } of partitionsWhere(state, ({ substitutes }) => substitutes !== undefined)) this.#track(row);
    this.invalidate();
  }

  /** Brokers or settings have changed. */
  invalidate(): void {
    this.#invalidations++;
    this.#planWithin(0);
  }

  onCommitted(changes: readonly Change[], commit: { before: State; after: State }): void {
    this.#waits.onCommitted(changes, commit, this.#clock.monotonic());
    for (const change of changes) if (change.kind === "partition") this.#track(change.row);
    if (changes.some(({ kind }) => kind === "topicDeleted")) {
      const { topics } = commit.after;
      for (const [key, { topicId }] of this.#substituted) if (!topics.has(topicId)) this.#substituted.delete(key);
    }
    if (this.#waits.byBroker.size === 0) this.#blocked = [];
    if (this.#substituted.size === 0) this.#owed = new Map();
    this.#planWithin(replanMs(commit.after));
  }

  status(): Omit<HealingStatus, "movingPartitions" | "queuedPartitions"> {
    const setting = reassignAfterMs(this.#links.state());
    const afterMs = typeof setting === "string" ? null : setting;
    const brokers = [...this.#waits.byBroker].map(([broker, waits]) => {
      const [oldest] = waits.values();
      const remainingMs = Math.max(0, Math.ceil(oldest!.sinceMs + (afterMs ?? 0) - this.#clock.monotonic()));
      return { broker, replicas: waits.size, remainingMs };
    });
    brokers.sort((a, b) => a.broker - b.broker);
    const returning = [...this.#owed].map(([broker, replicas]) => ({ broker, replicas }));
    return { afterMs, brokers, blocked: this.#blocked, ...(returning.length === 0 ? {} : { returning }) };
  }

  async plan(): Promise<HealingPlan> {
    if (this.#clock.monotonic() >= this.#nextDueAtMs) await this.#links.planner.refreshLoads();
    this.#planAtMs = Number.POSITIVE_INFINITY;
    const state = this.#links.state();
    const nowMs = this.#clock.monotonic();
    const stableSinceMs = nowMs - withinWait(state, STABLE_AFTER_MS_MAX);
    const stable = [...state.brokers.keys()].filter(
      (broker) => this.#links.planner.mayReceive(broker) && this.#waits.returnedAtMs(broker) <= stableSinceMs,
    );
    const invalidations = this.#invalidations;
    const healing = await this.#planHealing(state, stable);
    const { returns, isSettled } = await this.#planReturns(state, stable);
    this.#settledPlan = isSettled ? invalidations : null;
    if (healing.length + returns.length === 0 && this.#blocked.some(({ partitions }) => partitions >= MANY_BLOCKED)) {
      this.#pausedUntilMs = this.#clock.monotonic() + BLOCKED_PAUSE_MS;
    }
    return { healing, returns };
  }

  async #planHealing(state: State, stable: readonly BrokerId[]): Promise<PlannedMove[]> {
    const { planner } = this.#links;
    const circumstances = { waits: this.#waits, options: this.#links.moveOptions(), nowMs: this.#clock.monotonic() };
    const { replacements, reversals, blocked, nextAtMs } = await planner.run(findDue(state, circumstances));
    this.#nextDueAtMs = nextAtMs;
    this.#planAtMs = Math.min(this.#planAtMs, nextAtMs);
    const groups = replacements.length === 0 ? [] : [{ receivers: stable, replacements }];
    const plan = await planner.replace("healing", state, groups);
    const status = await planner.run(blockedStatus(state, [...blocked, ...plan.blocked]));
    for (const { reason, message } of status) {
      const isKnown = reason === "Disabled" || this.#blocked.some((one) => one.reason === reason);
      if (!isKnown) this.#logger.warn("healing is blocked", { reason, detail: message });
    }
    this.#blocked = this.#waits.byBroker.size === 0 ? [] : status;
    // Free disk space and the stability of brokers change without a commit.
    if (replacements.length + reversals.length > 0) this.#planWithin(replanMs(state));
    return [...reversals, ...plan.moves];
  }

  async #planReturns(
    state: State,
    stable: readonly BrokerId[],
  ): Promise<{ returns: readonly PlannedMove[]; isSettled: boolean }> {
    const { planner } = this.#links;
    const partitions = [...this.#substituted.values()];
    const { returns, owed } = await planner.run(findReturns(state, partitions, this.#links.moveOptions()));
    this.#owed = this.#substituted.size === 0 ? new Map() : owed;
    this.#awaitsReturns = false;
    const groups = new Map<string, { receivers: BrokerId[]; replacements: Return[] }>();
    for (const one of returns) {
      if (!isMovable(state, one.row)) continue;
      // The broker first deletes its stale copy, or sets it aside (docs/adr/0053).
      const receivers = one.receivers.filter((broker) => stable.includes(broker) && !isRemoved(one.row, broker));
      this.#awaitsReturns ||= !one.receivers.some((broker) => stable.includes(broker));
      if (receivers.length === 0) continue;
      const key = receivers.join();
      if (!groups.has(key)) groups.set(key, { receivers, replacements: [] });
      groups.get(key)!.replacements.push(one);
    }
    if (returns.length > 0) this.#planAtMs = Math.min(this.#planAtMs, this.#clock.monotonic() + replanMs(state));
    const { moves, blocked } = await planner.replace("returns", state, [...groups.values()]);
    return { returns: moves, isSettled: blocked.length === returns.length };
  }

  #planWithin(delayMs: number): void {
    if (this.#waits.byBroker.size + this.#substituted.size === 0) return;
    this.#planAtMs = Math.min(this.#planAtMs, this.#clock.monotonic() + delayMs);
  }

  #track(row: PartitionRow): void {
    const { topicId, partition, substitutes } = row;
    if (substitutes !== undefined) this.#substituted.set(partitionKey(row), { topicId, partition });
    else if (this.#substituted.size > 0) this.#substituted.delete(partitionKey(row));
  }
}
