import type { Clock } from "#base/clock.ts";
import { Semaphore } from "#base/semaphore.ts";

type Step = (slot: number) => Promise<void>;

/**
 * Limits how many steps of one kind run at a time. Priorities order only the steps that arrive in the same event loop
 * iteration, so no task starves.
 */
export class Pool {
  readonly #clock: Clock;
  readonly #turns: Semaphore;
  readonly #freeSlots: number[];
  readonly #arrived: { readonly priority: number; readonly step: Step }[] = [];

  constructor(clock: Clock, size: number) {
    this.#clock = clock;
    this.#turns = new Semaphore(size);
    this.#freeSlots = Array.from({ length: size }, (_, slot) => slot);
  }

  enqueue(priority: number, step: Step): void {
    if (this.#arrived.push({ priority, step }) === 1) this.#clock.soon(() => this.#admit());
  }

  #admit(): void {
    for (const { step } of this.#arrived.splice(0).sort((one, other) => other.priority - one.priority)) {
      void this.#turns.pass(() => {
        const slot = this.#freeSlots.shift()!;
        return step(slot).finally(() => this.#freeSlots.push(slot));
      });
    }
  }
}
