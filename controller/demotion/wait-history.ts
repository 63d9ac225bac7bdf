import type { BrokerId } from "#base/ids.ts";
import type { DegradationReason } from "#contract/demotion.ts";
import { type PeerWait, SLOW_WAIT_MS, type WaitReport } from "#contract/wait-report.ts";
import { involves, type SlowWait } from "../machine/demotion/slow-waits.ts";
import { type ReceivedReport, SUSPECT_MS, WINDOW_MS } from "../machine/demotion/verdict.ts";

/** A broker that has just registered opens its logs and streams, so waits for it are no evidence yet. */
const STARTUP_MS = 5000;

interface Reporter {
  readonly observedFromMs: number;
  reports: ReceivedReport[];
}

/** The recent reports of the brokers. Nothing is stored: a new controller collects its own evidence. */
export class WaitHistory {
  readonly #reporters = new Map<BrokerId, Reporter>();
  #waits: SlowWait[] = [];

  get waits(): readonly SlowWait[] {
    return this.#waits;
  }

  reportsOf(broker: BrokerId): readonly ReceivedReport[] {
    return this.#reporters.get(broker)?.reports ?? [];
  }

  /** From when the broker's waits count; ∞ before its first report. */
  observedFromMs(broker: BrokerId): number {
    return this.#reporters.get(broker)?.observedFromMs ?? Number.POSITIVE_INFINITY;
  }

  add(reporter: BrokerId, report: WaitReport, nowMs: number): void {
    if (!this.#reporters.has(reporter))
      this.#reporters.set(reporter, { observedFromMs: nowMs + STARTUP_MS, reports: [] });
    this.#reporters.get(reporter)!.reports.push({ ...report, atMs: nowMs });
    const addIfSlow = (reason: DegradationReason, { broker: awaited, waitMs, isSaturated = false }: PeerWait): void => {
      const fromMs = Math.max(nowMs - waitMs, this.observedFromMs(reporter), this.observedFromMs(awaited));
      if (waitMs >= SLOW_WAIT_MS && fromMs < nowMs)
        this.#waits.push({ reason, reporter, awaited, waitMs, isSaturated, fromMs, toMs: nowMs });
    };
    addIfSlow("SlowDisk", { broker: reporter, waitMs: report.diskWaitMs });
    addIfSlow("Pauses", { broker: reporter, waitMs: report.pausedMs });
    for (const peer of report.peers) addIfSlow("SlowReplication", peer);
  }

  /** A process has returned after its session expired. That alone makes it suspect. */
  addExpiry(broker: BrokerId, { silenceMs, nowMs }: { silenceMs: number; nowMs: number }): void {
    const toMs = Math.ceil(nowMs);
    const span = { waitMs: Math.round(silenceMs), fromMs: toMs - SUSPECT_MS, toMs };
    this.#waits.push({ reason: "SessionExpired", reporter: broker, awaited: broker, isSaturated: false, ...span });
  }

  /** The broker was fenced, or has restarted. */
  forget(broker: BrokerId): void {
    this.#reporters.delete(broker);
    this.forgetWaits(broker);
  }

  forgetWaits(broker: BrokerId): void {
    this.#waits = this.#waits.filter((wait) => !involves(wait, [broker]));
  }

  /** Discards the waits up to now, also those that brokers have yet to report. */
  restart(nowMs: number): void {
    this.#waits = [];
    for (const [broker, { observedFromMs }] of this.#reporters) {
      this.#reporters.set(broker, { observedFromMs: Math.max(observedFromMs, nowMs), reports: [] });
    }
  }

  dropOld(nowMs: number): void {
    this.#waits = this.#waits.filter(({ toMs }) => toMs > nowMs - WINDOW_MS);
    for (const reporter of this.#reporters.values()) {
      reporter.reports = reporter.reports.filter(({ atMs }) => atMs > nowMs - WINDOW_MS);
    }
  }
}
