import { type Clock, sleep, within } from "#base/clock.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import type { AdminRequest, AdminResponse } from "#contract/admin-calls.ts";
import type { Deadlines } from "../replication/deadlines.ts";

/** The controller, for what only it may decide. Always answers; what it cannot decide comes back as `failed`. */
export interface ControllerCalls {
  admin(request: AdminRequest): Promise<AdminResponse>;
}

/** What the functions below use of a broker's context. */
export interface ControllerAccess {
  readonly clock: Clock;
  readonly deadlines: Deadlines;
  readonly controller: ControllerCalls;
}

/** How long a broker waits for its metadata to show a change, so that the client that asked for it finds it here. */
const ADOPTION_MS_MAX = 1000;
const ADOPTION_POLL_MS = 5;

type Failed = Extract<AdminResponse, { kind: "failed" }>;

/**
 * Has the controller decide, for at most `timeoutMs`. After that the answer is REQUEST_TIMED_OUT, though the controller
 * may still make the change.
 */
export async function askController<const R extends AdminRequest>(
  access: ControllerAccess,
  request: R,
  timeoutMs: number,
): Promise<Extract<AdminResponse, { kind: R["kind"] }> | Failed> {
  const response = await within(access.deadlines, Math.max(0, timeoutMs), access.controller.admin(request));
  if (response === null) {
    const errorMessage = "the request to the controller timed out; the change may still be applied";
    return { kind: "failed", errorCode: kafkaErrors.REQUEST_TIMED_OUT, errorMessage };
  }
  if (response.kind === "failed" || response.kind === request.kind) {
    return response as Extract<AdminResponse, { kind: R["kind"] }> | Failed;
  }
  return {
    kind: "failed",
    errorCode: kafkaErrors.UNKNOWN_SERVER_ERROR,
    errorMessage: "the controller sent an unexpected response",
  };
}

/** Waits until this broker's metadata shows what the controller has decided, but at most a second. */
export async function adopted({ clock }: ControllerAccess, isThere: () => boolean): Promise<void> {
  const untilMs = clock.monotonic() + ADOPTION_MS_MAX;
  while (!isThere() && clock.monotonic() < untilMs) await sleep(clock, ADOPTION_POLL_MS);
}
