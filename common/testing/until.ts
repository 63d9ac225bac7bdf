/* Waits for real processes. Code on a simulated clock advances that clock instead. */

type NotYet = false | null | undefined;
/** Any other result ends the wait, even 0 or an empty string. */
export type Probe<T> = () => T | NotYet | Promise<T | NotYet>;

export interface WaitOptions {
  /** Default: two minutes, which is the limit for elections and recovery in the conformance and chaos tests. */
  readonly limitMs?: number;
  /** The pause between two probes. Default: 100. */
  readonly stepMs?: number;
  /** Whether to continue after the probe has thrown. By default, its error ends the wait. */
  readonly retriesErrors?: boolean;
  /** Fails the wait as soon as it returns true. */
  readonly hasExited?: () => boolean;
}

/** Its cause is the last error of the probe, if there was one. */
export class WaitError extends Error {}

async function poll<T>(what: string, probe: Probe<T>, options: WaitOptions = {}): Promise<T> {
  const { limitMs = 120_000, stepMs = 100, retriesErrors = false, hasExited } = options;
  const deadlineMs = performance.now() + limitMs;
  let cause: unknown;
  const failure = (reason: string): WaitError =>
    new WaitError(`${what}: ${reason}${Error.isError(cause) ? `; last error: ${cause.message}` : ""}`, { cause });
  for (;;) {
    if (hasExited?.() === true) throw failure("a process exited");
    try {
      const result = await probe();
      if (result !== false && result !== null && result !== undefined) return result;
    } catch (error) {
      if (!retriesErrors) throw error;
      cause = error;
    }
    if (performance.now() >= deadlineMs) throw failure(`timed out after ${limitMs / 1000} s`);
    await new Promise((resolve) => setTimeout(resolve, stepMs));
  }
}

/** Polls until `condition` holds. It has no limit, because Jest's timeout ends a test that hangs. */
export function until(condition: () => boolean | Promise<boolean>): Promise<void>;
/** Polls until `probe` has a result, and returns it. @throws WaitError that starts with `what`. */
export function until<T>(what: string, probe: Probe<T>, options?: WaitOptions): Promise<T>;
export async function until<T>(
  first: string | Probe<boolean>,
  probe?: Probe<T>,
  options?: WaitOptions,
): Promise<unknown> {
  if (typeof first === "string") return await poll(first, probe!, options);
  await poll("a condition", first, { limitMs: Infinity, stepMs: 20 });
  return undefined;
}

/** {@link until} with the defaults of a suite. */
export const untilWith =
  (defaults: WaitOptions) =>
  <T>(what: string, probe: Probe<T>, options?: WaitOptions): Promise<T> =>
    poll(what, probe, { ...defaults, ...options });
