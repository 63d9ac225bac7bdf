import { type Clock, every, type Timer } from "#base/clock.ts";
import type { BrokerId } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import { addCount } from "#base/maps.ts";
import { type AutomaticDemotion, evidenceText, isAutomatic, obstacleText, type Suspect } from "#contract/demotion.ts";
import { OUTLIER_FACTOR, type WaitReport } from "#contract/wait-report.ts";
import type { Change } from "../machine/changes.ts";
import { demotionObstacle, isObsolete, rivalDemotions } from "../machine/demotion/demoted-brokers.ts";
import { longestWaitMs, otherEnd, type SlowWait, slowTimeMs, waitsAgainst } from "../machine/demotion/slow-waits.ts";
import { degradationVerdict, isHang, SUSPECT_MS, type Verdict } from "../machine/demotion/verdict.ts";
import type { DemotionEvent } from "../machine/events.ts";
import { type BrokerRecord, clusterConfigOf, isAlive, isAvailable, type State } from "../machine/state.ts";
import { ExpiredSessions } from "./expired-sessions.ts";
import { nextPenaltyMs, type Penalty } from "./penalty.ts";
import { WaitHistory } from "./wait-history.ts";

const TICK_MS = 250;
/** After a longer pause of the controller, the arrival times of reports mean nothing. */
const PAUSE_MS = 1000;
/** A broker that is silent for longer may be dead, and a suspect without a newer slow wait may have recovered. */
const CURRENT_MS = 2500;
/** This much slow time within `SUSPECT_MS` restarts a probation. */
const RELAPSE_MS = 1500;
/** A demotion that is reverted within this time has not helped. */
const TRIAL_MS = 30_000;
/** The cost of a verdict grows with the number of slow waits, so the time between verdicts grows too. */
const VERDICT_INTERVAL_MS_PER_WAIT = 0.1;

export interface DegradationLinks {
  state(): State;
  submit(event: DemotionEvent, done: () => void): void;
  silenceMs(broker: BrokerId): number | null;
  onStatusChange(): void;
}

/** Starts and ends automatic demotions, based on the waits that brokers report (docs/adr/0081). */
export class DegradationMonitor {
  suspects: readonly Suspect[] = [];
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #links: DegradationLinks;
  readonly #history = new WaitHistory();
  readonly #expiredSessions = new ExpiredSessions();
  /** Of the brokers on probation. */
  readonly #healthySinceMs = new Map<BrokerId, number>();
  readonly #pastProbations = new Map<BrokerId, Penalty>();
  /** The suspects that have had the obstacle `Busy`, even if another obstacle has followed. */
  #busySuspects: readonly BrokerId[] = [];
  #backoff: Penalty | undefined;
  #demotedAtMs = Number.NEGATIVE_INFINITY;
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
    const state = this.#links.state();
    // A peer that pauses can report its pause only afterwards.
    const isSoundPeer = (id: BrokerId): boolean => isAvailable(state, id) && !this.#isSilent(id, PAUSE_MS);
    const waits = waitsAgainst(broker, this.#history.waits).filter((wait) => {
      const other = otherEnd(wait, broker);
      return other === broker || isSoundPeer(other);
    });
    return slowTimeMs(waits, this.#clock.monotonic() - SUSPECT_MS) >= RELAPSE_MS;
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

  #onDemotionChanged(previous: BrokerRecord, { id: broker, demotion, storageId }: BrokerRecord): void {
    this.#healthySinceMs.delete(broker);
    if (demotion !== undefined) return this.#logger.warn("broker demoted", { broker, why: evidenceText(demotion) });
    this.#logger.info("demotion ended", { broker });
    if (!this.isSlow(broker)) this.#history.forgetWaits(broker);
    if (isAutomatic(previous.demotion) && storageId === previous.storageId) {
      this.#pastProbations.set(broker, { durationMs: previous.demotion.probationMs, endMs: this.#clock.monotonic() });
    }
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
    const state = this.#links.state();
    for (const { id: broker, demotion } of state.brokers.values()) {
      if (demotion === undefined) continue;
      const isOver =
        isObsolete(state, demotion) || (isAutomatic(demotion) && this.#hasPassedProbation(broker, demotion));
      if (isOver) return this.#submit({ kind: "demotionEnded", broker, cause: "demotion-ended" });
    }
    if (this.#history.waits.length === 0) return this.#publish([]);
    // A silent broker may be the cause of all waits. The failure detector decides about it first.
    if (state.brokers.keys().some((id) => isAvailable(state, id) && this.#isSilent(id))) return;
    if (nowMs < this.#verdictDueAtMs) return;
    this.#verdictDueAtMs = nowMs + this.#history.waits.length * VERDICT_INTERVAL_MS_PER_WAIT;
    this.#actOn(state, this.#verdict(state));
  }

  #hasPassedProbation(broker: BrokerId, { probationMs }: AutomaticDemotion): boolean {
    const nowMs = this.#clock.monotonic();
    const isObserved = isAlive(this.#links.state(), broker) && this.#history.observedFromMs(broker) <= nowMs;
    const isHealthy = isObserved && !this.#isSilent(broker) && !this.isSlow(broker);
    const healthySinceMs = isHealthy ? (this.#healthySinceMs.get(broker) ?? nowMs) : nowMs;
    this.#healthySinceMs.set(broker, healthySinceMs);
    const recentReports = this.#history.reportsOf(broker).filter(({ atMs }) => atMs > nowMs - SUSPECT_MS);
    return nowMs - healthySinceMs >= probationMs && recentReports.length > 1;
  }

  #isSilent(broker: BrokerId, forMs: number = CURRENT_MS): boolean {
    return (this.#links.silenceMs(broker) ?? Number.POSITIVE_INFINITY) > forMs;
  }

  #verdict(state: State): Verdict {
    const nowMs = this.#clock.monotonic();
    const { waits } = this.#history;
    const brokers = [...state.brokers.values()]
      .filter(({ id }) => isAvailable(state, id))
      .map(({ id, node }) => ({ id, node, reports: this.#history.reportsOf(id) }));
    let leaderCounts: ReadonlyMap<BrokerId, number> | undefined;
    const leaderCount = (broker: BrokerId): number => (leaderCounts ??= leaderCountsOf(state)).get(broker) ?? 0;
    const demoted = [...state.brokers.values()].filter(({ demotion }) => isAutomatic(demotion));
    const degradedNodes = new Set(demoted.flatMap(({ node }) => node ?? []));
    return degradationVerdict({ nowMs, brokers, waits, degradedNodes, leaderCount });
  }

  #actOn(state: State, { suspects, doubt }: Verdict): void {
    if (suspects.length === 0) return this.#publish([]);
    const ids = suspects.map(({ broker }) => broker);
    const isBackingOff = this.#backoff !== undefined && this.#clock.monotonic() < this.#backoff.endMs;
    const isHanging = suspects.some(isHang);
    const obstacle = doubt ?? demotionObstacle(state, ids, { isHanging, isBackingOff });
    const stillSlow = suspects.filter(({ broker }) => this.#currentWaitsOf(broker).length > 0);
    if (obstacle === null) {
      const wasBusy = ids.some((broker) => this.#busySuspects.includes(broker));
      // Waits stay in the history for longer than the load that has excused them.
      if (wasBusy && !isHanging) for (const broker of ids) this.#history.forgetWaits(broker);
      else for (const suspect of stillSlow) this.#demote(state, suspect);
      return this.#publish([]);
    }
    const wouldRelieve = ({ id }: BrokerRecord): boolean => {
      const isFarSlower = longestWaitMs(this.#currentWaitsOf(id)) >= OUTLIER_FACTOR * longestWaitMs(suspects);
      return doubt === "Busy" ? !this.isSlow(id) : !isFarSlower;
    };
    const reverted = rivalDemotions(state, ids).filter(wouldRelieve);
    if (stillSlow.length > 0 && reverted.length > 0) this.#revert(state, reverted);
    else this.#publish(suspects.map((suspect) => ({ ...suspect, obstacle })));
  }

  #currentWaitsOf(broker: BrokerId): SlowWait[] {
    return this.#history.waitsOf(broker).filter(({ toMs }) => this.#clock.monotonic() - toMs <= CURRENT_MS);
  }

  #demote(state: State, { broker, ...evidence }: Verdict["suspects"][number]): void {
    const nowMs = this.#clock.monotonic();
    const firstMs = clusterConfigOf(state).brokerDemotionProbationMs;
    const probationMs = nextPenaltyMs(this.#pastProbations.get(broker), { firstMs, nowMs });
    this.#demotedAtMs = nowMs;
    const demotion = { ...evidence, sinceMs: Math.floor(this.#clock.now()), probationMs };
    this.#submit({ kind: "brokerDegraded", broker, demotion });
  }

  /** Other brokers are slow too, so the cluster may need the capacity of the demoted brokers. */
  #revert(state: State, records: readonly BrokerRecord[]): void {
    for (const { id: broker } of records) this.#submit({ kind: "demotionEnded", broker, cause: "demotion-reverted" });
    const nowMs = this.#clock.monotonic();
    if (nowMs - this.#demotedAtMs > TRIAL_MS) return;
    // The wrong end of a link may have been demoted, or a broker that paused once. That is forgiven once.
    const wasGuess = records.every(
      ({ demotion }) => demotion?.reason === "SlowReplication" || demotion?.reason === "SessionExpired",
    );
    const firstMs = clusterConfigOf(state).brokerDemotionProbationMs;
    const durationMs = nextPenaltyMs(this.#backoff, { firstMs, nowMs });
    this.#backoff = { durationMs, endMs: wasGuess && durationMs === firstMs ? nowMs : nowMs + durationMs };
  }

  #submit(event: DemotionEvent): void {
    this.#submittedCount++;
    this.#links.submit(event, () => this.#submittedCount--);
  }

  /** A suspect keeps its first evidence, so that the status does not change with every report. */
  #publish(suspects: readonly Suspect[]): void {
    this.#busySuspects = suspects
      .filter(({ broker, obstacle }) => obstacle === "Busy" || this.#busySuspects.includes(broker))
      .map(({ broker }) => broker);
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

function leaderCountsOf(state: State): Map<BrokerId, number> {
  const counts = new Map<BrokerId, number>();
  for (const rows of state.partitions.values()) for (const { leader } of rows) addCount(counts, leader, 1);
  return counts;
}
