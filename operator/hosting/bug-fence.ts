import { AsyncLocalStorage } from "node:async_hooks";
import type { Clock } from "#base/clock.ts";
import type { ByteStream } from "#ports/network.ts";

const inside = new AsyncLocalStorage<BugFence | null>();

/**
 * Keeps a bug in one controller from ending the thread that it shares with others. Its code is entered by calls, timers
 * and streams, and all of these pass the fence. Controllers share no state, so only this one cannot be trusted then.
 */
export class BugFence {
  readonly #onBug: (error: unknown) => void;

  constructor(onBug: (error: unknown) => void) {
    this.#onBug = (error) => BugFence.outside(() => onBug(error));
  }

  /** For the handler of unhandled rejections. False: the promise was no controller's. */
  static claims(error: unknown): boolean {
    const fence = inside.getStore() ?? null;
    if (fence !== null) fence.#onBug(error);
    return fence !== null;
  }

  /** Calls code that is not the controller's own, so that its bugs are not taken for the controller's. */
  static outside(work: () => void): void {
    inside.run(null, work);
  }

  /** Null when `work` has thrown. */
  run<Result>(work: () => Result): Result | null {
    try {
      return inside.run(this, work);
    } catch (error) {
      this.#onBug(error);
      return null;
    }
  }

  /** Null when `work` has thrown or rejected. */
  async await<Result>(work: () => Promise<Result>): Promise<Result | null> {
    try {
      return await inside.run(this, work);
    } catch (error) {
      this.#onBug(error);
      return null;
    }
  }

  clock(clock: Clock): Clock {
    return {
      now: () => clock.now(),
      monotonic: () => clock.monotonic(),
      after: (delayMs, fn) => clock.after(delayMs, () => this.run(fn)),
      // The clock runs the functions of all callers in one callback, which must not belong to this controller.
      soon: (fn) => BugFence.outside(() => clock.soon(() => this.run(fn))),
    };
  }

  /** To be called once the controller has set its handlers. */
  enclose(stream: ByteStream): void {
    const { onData, onDrain, onClose } = stream;
    stream.onData = (chunk) => this.run(() => onData(chunk));
    stream.onDrain = () => this.run(onDrain);
    stream.onClose = () => this.run(onClose);
  }
}
