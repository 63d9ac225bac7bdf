import { type Clock, every, type Timer } from "#base/clock.ts";
import type { BrokerId } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import { type DemotionProgress, evidenceText, obstacleText, type Suspect } from "#contract/demotion.ts";
import type { WaitReport } from "#contract/wait-report.ts";
import type { Change } from "../machine/changes.ts";
import { type ClusterWaits, CURRENT_MS, clusterWaitsOf, isHung, isSlow } from "../machine/demotion/cluster-waits.ts";
import { remainingMembers } from "../machine/demotion/demoted-rows.ts";
import {
  afterDemotionChanged,
  judge,
  NEW_POLICY,
  type PolicyStep,
  reviewDemotions,
} from "../machine/demotion/policy.ts";
import { demotionProgressOf } from "../machine/demotion/progress.ts";
import type { DemotionEvent } from "../machine/events.ts";
import { type BrokerRecord, isAvailable, type State } from "../machine/state.ts";
import { ExpiredSessions } from "./expired-sessions.ts";
import { WaitHistory } from "./wait-history.ts";

const TICK_MS = 250;
/** After a longer pause of the controller, the arrival times of reports mean nothing. */
const PAUSE_MS = 1000;
/** The cost of a verdict grows with the number of slow waits, so the time between verdicts grows too. */
const VERDICT_INTERVAL_MS_PER_WAIT = 0.1;

export interface DegradationLinks {
  state(): State;
  submit(event: DemotionEvent, done: () => void): void;
  silenceMs(broker: BrokerId): number | null;
  onStatusChange(): void;
}

/** Collects the waits that brokers report, and runs the demotion policy on them (docs/adr/0081). */
export class DegradationMonitor {
  suspects: readonly Suspect[] = [];
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #links: DegradationLinks;
  readonly #history = new WaitHistory();
  readonly #expiredSessions = new ExpiredSessions();
  /** Finding them takes a pass over all partitions, so they are kept for as long as the state. */
  readonly #remainingMembers = new WeakMap<State, Map<BrokerId, ReadonlySet<BrokerId>>>();
  #policy = NEW_POLICY;
  #verdictDueAtMs = Number.NEGATIVE_INFINITY;
  #tickedAtMs = 0;
  #submittedCount = 0;
  #timer: Timer | null = null;

  constructor(ports: { clock: Clock; logger: Logger }, links: DegradationLinks) {
    this.#clock = ports.clock;
    this.#logger = ports.logger;
    this.#links = links;
  }

  start(): void {
    this.#tickedAtMs = this.#clock.monotonic();
    this.#timer = every(this.#clock, TICK_MS, () => this.#tick());
  }

  stop(): void {
    this.#timer?.cancel();
  }

  onReport(broker: BrokerId, report: WaitReport): void {
    this.#history.add(broker, report, this.#clock.monotonic());
  }

  onSessionExpired(broker: BrokerId): void {
    const { brokers } = this.#links.state();
    const record = brokers.get(broker);
    const nowMs = this.#clock.monotonic();
    // A broker that never reported to this controller may only have missed the takeover.
    if (record === undefined || this.#history.observedFromMs(broker) > nowMs) return;
    const silentFromMs = nowMs - (this.#links.silenceMs(broker) ?? 0);
    const node = brokers.values().some((other) => other.node !== record.node) ? record.node : undefined;
    this.#expiredSessions.onExpired({ ...record, node }, { silentFromMs, expiredAtMs: nowMs });
  }

  /** Whether the broker has recently delayed commits, or would have as a member of an ISR. */
  isSlow(broker: BrokerId): boolean {
    return isSlow(this.#seen(), broker);
  }

  isHung(broker: BrokerId): boolean {
    return isHung(this.#seen(), broker);
  }

  progress(): DemotionProgress[] {
    const hasDemotion = this.#links
      .state()
      .brokers.values()
      .some(({ demotion }) => demotion !== undefined);
    return hasDemotion ? demotionProgressOf(this.#policy, this.#seen()) : [];
  }

  onCommitted(changes: readonly Change[], { before, after }: { before: State; after: State }): void {
    const changed = new Set<BrokerId>();
    for (const change of changes) if (change.kind === "broker") changed.add(change.broker.id);
    for (const id of changed) {
      const [previous, record] = [before.brokers.get(id), after.brokers.get(id)];
      if (previous === undefined || record === undefined) continue;
      if (record.isFenced || record.incarnation !== previous.incarnation) this.#history.forget(id);
      if (record.demotion?.reason !== previous.demotion?.reason) this.#onDemotionChanged(previous, record);
      if (previous.isFenced && !record.isFenced) this.#onReturned(record);
    }
  }

  #onDemotionChanged(before: BrokerRecord, after: BrokerRecord): void {
    const { id: broker, demotion } = after;
    this.#policy = afterDemotionChanged(this.#policy, { before, after, nowMs: this.#clock.monotonic() });
    if (demotion !== undefined) return this.#logger.warn("broker demoted", { broker, why: evidenceText(demotion) });
    this.#logger.info("demotion ended", { broker });
    if (!this.isSlow(broker)) this.#history.forgetWaits(broker);
  }

  #onReturned(record: BrokerRecord): void {
    const nowMs = this.#clock.monotonic();
    const silenceMs = this.#expiredSessions.onReturned(record, nowMs);
    if (silenceMs === null) return;
    this.#history.addExpiry(record.id, { silenceMs, nowMs });
    // The demotion should precede the proposals that add the broker to the ISRs.
    this.#clock.soon(() => this.#tick());
  }

  #tick(): void {
    const nowMs = this.#clock.monotonic();
    if (nowMs - this.#tickedAtMs >= TICK_MS + PAUSE_MS) {
      this.#history.restart(nowMs);
      this.#expiredSessions.onControllerResumed(nowMs);
    }
    this.#tickedAtMs = nowMs;
    this.#history.dropOld(nowMs);
    // While the store is unreachable, events must not pile up in the decision queue.
    if (this.#submittedCount > 0) return;
    const seen = this.#seen();
    const { state, waits } = seen;
    this.#apply(reviewDemotions(this.#policy, seen, (broker) => this.#remainingMembersOf(state, broker)));
    if (this.#submittedCount > 0) return;
    // A silent broker may be the cause of all waits. The failure detector decides about it first.
    const isSilent = (id: BrokerId): boolean => isAvailable(state, id) && seen.silenceMs(id) > CURRENT_MS;
    if (waits.length > 0 && (nowMs < this.#verdictDueAtMs || state.brokers.keys().some(isSilent))) return;
    this.#verdictDueAtMs = nowMs + waits.length * VERDICT_INTERVAL_MS_PER_WAIT;
    const judgement = judge(this.#policy, seen, Math.floor(this.#clock.now()));
    for (const broker of judgement.excused) this.#history.forgetWaits(broker);
    this.#apply(judgement);
    this.#publish(judgement.suspects);
  }

  #seen(): ClusterWaits {
    return clusterWaitsOf({
      state: this.#links.state(),
      nowMs: this.#clock.monotonic(),
      waits: this.#history.waits,
      reportsOf: (broker) => this.#history.reportsOf(broker),
      observedFromMs: (broker) => this.#history.observedFromMs(broker),
      silenceMs: (broker) => this.#links.silenceMs(broker) ?? Number.POSITIVE_INFINITY,
    });
  }

  #remainingMembersOf(state: State, broker: BrokerId): ReadonlySet<BrokerId> {
    const byBroker = this.#remainingMembers.get(state) ?? new Map<BrokerId, ReadonlySet<BrokerId>>();
    this.#remainingMembers.set(state, byBroker);
    return byBroker.getOrInsertComputed(broker, () => remainingMembers(state, broker));
  }

  #apply({ policy, events }: PolicyStep): void {
    this.#policy = policy;
    this.#submittedCount += events.length;
    for (const event of events) this.#links.submit(event, () => this.#submittedCount--);
  }

  /** A suspect keeps its first evidence, so that the status does not change with every report. */
  #publish(suspects: readonly Suspect[]): void {
    const known = this.suspects;
    const isSame = (a: Suspect, b: Suspect): boolean => a.broker === b.broker && a.obstacle === b.obstacle;
    const added = suspects.filter((suspect) => !known.some((old) => isSame(old, suspect)));
    if (added.length === 0 && suspects.length === known.length) return;
    const kept = known.filter((old) => suspects.some((suspect) => isSame(old, suspect)));
    this.suspects = [...kept, ...added].sort((a, b) => a.broker - b.broker);
    for (const suspect of added) {
      const fields = { broker: suspect.broker, why: evidenceText(suspect), obstacle: obstacleText(suspect.obstacle) };
      this.#logger.warn("broker delays commits, but is not demoted", fields);
    }
    this.#links.onStatusChange();
  }
}
