import type { Clock } from "#base/clock.ts";
import type { StoredRecord } from "../coordination/coordinator-log.ts";
import type { GroupStore } from "./group-store.ts";

/** A group whose records define its state. Mutations accumulate in `changes`, which are logged or rolled back. */
export interface ChangingGroup<Change> {
  readonly changes: readonly Change[];
  /** The changes are in the log. */
  keep(): void;
  /** The changes are not in the log and will not be. */
  undo(): void;
}

export interface ChangePorts<Change> {
  readonly clock: Clock;
  readonly store: GroupStore;
  recordOf(change: Change, nowMs: number): StoredRecord;
  /** A change succeeded or failed, so the group's deadline may have changed. */
  settle(): void;
  /** A change is in the log. */
  onAppended?(): void;
  /**
   * Records with a snapshot of the group after the changes, to write instead of one record per change; or null.
   * @param nowMs  by the wall clock.
   */
  instead?(nowMs: number): readonly StoredRecord[] | null;
  /** Calls `done` with 0 once this broker is confirmed as the coordinator, otherwise with an error for the client. */
  whenNewest?(done: (errorCode: number) => void): void;
}

/** Records that are written together with a change, ahead of it. */
export interface WrittenBefore {
  readonly records: readonly StoredRecord[];
  onAppended(): void;
  onRefused(): void;
}

/** The delay before retrying a timed change that the log rejected. */
const RETRY_MS = 1000;
const NOTHING: WrittenBefore = { records: [], onAppended: () => {}, onRefused: () => {} };

/** For a change that no client retries: `onRefused` is called if the log rejects it. */
export const ifRefused = (onRefused: () => void): WrittenBefore => ({ ...NOTHING, onRefused });

/**
 * Writes the changes of a group. The group's state always matches the log, including uncommitted records: a change is
 * appended immediately, before anything else can change the group. So requests need not wait for each other. Only their
 * responses wait, until the records are committed.
 */
export class LoggedChanges<Change> {
  /** No timed change is retried before this time, in monotonic milliseconds. */
  retryAtMs = Number.NEGATIVE_INFINITY;
  readonly #id: string;
  readonly #group: ChangingGroup<Change>;
  readonly #ports: ChangePorts<Change>;

  constructor(id: string, group: ChangingGroup<Change>, ports: ChangePorts<Change>) {
    this.#id = id;
    this.#group = group;
    this.#ports = ports;
  }

  /**
   * Calls `act` to change the group. `done` gets 0 and the result of `act` when everything is committed, otherwise an
   * error code for the client. Call it only inside `GroupStore.inTurn`, which runs its callback when all earlier writes
   * are in the log and the log accepts appends.
   */
  change<T>(act: () => T, done: (errorCode: number, result: T) => void, before: WrittenBefore = NOTHING): void {
    const result = act();
    if (this.#group.changes.length === 0 && before.records.length === 0) {
      return this.#whenTold((errorCode) => done(errorCode, result));
    }
    const { store, clock, onAppended, settle } = this.#ports;
    let isInLog = false;
    store.write(
      this.#id,
      { records: this.#records(before.records) },
      {
        onAppended: () => {
          isInLog = true;
          this.#group.keep();
          this.retryAtMs = Number.NEGATIVE_INFINITY;
          before.onAppended();
          onAppended?.();
          settle();
        },
        done: (errorCode) => {
          if (!isInLog) {
            this.#group.undo();
            this.retryAtMs = clock.monotonic() + RETRY_MS;
            before.onRefused();
          }
          settle();
          done(errorCode, result);
        },
      },
    );
  }

  /** Even a response without a change may reflect state that is not committed yet. */
  #whenTold(done: (errorCode: number) => void): void {
    const { store, whenNewest } = this.#ports;
    if (store.records(this.#id).hasPending) store.whenAllCommitted(done);
    else if (whenNewest === undefined) done(0);
    else whenNewest(done);
  }

  /** The last record of each key: the others would be outdated as soon as they are written. */
  #records(before: readonly StoredRecord[]): readonly StoredRecord[] {
    const { clock, recordOf, instead } = this.#ports;
    const nowMs = clock.now();
    const all = instead?.(nowMs) ?? [...before, ...this.#group.changes.map((change) => recordOf(change, nowMs))];
    const last = new Map(all.map((record, at) => [Buffer.from(record.key).toString("latin1"), at]));
    const places = new Set(last.values());
    return last.size === all.length ? all : all.filter((_, at) => places.has(at));
  }
}
