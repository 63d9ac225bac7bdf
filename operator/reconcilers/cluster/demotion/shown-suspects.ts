import type { Suspect } from "#contract/demotion.ts";

const CHANGE_INTERVAL_MS = 30_000;

const keyOf = (suspects: readonly Suspect[]): string =>
  suspects
    .map(({ broker, reason, obstacle }) => `${broker} ${reason} ${obstacle}`)
    .sort()
    .join();

/**
 * The suspects in a Cluster's status. Their waits change with every heartbeat, and under overload so do the suspects.
 * To limit status writes and Events, the first evidence is kept, and the list changes at most once in an interval.
 */
export class ShownSuspects {
  #shown: readonly Suspect[] = [];
  #changedAtMs = Number.NEGATIVE_INFINITY;

  update(current: readonly Suspect[], nowMs: number): readonly Suspect[] {
    if (nowMs - this.#changedAtMs >= CHANGE_INTERVAL_MS && keyOf(current) !== keyOf(this.#shown)) {
      this.#shown = current;
      this.#changedAtMs = nowMs;
    }
    return this.#shown;
  }
}
