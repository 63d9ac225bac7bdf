import { isTidemarkError } from "#base/errors.ts";
import { type Fact, Unknown } from "./check.ts";

/** For all facts together, because they are read concurrently. */
export const READ_TIMEOUT_MS = 20_000;

/** The result of `reading`, or why there is none by the deadline. A late reading is abandoned, not stopped. */
export function readFact<T>(what: string, reading: Promise<T>, deadline: AbortSignal): Promise<Fact<T>> {
  return new Promise((resolve, reject) => {
    const abandon = (): void => resolve(new Unknown(`cannot read ${what}: no response in time`));
    if (deadline.aborted) abandon();
    deadline.addEventListener("abort", abandon, { once: true });
    reading.then(resolve, (error: unknown) => {
      if (error instanceof Unknown || isTidemarkError(error)) {
        resolve(new Unknown(`cannot read ${what}: ${error.message}`));
      } else reject(error);
    });
  });
}
