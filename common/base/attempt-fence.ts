import type { LeaderEpoch } from "./ids.ts";

/** Lets a coordinator or the controller recognize a request that its sender has given up (docs/adr/0087). */
export interface AttemptStamp {
  /** Of the coordinator's partition, because a coordinator remembers stamps only within it. −1 for the controller. */
  readonly leaderEpoch: LeaderEpoch;
  /** Names the attempts that supersede each other. */
  readonly series: string;
  /** Rises when another sender continues the series. */
  readonly senderEpoch: number;
  /** Rises within `senderEpoch`. */
  readonly attempt: number;
}

/** Only retries and deletions add a series, so this many cover far longer than a connection can delay a request. */
const SERIES_MAX = 1000;

/** Recognizes the superseded attempts among the requests to one receiver, in one leader epoch. */
export class AttemptFence {
  readonly #leaderEpoch: LeaderEpoch;
  /** By series, the least recently raised first. */
  readonly #highest = new Map<string, AttemptStamp>();

  constructor(leaderEpoch: LeaderEpoch) {
    this.#leaderEpoch = leaderEpoch;
  }

  /** The request must be rejected with a retriable error: its sender may only have older or newer metadata. */
  isStale(stamp: AttemptStamp | null): boolean {
    if (stamp === null) return false;
    if (stamp.leaderEpoch !== this.#leaderEpoch) return true;
    const highest = this.#highest.get(stamp.series);
    if (highest === undefined) return false;
    return (stamp.senderEpoch - highest.senderEpoch || stamp.attempt - highest.attempt) < 0;
  }

  /** Makes the earlier attempts of the series stale. */
  raise(stamp: AttemptStamp | null): void {
    const isFirst = stamp?.senderEpoch === 0 && stamp.attempt === 0;
    if (stamp === null || isFirst || this.isStale(stamp)) return;
    this.#highest.delete(stamp.series);
    this.#highest.set(stamp.series, stamp);
    if (this.#highest.size > SERIES_MAX) this.#highest.delete(this.#highest.keys().next().value!);
  }
}
