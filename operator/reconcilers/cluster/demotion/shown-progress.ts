import type { DemotionProgress } from "#contract/demotion.ts";

const CHANGE_INTERVAL_MS = 30_000;

/** The progress of demotions in a Cluster's status. It changes with every heartbeat, so it is sampled. */
export class ShownProgress {
  #shown: readonly DemotionProgress[] = [];
  #sampledAtMs = Number.NEGATIVE_INFINITY;

  update(current: readonly DemotionProgress[], nowMs: number): readonly DemotionProgress[] {
    const brokersOf = (list: readonly DemotionProgress[]): string => list.map(({ broker }) => broker).join();
    if (nowMs - this.#sampledAtMs >= CHANGE_INTERVAL_MS || brokersOf(current) !== brokersOf(this.#shown)) {
      this.#shown = current;
      this.#sampledAtMs = nowMs;
    }
    return this.#shown;
  }
}
