import type { Clock } from "#base/clock.ts";
import { partitionKey } from "#base/ids.ts";
import type { Move } from "../machine/decision.ts";

/**
 * Partitions whose hand-over failed. Each attempt makes the leader hold back its producers, so the next one has to
 * wait.
 */
export class RestingPartitions {
  readonly #clock: Clock;
  readonly #restMs: number;
  readonly #untilMs = new Map<string, number>();

  constructor(clock: Clock, restMs: number) {
    this.#clock = clock;
    this.#restMs = restMs;
  }

  has(partition: Parameters<typeof partitionKey>[0]): boolean {
    return (this.#untilMs.get(partitionKey(partition)) ?? 0) > this.#clock.monotonic();
  }

  /** Has those rest that were not moved. @param isMoved  In the order of `moves`. */
  afterMoves(moves: readonly Move[], isMoved: readonly boolean[]): void {
    this.add(moves.filter((_, index) => isMoved[index] === false));
  }

  add(moves: readonly Move[]): void {
    const nowMs = this.#clock.monotonic();
    for (const [key, untilMs] of this.#untilMs) if (untilMs <= nowMs) this.#untilMs.delete(key);
    for (const move of moves) this.#untilMs.set(partitionKey(move), nowMs + this.#restMs);
  }
}
