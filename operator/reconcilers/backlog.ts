import type { Clock, Timer } from "#base/clock.ts";

/** `changed` goes before `routine`. */
export type Urgency = "changed" | "routine";

/** Fifty a second for each cluster. */
const KEYS_IN_ROUND = 25;
const ROUND_MS = 500;

interface Round extends Readonly<Record<Urgency, Set<string>>> {
  /** Keys that may still pass in this round. */
  left: number;
  timer: Timer;
}

/**
 * Hands keys on at a steady pace for each cluster; the first few pass at once. One lost broker changes the status of
 * thousands of Topics, and the API server has to take the elections' metadata at that very time.
 */
export class Backlog {
  readonly #clock: Clock;
  readonly #release: (key: string) => void;
  readonly #rounds = new Map<string, Round>();

  constructor(clock: Clock, release: (key: string) => void) {
    this.#clock = clock;
    this.#release = release;
  }

  add(key: string, { cluster, urgency }: { cluster: string; urgency: Urgency }): void {
    const round = this.#rounds.get(cluster) ?? this.#begin(cluster);
    round[urgency].add(key);
    this.#pass(round);
  }

  /** The key is being looked at for another reason. */
  remove(key: string, { cluster }: { cluster: string }): void {
    const round = this.#rounds.get(cluster);
    round?.changed.delete(key);
    round?.routine.delete(key);
  }

  stop(): void {
    for (const { timer } of this.#rounds.values()) timer.cancel();
    this.#rounds.clear();
  }

  #begin(cluster: string): Round {
    const next = (): void => {
      if (round.changed.size + round.routine.size === 0) return void this.#rounds.delete(cluster);
      round.left = KEYS_IN_ROUND;
      round.timer = this.#clock.after(ROUND_MS, next);
      this.#pass(round);
    };
    const timer = this.#clock.after(ROUND_MS, next);
    const round: Round = { changed: new Set(), routine: new Set(), left: KEYS_IN_ROUND, timer };
    this.#rounds.set(cluster, round);
    return round;
  }

  #pass(round: Round): void {
    while (round.left > 0) {
      const [key] = round.changed.size > 0 ? round.changed : round.routine;
      if (key === undefined) return;
      round.changed.delete(key);
      round.routine.delete(key);
      round.left--;
      this.#release(key);
    }
  }
}
