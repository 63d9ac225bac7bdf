import type { Clock, Timer } from "#base/clock.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import type { AdminRequest, AdminResponse } from "#contract/admin-calls.ts";
import type { AdminAnswer, AdminCall } from "#contract/control.ts";

/** A call without an answer after this time is reported as timed out. The change may still happen. */
export const ADMIN_TIMEOUT_MS = 15_000;

interface PendingCall {
  readonly done: (response: AdminResponse) => void;
  readonly timer: Timer;
}

/** Administrative requests that wait for the controller's answer. Each gets exactly one response. */
export class AdminCalls {
  readonly #clock: Clock;
  readonly #pending = new Map<number, PendingCall>();
  #nextCall = 1;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Sends one request. Always resolves: without an answer to `failed`. */
  ask(request: AdminRequest, send: (message: AdminCall) => void): Promise<AdminResponse> {
    const call = this.#nextCall++;
    return new Promise((done) => {
      const timer = this.#clock.after(ADMIN_TIMEOUT_MS, () => {
        this.#pending.delete(call);
        const errorMessage = "the request to the controller timed out";
        done({ kind: "failed", errorCode: kafkaErrors.REQUEST_TIMED_OUT, errorMessage });
      });
      this.#pending.set(call, { done, timer });
      send({ type: "admin", call, request });
    });
  }

  onAnswer({ call, response }: AdminAnswer): void {
    const pending = this.#pending.get(call);
    this.#pending.delete(call);
    pending?.timer.cancel();
    pending?.done(response);
  }

  /** Ends every call with the same error. */
  fail(errorCode: number, errorMessage: string): void {
    const calls = [...this.#pending.values()];
    this.#pending.clear();
    for (const { done, timer } of calls) {
      timer.cancel();
      done({ kind: "failed", errorCode, errorMessage });
    }
  }
}
