const RETRY_MS = 50;

export const pause = (delayMs: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, delayMs));

/** Retries while leaders move and brokers restart, until `limitMs` has passed without a success. */
export class RetryBudget {
  readonly #limitMs: number;
  #failingSinceMs: number | null = null;

  constructor(limitMs: number) {
    this.#limitMs = limitMs;
  }

  /** Resets the budget after a success. */
  renew(): void {
    this.#failingSinceMs = null;
  }

  /** @param judge  Throws errors that are not retriable; `isOver` is true once the budget is exhausted. */
  async with<T>(attempt: () => Promise<T>, judge: (error: unknown, isOver: boolean) => void): Promise<T> {
    for (;;) {
      try {
        const result = await attempt();
        this.renew();
        return result;
      } catch (error) {
        this.#failingSinceMs ??= performance.now();
        judge(error, performance.now() - this.#failingSinceMs > this.#limitMs);
        await pause(RETRY_MS);
      }
    }
  }
}
