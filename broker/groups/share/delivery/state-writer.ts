import type { Clock } from "#base/clock.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import { higherOffset, type LeaderEpoch, type Offset } from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import type { SharePartitionState } from "./share-partition-state.ts";
import type { ShareKey, ShareStateStore, StateBatch, StoredShare } from "./share-state-store.ts";

interface Ports {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly store: ShareStateStore;
}

interface Written {
  readonly key: ShareKey;
  readonly state: SharePartitionState;
  readonly epochs: { readonly leaderEpoch: LeaderEpoch } & Pick<StoredShare, "stateEpoch" | "stateVersion">;
  deliveriesMax(): number;
  /** The store takes nothing more from this leader: what it knows of the group is void. */
  onVoid(): void;
  /** Records may be available again, or fewer locks stand. */
  onSettled(): void;
}

/**
 * Stores the changes of one share partition. One write is under way at a time, and the next has everything that came
 * meanwhile: the more members acknowledge, the more goes into each.
 */
export class StateWriter {
  readonly #ports: Ports;
  readonly #of: Written;
  #changes: StateBatch[] = [];
  #waiting: ((errorCode: number) => void)[] = [];
  #isWriting = false;
  #storedStart: Offset;

  /** The start of the state is stored. */
  constructor(ports: Ports, of: Written) {
    this.#ports = ports;
    this.#of = of;
    this.#storedStart = of.state.start;
  }

  /** More has ended than the store knows: ends of transactions, for example, which nobody acknowledges. */
  get isBehind(): boolean {
    return this.#of.state.start > this.#storedStart;
  }

  /** Stores where the group is, unless the next write will say so anyway. */
  writeStart(): void {
    if (this.isBehind) this.#begin();
  }

  /** Calls `done` with 0 once `changes` are stored, else with the store's error: then the state is as it was before. */
  write(changes: readonly StateBatch[], done: (errorCode: number) => void): void {
    if (changes.length === 0) return done(0);
    this.#changes.push(...changes);
    this.#waiting.push(done);
    this.#begin();
  }

  #begin(): void {
    if (this.#isWriting) return;
    this.#isWriting = true;
    this.#ports.clock.soon(() => void this.#writeAll());
  }

  async #writeAll(): Promise<void> {
    do {
      const changes = this.#changes;
      const waiting = this.#waiting;
      this.#changes = [];
      this.#waiting = [];
      const errorCode = await this.#store(changes);
      const { state } = this.#of;
      const nowMs = this.#ports.clock.monotonic();
      state.settle(changes, { isStored: errorCode === 0, nowMs, deliveriesMax: this.#of.deliveriesMax() });
      if (isVoid(errorCode)) this.#of.onVoid();
      for (const done of waiting) done(isFenced(errorCode) ? kafkaErrors.NOT_LEADER_OR_FOLLOWER : errorCode);
      this.#of.onSettled();
    } while (this.#changes.length > 0);
    this.#isWriting = false;
  }

  async #store(changes: readonly StateBatch[]): Promise<number> {
    const { key, state, epochs } = this.#of;
    const change = state.toStore(changes);
    try {
      const errorCode = await this.#ports.store.write(key, { ...epochs, ...change });
      if (errorCode === 0) this.#storedStart = higherOffset(this.#storedStart, change.startOffset);
      return errorCode;
    } catch (error) {
      this.#ports.logger.error("cannot write share group state", { ...key, error: String(error) });
      return kafkaErrors.UNKNOWN_SERVER_ERROR;
    }
  }
}

/** Another leader has taken over, or an administrator has moved the group's start. */
const isFenced = (errorCode: number): boolean =>
  errorCode === kafkaErrors.FENCED_LEADER_EPOCH || errorCode === kafkaErrors.FENCED_STATE_EPOCH;

/** As `isFenced`, or the group was deleted. Should it be there again, it begins anew. */
export const isVoid = (errorCode: number): boolean =>
  isFenced(errorCode) || errorCode === kafkaErrors.GROUP_ID_NOT_FOUND;
