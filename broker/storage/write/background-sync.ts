import { type Clock, every, type Timer } from "#base/clock.ts";
import { type Backlog, pacedRound } from "./sync-pacing.ts";

const ROUND_MS = 1000;
/** The fsync budget of one round. It keeps up to 15,000 busy logs within 30 s, if the disk is fast enough. */
export const SYNCS_PER_ROUND_MAX = 500;
/** More would delay the fsyncs that clients wait for. */
const SYNCS_AT_ONCE = 2;
/** A log is due at this fraction of the maximum age, because many logs may be due together. */
const DUE_FRACTION = 0.8;

export interface UnsyncedLog {
  /** The bytes that an fsync would write now. */
  readonly unsyncedBytes: number;
  /** Syncs the written records. Never rejects: a failure is reported to the log's listener. */
  syncWritten(): Promise<void>;
}

interface WaitingLog extends Backlog {
  readonly log: UnsyncedLog;
  readonly sinceMs: number;
}

/**
 * Bounds the age of a broker's unsynced records: it syncs their logs oldest first, at an even pace and within a budget
 * (ADR 51).
 */
export class BackgroundSync {
  /** The monotonic time of each log's oldest write that no fsync covers yet. Oldest first. */
  readonly #waiting = new Map<UnsyncedLog, number>();
  /** The monotonic time of the oldest write that each running fsync covers. */
  readonly #syncing = new Map<UnsyncedLog, number>();
  #timer: Timer | null = null;
  /** The logs that this round has yet to sync. The next one is last. */
  #round: WaitingLog[] = [];
  #budget = 0;
  #workers = 0;

  /** `ageMsMax` is the current `log.unsynced.max.age.ms`; −1 disables the background sync. */
  start(clock: Clock, ageMsMax: () => number): void {
    this.#timer = every(clock, ROUND_MS, () => {
      if (this.#waiting.size === 0) return;
      const limitMs = ageMsMax();
      this.#round = limitMs < 0 ? [] : pacedRound(this.#backlogs(clock.monotonic(), limitMs)).reverse();
      this.#budget = SYNCS_PER_ROUND_MAX;
      for (let count = this.#workers; count < SYNCS_AT_ONCE; count++) void this.#work();
    });
  }

  stop(): void {
    this.#timer?.cancel();
    this.#budget = 0;
  }

  /** 0 if every written record is synced. */
  oldestAgeMs(nowMs: number): number {
    let oldestMs = this.#waiting.values().next().value ?? nowMs;
    for (const sinceMs of this.#syncing.values()) oldestMs = Math.min(oldestMs, sinceMs);
    return nowMs - oldestMs;
  }

  onWritten(log: UnsyncedLog, clock: Clock): void {
    if (!this.#waiting.has(log)) this.#waiting.set(log, clock.monotonic());
  }

  /** An fsync of all written records of the log begins, for whatever reason. */
  onSyncStart(log: UnsyncedLog): void {
    const sinceMs = this.#waiting.get(log);
    this.#waiting.delete(log);
    if (sinceMs !== undefined) this.#syncing.set(log, sinceMs);
  }

  onSyncEnd(log: UnsyncedLog): void {
    this.#syncing.delete(log);
  }

  /** The log is completely synced, is closed or has failed. */
  remove(log: UnsyncedLog): void {
    this.#waiting.delete(log);
    this.#syncing.delete(log);
  }

  #backlogs(nowMs: number, limitMs: number): WaitingLog[] {
    const dueAgeMs = Math.min(limitMs * DUE_FRACTION, limitMs - ROUND_MS);
    return Array.from(this.#waiting, ([log, sinceMs]) => ({
      log,
      sinceMs,
      sizeBytes: log.unsyncedBytes,
      ageRounds: (nowMs - sinceMs) / ROUND_MS,
      roundsLeft: Math.max(0, Math.ceil((sinceMs + dueAgeMs - nowMs) / ROUND_MS)),
    }));
  }

  async #work(): Promise<void> {
    this.#workers++;
    // A log that is being truncated does not sync. It keeps its place for the next round.
    while (this.#budget > 0 && this.#round.length > 0) {
      const { log, sinceMs } = this.#round.pop()!;
      if (this.#waiting.get(log) !== sinceMs || this.#syncing.has(log)) continue;
      this.#budget--;
      await log.syncWritten();
    }
    this.#workers--;
  }
}
