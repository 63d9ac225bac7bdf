import type { Clock, Timer } from "#base/clock.ts";
import { type ChangeOutcome, unknownOutcome } from "../../api/changes.ts";

export const CHANGES_MAX = 100;
/** An outcome may contain a generated password. */
export const OUTCOME_RETENTION_MS = 600_000;
/** A problem may quote the request. */
export const OUTCOME_BYTES_MAX = 4096;

const WITHDRAWN: ChangeOutcome = {
  status: 409,
  problem: { kind: "invalid", message: "nothing was changed: the request arrived too late; retry" },
};
const FORGOTTEN: ChangeOutcome = {
  status: 503,
  problem: unknownOutcome("the console no longer remembers this change"),
};

/**
 * The latest changes of one session, by id. A browser silently sends a request again if a reused connection closes
 * before the response, and so may a proxy.
 */
export class ChangeLog {
  /** The oldest first. Null: the browser was told that the change had not arrived. */
  readonly #outcomes = new Map<string, Promise<ChangeOutcome> | null>();
  readonly #expiries = new Map<string, Timer>();
  readonly #clock: Clock;
  #isComplete = true;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Calls `change` only for the first request with this id. */
  async once(id: string, change: () => Promise<ChangeOutcome>): Promise<ChangeOutcome> {
    if (this.#outcomes.has(id)) return this.#outcomes.get(id) ?? WITHDRAWN;
    const running = change();
    this.#add(id, running);
    const outcome = await running;
    if (this.#outcomes.get(id) === running) this.#limitRetention(id, Buffer.byteLength(JSON.stringify(outcome)));
    return outcome;
  }

  /** Null if the change has not run, and never will. */
  async outcomeOf(id: string): Promise<ChangeOutcome | null> {
    if (!this.#outcomes.has(id)) this.#add(id, this.#isComplete ? null : Promise.resolve(FORGOTTEN));
    return this.#outcomes.get(id) ?? null;
  }

  close(): void {
    for (const id of this.#outcomes.keys()) this.#remove(id);
  }

  /** The id stays, so that the change cannot run again. */
  #limitRetention(id: string, sizeBytes: number): void {
    const forget = (): void => void this.#outcomes.set(id, Promise.resolve(FORGOTTEN));
    if (sizeBytes > OUTCOME_BYTES_MAX) forget();
    else this.#expiries.set(id, this.#clock.after(OUTCOME_RETENTION_MS, forget));
  }

  #add(id: string, outcome: Promise<ChangeOutcome> | null): void {
    this.#outcomes.set(id, outcome);
    if (this.#outcomes.size > CHANGES_MAX) this.#remove(this.#outcomes.keys().next().value!);
  }

  #remove(id: string): void {
    this.#outcomes.delete(id);
    this.#expiries.get(id)?.cancel();
    this.#expiries.delete(id);
    this.#isComplete = false;
  }
}
