import type { Clock } from "#base/clock.ts";
import type { StoredRecord } from "../coordination/coordinator-log.ts";
import type { GroupStore } from "./group-store.ts";

/** A group that is what its records say. What changes it leaves `changes`, which go to the log or are taken back. */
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
  /** The group has changed, or could not: its deadline may be another one. */
  settle(): void;
  /** A change is in the log. */
  onAppended?(): void;
  /**
   * Records that stand for the group as it is after the changes, instead of one for each. Null: there are none.
   * @param nowMs  by the wall clock.
   */
  instead?(nowMs: number): readonly StoredRecord[] | null;
  /** Calls `done` with 0 once an answer from memory may be given, otherwise with an error code for the client. */
  whenNewest?(done: (errorCode: number) => void): void;
}

/** What is written with a change, before it. */
export interface WrittenBefore {
  readonly records: readonly StoredRecord[];
  onAppended(): void;
  onRefused(): void;
}

/** After the log has refused a change that was due, it is tried again. */
const RETRY_MS = 1000;
const NOTHING: WrittenBefore = { records: [], onAppended: () => {}, onRefused: () => {} };

/**
 * Writes what changes a group. The group is always what the log says, with what is not committed yet: a change goes to
 * the log at once, before anything else can change the group. So requests need not wait for each other. Only their
 * answers wait, until the log is committed.
 */
export class LoggedChanges<Change> {
  /** Before this moment nothing that is due is tried again, in monotonic milliseconds. */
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
   * Has `act` change the group. `done` gets 0 and what `act` returns when all is committed, otherwise an error code for
   * the client. Only to be called when it is the group's turn (`GroupStore.inTurn`).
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

  /** What an answer says that changes nothing may not be committed yet. */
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
