import { backoffMs } from "#base/backoff.ts";
import type { Clock, Timer } from "#base/clock.ts";
import type { Logger } from "#base/logging.ts";
import { addCount } from "#base/maps.ts";
import type { Random } from "#base/random.ts";
import type { ReconcileMeter } from "./ports.ts";

/** The result of a reconcile. If `requeueAfterMs` is null, only a change triggers the next reconcile. */
export interface Reconciled {
  readonly requeueAfterMs: number | null;
  /** The reconcile failed, and is retried with exponential backoff. */
  readonly hasFailed: boolean;
}

/** Nothing remains to do until a watch triggers another reconcile. */
export const NOTHING_LEFT: Reconciled = { requeueAfterMs: null, hasFailed: false };
export const RETRY: Reconciled = { requeueAfterMs: null, hasFailed: true };

export interface WorkQueueOptions {
  /** The queue's name in metrics, such as cluster or topic. */
  readonly name: string;
  readonly concurrency: number;
  /** Groups of keys are served round-robin, each with a concurrency limit. By default each key is its own group. */
  readonly groups?: { readonly of: (key: string) => string; readonly concurrency: number };
  /** Minimum time between the end of one reconcile of a key and the start of the next. */
  readonly restMs: number;
  readonly reconcile: (key: string) => Promise<Reconciled>;
}

export interface WorkQueuePorts {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly meter: ReconcileMeter;
}

export type Queue = Pick<WorkQueue, "depth" | "stop">;

/**
 * A reconcile that takes longer is considered blocked, for example by a stalled store. It stops counting toward the
 * concurrency limit, so that it does not delay other groups.
 */
const SLOW_MS = 500;
const BACKOFF = { minMs: 250, maxMs: 60_000 };

/**
 * A queue of keys to reconcile. A key is queued at most once, and never reconciled concurrently. A failed reconcile
 * is retried with exponential backoff and jitter, up to a minute.
 */
export class WorkQueue {
  readonly #ports: WorkQueuePorts;
  readonly #options: WorkQueueOptions;
  readonly #waiting = new Set<string>();
  /** The queued keys by group, in round-robin order. No group is empty. */
  readonly #turns = new Map<string, Set<string>>();
  readonly #running = new Set<string>();
  readonly #runningByGroup = new Map<string, number>();
  /** The running keys that count toward the concurrency limit. */
  readonly #quick = new Set<string>();
  /** Keys that were added again while they were being reconciled. */
  readonly #again = new Set<string>();
  /** Delayed keys, each with the time at which it is due. */
  readonly #later = new Map<string, { timer: Timer; atMs: number }>();
  readonly #failures = new Map<string, number>();
  /** When each key may next be reconciled, earliest first. */
  readonly #restUntilMs = new Map<string, number>();
  #isPumpDue = false;
  #isStopped = false;
  #onIdle: (() => void)[] = [];

  constructor(ports: WorkQueuePorts, options: WorkQueueOptions) {
    this.#ports = ports;
    this.#options = options;
  }

  /** Number of keys waiting to be reconciled. */
  get depth(): number {
    return this.#waiting.size;
  }

  add(key: string): void {
    if (this.#isStopped) return;
    if (this.#running.has(key)) {
      this.#again.add(key);
      return;
    }
    const restMs = (this.#restUntilMs.get(key) ?? 0) - this.#ports.clock.monotonic();
    if (restMs > 0) return this.addAfter(key, restMs);
    this.#later.get(key)?.timer.cancel();
    this.#later.delete(key);
    if (this.#waiting.has(key)) return;
    this.#waiting.add(key);
    const group = this.#options.groups?.of(key) ?? key;
    this.#turns.set(group, (this.#turns.get(group) ?? new Set<string>()).add(key));
    this.#pumpSoon();
  }

  /** If the key is already scheduled, the earlier time applies. */
  addAfter(key: string, delayMs: number): void {
    if (this.#isStopped) return;
    const { clock } = this.#ports;
    const atMs = clock.monotonic() + delayMs;
    const known = this.#later.get(key);
    if (known !== undefined && known.atMs <= atMs) return;
    known?.timer.cancel();
    const timer = clock.after(delayMs, () => {
      this.#later.delete(key);
      this.add(key);
    });
    this.#later.set(key, { timer, atMs });
  }

  /** Starts no more reconciles, and resolves when the running reconciles have finished. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    for (const { timer } of this.#later.values()) timer.cancel();
    this.#later.clear();
    this.#waiting.clear();
    this.#turns.clear();
    if (this.#running.size > 0) await new Promise<void>((resolve) => this.#onIdle.push(resolve));
  }

  /** Yields to the event loop: reconciles without I/O would otherwise starve sockets, timers and the Lease. */
  #pumpSoon(): void {
    if (this.#isPumpDue) return;
    this.#isPumpDue = true;
    this.#ports.clock.soon(() => {
      this.#isPumpDue = false;
      this.#pump();
    });
  }

  #pump(): void {
    const { concurrency, groups } = this.#options;
    // A group that was served moves to the end of the map, where this loop visits it again.
    for (const [group, keys] of this.#turns) {
      if (this.#quick.size >= concurrency) return;
      const [key] = keys;
      if (key === undefined || this.#runningByGroup.get(group) === (groups?.concurrency ?? 1)) continue;
      keys.delete(key);
      this.#waiting.delete(key);
      this.#turns.delete(group);
      if (keys.size > 0) this.#turns.set(group, keys);
      void this.#run({ key, group });
    }
  }

  async #run({ key, group }: { key: string; group: string }): Promise<void> {
    const giveWay = (): void => {
      this.#quick.delete(key);
      this.#pumpSoon();
    };
    this.#running.add(key);
    this.#quick.add(key);
    addCount(this.#runningByGroup, group, 1);
    const slow = this.#ports.clock.after(SLOW_MS, giveWay);
    const outcome = await this.#look(key);
    slow.cancel();
    this.#running.delete(key);
    addCount(this.#runningByGroup, group, -1);
    this.#rest(key);
    this.#settle(key, outcome);
    if (this.#again.delete(key)) this.add(key);
    giveWay();
    if (this.#running.size > 0) return;
    for (const resolve of this.#onIdle.splice(0)) resolve();
  }

  #rest(key: string): void {
    const nowMs = this.#ports.clock.monotonic();
    for (const [rested, untilMs] of this.#restUntilMs) {
      if (untilMs > nowMs) break;
      this.#restUntilMs.delete(rested);
    }
    this.#restUntilMs.set(key, nowMs + this.#options.restMs);
  }

  async #look(key: string): Promise<Reconciled> {
    const { clock, logger } = this.#ports;
    const startedMs = clock.monotonic();
    let outcome: Reconciled;
    try {
      outcome = await this.#options.reconcile(key);
    } catch (error) {
      logger.error("reconcile failed", { controller: this.#options.name, key, error });
      outcome = { requeueAfterMs: null, hasFailed: true };
    }
    const result = outcome.hasFailed ? "error" : outcome.requeueAfterMs === null ? "success" : "requeue_after";
    this.#ports.meter.reconciled(this.#options.name, { result, tookMs: clock.monotonic() - startedMs });
    return outcome;
  }

  #settle(key: string, { requeueAfterMs, hasFailed }: Reconciled): void {
    if (hasFailed) {
      const failures = (this.#failures.get(key) ?? 0) + 1;
      this.#failures.set(key, failures);
      return this.addAfter(key, backoffMs(failures, BACKOFF) * (0.5 + this.#ports.random.next() / 2));
    }
    this.#failures.delete(key);
    if (requeueAfterMs !== null) this.addAfter(key, requeueAfterMs);
  }
}
