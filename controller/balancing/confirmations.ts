/** A failed confirmation counts for this many windows. */
const MEMORY_WINDOWS = 40;
const FAILURES_MAX = 4;

/**
 * Counts the windows that have confirmed a proposal. The balancer plans after every window, so noisy load passes a
 * fixed test sooner or later. It fails the test far more often, so each recent failure requires one more window.
 */
export class Confirmations {
  #window = 0;
  #confirmed = 0;
  /** The windows of the latest failures. */
  #failures: number[] = [];

  /** Records a window that was planned from scratch. */
  onProposed(): void {
    this.#window++;
    this.#confirmed = 0;
  }

  onFailed(): void {
    this.#failures = [...this.#failures, ++this.#window].slice(-FAILURES_MAX);
  }

  /** Returns whether the proposal may run now. */
  onConfirmed(): boolean {
    this.#window++;
    return ++this.#confirmed > this.#failures.filter((window) => this.#window - window <= MEMORY_WINDOWS).length;
  }
}
