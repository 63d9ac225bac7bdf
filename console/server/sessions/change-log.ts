import { type ChangeOutcome, unknownOutcome } from "../../api/changes.ts";

export const CHANGES_MAX = 100;

const WITHDRAWN: ChangeOutcome = {
  status: 409,
  problem: { kind: "invalid", message: "nothing was changed: the request arrived too late; retry" },
};
const FORGOTTEN: ChangeOutcome = {
  status: 503,
  problem: unknownOutcome(`the console remembers only the last ${CHANGES_MAX} changes of a session`),
};

/**
 * The latest changes of one session, by id. A browser silently sends a request again if a reused connection closes
 * before the response, and so may a proxy.
 */
export class ChangeLog {
  /** The oldest first. Null: the browser was told that the change had not arrived. */
  readonly #outcomes = new Map<string, Promise<ChangeOutcome> | null>();
  #isComplete = true;

  /** Calls `change` only for the first request with this id. */
  async once(id: string, change: () => Promise<ChangeOutcome>): Promise<ChangeOutcome> {
    if (!this.#outcomes.has(id)) this.#add(id, change());
    return this.#outcomes.get(id) ?? WITHDRAWN;
  }

  /** Null if the change has not run, and never will. */
  async outcomeOf(id: string): Promise<ChangeOutcome | null> {
    if (!this.#outcomes.has(id)) this.#add(id, this.#isComplete ? null : Promise.resolve(FORGOTTEN));
    return this.#outcomes.get(id) ?? null;
  }

  #add(id: string, outcome: Promise<ChangeOutcome> | null): void {
    this.#outcomes.set(id, outcome);
    if (this.#outcomes.size <= CHANGES_MAX) return;
    this.#outcomes.delete(this.#outcomes.keys().next().value!);
    this.#isComplete = false;
  }
}
