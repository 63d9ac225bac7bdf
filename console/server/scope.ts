import type { Logger } from "#base/logging.ts";
import { ProblemError } from "../api/problem.ts";
import type { Scope } from "./route.ts";

export class ClosableScope implements Scope {
  readonly #logger: Logger;
  readonly #instances = new Map<unknown, { close(): void }>();
  #isClosed = false;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  instance<T extends { close(): void }>(create: (scope: this) => T): T {
    // A request can outlive its session. An instance that it created now would never be closed.
    if (this.#isClosed) throw new ProblemError({ kind: "no-session", message: "the session has ended; log in again" });
    const instance = (this.#instances.get(create) as T | undefined) ?? create(this);
    this.#instances.set(create, instance);
    return instance;
  }

  /** Closes the newest instance first, because it may use older ones. */
  close(): void {
    for (const instance of [...this.#instances.values()].reverse()) {
      try {
        instance.close();
      } catch (error) {
        this.#logger.error("internal error while closing", { error: Error.isError(error) ? error.stack : error });
      }
    }
    this.#isClosed = true;
    this.#instances.clear();
  }
}
