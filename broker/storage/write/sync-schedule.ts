import type { Clock, Timer } from "#base/clock.ts";

/** Longer than any timer can run: such a time means never. */
const TIMER_MS_MAX = 2 ** 31 - 1;

interface SyncLimits {
  readonly flushMessages: number;
  readonly flushMs: number;
}

const isTimed = ({ flushMs }: SyncLimits): boolean => flushMs >= 0 && flushMs <= TIMER_MS_MAX;

/** False if syncing is off: then neither a number of records nor a time ever makes a sync due. */
export const isSyncLimited = (limits: SyncLimits): boolean =>
  limits.flushMessages < Number.MAX_SAFE_INTEGER || isTimed(limits);

/** Decides when what was written is synced: flush.messages and flush.ms. */
export class SyncSchedule {
  readonly #clock: Clock;
  readonly #sync: () => void;
  #timer: Timer | null = null;

  constructor(clock: Clock, sync: () => void) {
    this.#clock = clock;
    this.#sync = sync;
  }

  /** `unsynced` records are written and not synced. */
  look(unsynced: number, limits: SyncLimits): void {
    if (unsynced === 0) return;
    if (unsynced >= limits.flushMessages) return this.#sync();
    if (!isTimed(limits) || this.#timer !== null) return;
    this.#timer = this.#clock.after(limits.flushMs, () => {
      this.#timer = null;
      this.#sync();
    });
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }
}
