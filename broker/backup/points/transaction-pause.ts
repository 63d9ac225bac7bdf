import type { Clock, Timer } from "#base/clock.ts";
import type { Offset } from "#base/ids.ts";
import type { Leadership } from "../../replication/leader/leadership.ts";
import type { Replica } from "../../replication/replica.ts";

/** A slow network or overloaded brokers get pauses up to this long rather than no restore point. */
export const PAUSE_MS_MAX = 800;

interface Paused {
  readonly replica: Replica;
  readonly leadership: Leadership | null;
  readonly logEnd: Offset;
}

/**
 * Pauses appends to the partitions of `__transaction_state` that a broker leads. Earlier appends may still commit. The
 * pause ends by itself, so that a failed backup coordinator cannot stop transactions.
 */
export class TransactionPause {
  readonly #paused: readonly Paused[];
  #timer: Timer | null;

  constructor(clock: Clock, replicas: readonly Replica[], pauseMs: number) {
    this.#paused = replicas.map((replica) => ({ replica, leadership: replica.leadership, logEnd: replica.log.logEnd }));
    for (const replica of replicas) replica.writes.pauseAppends();
    this.#timer = replicas.length === 0 ? null : clock.after(Math.min(pauseMs, PAUSE_MS_MAX), () => this.end());
  }

  /** The replicas that have led without interruption since the pause began. */
  get replicas(): Replica[] {
    return this.#paused.filter(isStillLeading).map(({ replica }) => replica);
  }

  /** Every committed record was appended before the pause began. That may still be true after it has ended. */
  get isIntact(): boolean {
    return this.#paused.filter(isStillLeading).every(({ replica, logEnd }) => replica.highWatermark <= logEnd);
  }

  end(): void {
    if (this.#timer === null) return;
    this.#timer.cancel();
    this.#timer = null;
    for (const { replica } of this.#paused) replica.writes.resumeAppends();
  }
}

const isStillLeading = ({ replica, leadership }: Paused): boolean => replica.leadership === leadership;
