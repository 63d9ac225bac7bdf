import { assert } from "#base/assert.ts";
import type { LeaderEpoch } from "#base/ids.ts";
import type { RecordKeeper } from "../follower/record-keeper.ts";
import type { Permits } from "../replica-state.ts";
import { LogPreparation, type PreparedReplica } from "./log-preparation.ts";

/** Ends the work of a leader that has been replaced. It is not a failure. */
export class TermEndedError extends Error {
  override readonly name = "TermEndedError";
}

export const isTermEnded = (error: unknown): boolean => Error.isError(error) && error.name === "TermEndedError";

export interface ElectedReplica extends PreparedReplica {
  readonly permits: Permits;
  readonly isReadyAsLeader: boolean;
  maintain(work: () => Promise<unknown>): Promise<void>;
}

/**
 * The time during which this broker is the elected leader of a partition, within one leader epoch. It includes the
 * store check, the load and a resignation, so its holder asks `may` before each step and again after each `await`.
 */
export class Term {
  readonly epoch: LeaderEpoch;
  readonly #replica: ElectedReplica;
  readonly #host: { readonly keeper: RecordKeeper };
  #isCurrent = true;

  constructor(replica: ElectedReplica, host: { readonly keeper: RecordKeeper }) {
    this.epoch = replica.leaderEpoch;
    this.#replica = replica;
    this.#host = host;
  }

  get isCurrent(): boolean {
    return this.#isCurrent;
  }

  /** Whether the term continues, and the replica's state permits `operation`. */
  may(operation: "write" | "read" | "prepare" | "tier" | "backUp"): boolean {
    return this.#isCurrent && this.#replica.permits[operation];
  }

  /** The term continues, the replica serves, and every record of earlier terms is committed. */
  get isReady(): boolean {
    return this.#isCurrent && this.#replica.isReadyAsLeader;
  }

  /**
   * Runs `work` after the work in progress on the log; no role starts until it has finished. Resolves to undefined if
   * the term may not prepare the log by then, or if `work` fails, which takes the replica offline.
   */
  async prepare<Result>(work: (preparation: LogPreparation) => Promise<Result>): Promise<Result | undefined> {
    const isWanted = (): boolean => this.may("prepare");
    let result: Result | undefined;
    await this.#replica.maintain(async () => {
      if (isWanted()) result = await work(new LogPreparation(this.#replica, this.#host.keeper, isWanted));
    });
    return result;
  }

  /** Only the replica's life cycle calls this. */
  end(): void {
    assert(this.#isCurrent, "a term ends once");
    this.#isCurrent = false;
  }
}
