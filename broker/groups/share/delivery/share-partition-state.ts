import { assert } from "#base/assert.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import { higherOffset, type Offset } from "#base/ids.ts";
import { Acquisition, type AcquisitionLimits, isOnLastAttempt, type OfferedBatches } from "./acquisition-state.ts";
import { hasEnded, isArchiving, type Lock, type RecordRun, RecordRuns, recordStates } from "./record-runs-state.ts";
import type { StateBatch } from "./share-state-store.ts";
import { loadedState, storedBatch } from "./stored-runs-state.ts";

/** How a client acknowledges acquired records. The numbers are Kafka's. */
export const acknowledgeTypes = { gap: 0, accept: 1, release: 2, reject: 3, renew: 4 } as const;

export interface Acknowledgement {
  readonly firstOffset: Offset;
  readonly lastOffset: Offset;
  /** One for all records, or one for each. */
  readonly acknowledgeTypes: readonly number[];
}

/** Records that a member has acquired, all with the same delivery count. */
export interface AcquiredRecords {
  readonly firstOffset: Offset;
  lastOffset: Offset;
  readonly deliveryCount: number;
}

/** The update to store before the state changes. */
export interface StateChange {
  /** Every record below this offset is acknowledged or archived once the update is stored. */
  readonly startOffset: Offset;
  readonly batches: readonly StateBatch[];
}

type Next = NonNullable<RecordRun["next"]>;

const { available, acquired, acknowledged, archived, rejected, exhausted } = recordStates;

/**
 * The delivery state of one partition's records in a share group. All records below `start` are acknowledged or
 * archived. No record from `end` on has been delivered yet.
 *
 * Records that a member releases, or whose lock has expired, stay acquired until the change is stored: no other member
 * gets them while their state is being written. If the write fails, the acknowledgement is rolled back.
 *
 * In a group with a dead-letter topic, a record that is given up is archiving until `archive` is called for it.
 */
export class SharePartitionState {
  readonly #runs: RecordRuns;

  /** Whether the group has a dead-letter topic at the moment. */
  hasDeadLetterTopic: () => boolean = () => false;

  constructor(start: Offset) {
    this.#runs = new RecordRuns(start);
  }

  /** The state that a new leader loads. Records in no stored batch were at most acquired, and are available. */
  static restored(startOffset: Offset, batches: readonly StateBatch[]): SharePartitionState {
    const state = new SharePartitionState(startOffset);
    for (const batch of batches) {
      if (batch.lastOffset < startOffset) continue;
      state.#runs.extendTo(batch.lastOffset);
      state.#runs.update(batch.firstOffset, batch.lastOffset, (run) => ({ ...run, ...loadedState(batch) }));
    }
    state.#advance();
    return state;
  }

  get start(): Offset {
    return this.#runs.start;
  }

  get end(): Offset {
    return this.#runs.end;
  }

  /** In offset order, from `start` to `end`. */
  get runs(): readonly RecordRun[] {
    return this.#runs.all;
  }

  /** Number of acquired records. */
  get acquiredCount(): number {
    return this.#runs.acquiredCount;
  }

  /** The archiving records whose dead letters are not committed yet, in offset order. */
  get awaitingLetters(): readonly RecordRun[] {
    return this.#runs.all.filter(({ state, next }) => isArchiving(state) && next === null);
  }

  get hasArchiving(): boolean {
    return this.#runs.archivingCount > 0;
  }

  /** The first deliverable record: a released record, or the next record of the log. */
  get nextOffset(): Offset {
    return this.#runs.all.find(({ state }) => state === available)?.first ?? this.end;
  }

  /** Like `nextOffset`, but skips the records on their last attempt. */
  nextOffsetBesideLastAttempts(deliveriesMax: number): Offset {
    const run = this.#runs.all.find((one) => one.state === available && !isOnLastAttempt(one, deliveriesMax));
    return run?.first ?? this.end;
  }

  /** Whether the member has acquired a record that it has not acknowledged yet. */
  isHeldBy(memberId: string): boolean {
    return this.#runs.all.some(({ lock, next }) => lock?.memberId === memberId && next === null);
  }

  /** When the first lock expires; null when there is none. */
  get nextDueMs(): number | null {
    let dueMs: number | null = null;
    for (const { lock, next } of this.#runs.all) {
      if (lock !== null && next === null && (dueMs === null || lock.dueMs < dueMs)) dueMs = lock.dueMs;
    }
    return dueMs;
  }

  /** Acquires offered records under `lock`. Offsets that were not offered are gaps in the log, and are archived. */
  acquire(lock: Lock, offered: OfferedBatches, limits: AcquisitionLimits): AcquiredRecords[] {
    let at = offered.end;
    const { stretches, cuts, end } = new Acquisition(this.#runs, offered, limits);
    if (end <= at) return [];
    this.#runs.extendTo((end - 1) as Offset);
    const given = new Given(cuts);
    for (let index = 0; index < stretches.length; index += 2) {
      const [first, last] = [stretches[index]!, stretches[index + 1]!];
      if (first > at) this.#leaveOut(at, (first - 1) as Offset);
      this.#change(first, last, (run) => {
        if (run.state !== available) return run;
        const deliveryCount = run.deliveryCount + 1;
        given.add(run, deliveryCount);
        return { ...run, state: acquired, deliveryCount, lock };
      });
      at = (last + 1) as Offset;
    }
    if (end > at) this.#leaveOut(at, (end - 1) as Offset);
    this.#advance();
    this.#runs.trimEnd();
    return given.all;
  }

  #leaveOut(first: Offset, last: Offset): void {
    this.#change(first, last, (run) => (run.state === available ? { ...run, state: archived, deliveryCount: 0 } : run));
  }

  /**
   * Returns 0, or the error that rejects the whole acknowledgement: INVALID_REQUEST for records that were never
   * delivered, INVALID_RECORD_STATE for records that the member has not acquired or has already acknowledged. Offsets
   * below the start are complete, and are not an error. `renewed` replaces the lock of records that the member renews.
   * The acknowledgements must not overlap.
   */
  acknowledge(
    acknowledgements: readonly Acknowledgement[],
    by: { readonly renewed: Lock; readonly deliveriesMax: number },
  ): { readonly errorCode: number; readonly changes: readonly StateBatch[] } {
    for (const one of acknowledgements) {
      const errorCode = this.#check(one, by.renewed.memberId);
      if (errorCode !== 0) return { errorCode, changes: [] };
    }
    const changes: StateBatch[] = [];
    for (const { firstOffset, lastOffset, acknowledgeTypes: types } of acknowledgements) {
      for (let from = 0; from < types.length;) {
        const type = types[from]!;
        let to = from + 1;
        while (to < types.length && types[to] === type) to++;
        const last = types.length === 1 ? lastOffset : firstOffset + to - 1;
        this.#change((firstOffset + from) as Offset, last as Offset, (run) => {
          if (type === acknowledgeTypes.renew) return { ...run, lock: by.renewed };
          return ending(run, this.#nextFor(type, run, by.deliveriesMax), changes);
        });
        from = to;
      }
    }
    return { errorCode: 0, changes };
  }

  #nextFor(type: number, run: RecordRun, deliveriesMax: number): Next {
    if (type === acknowledgeTypes.accept) return acknowledged;
    if (type === acknowledgeTypes.release) return this.#released(run, deliveriesMax);
    return type === acknowledgeTypes.reject && this.hasDeadLetterTopic() ? rejected : archived;
  }

  /** A run at the delivery count limit is given up instead of released. */
  #released({ deliveryCount }: RecordRun, deliveriesMax: number): Next {
    if (deliveryCount < deliveriesMax) return available;
    return this.hasDeadLetterTopic() ? exhausted : archived;
  }

  /** The archiving records from `first` to `last` have their dead letters, or need none. */
  archive(first: Offset, last: Offset): readonly StateBatch[] {
    const changes: StateBatch[] = [];
    this.#change(first, last, (run) =>
      isArchiving(run.state) && run.next === null ? ending(run, archived, changes) : run,
    );
    return changes;
  }

  #check({ firstOffset, lastOffset }: Acknowledgement, memberId: string): number {
    const { all, start, end } = this.#runs;
    if (lastOffset < start) return 0;
    if (lastOffset >= end) return start === end ? kafkaErrors.INVALID_RECORD_STATE : kafkaErrors.INVALID_REQUEST;
    for (let at = this.#runs.indexOf(firstOffset); at < all.length && all[at]!.first <= lastOffset; at++) {
      const { lock, next } = all[at]!;
      if (lock?.memberId !== memberId || next !== null) return kafkaErrors.INVALID_RECORD_STATE;
    }
    return 0;
  }

  /** A member has left: its records become available once the change is stored. */
  release(memberId: string, deliveriesMax: number): readonly StateBatch[] {
    const over = { memberId, dueMs: Number.NEGATIVE_INFINITY };
    return this.#letGo((lock) => (lock.memberId === memberId ? over : null), deliveriesMax);
  }

  /** Like `release`, for every lock that has expired. */
  timeOut(nowMs: number, deliveriesMax: number): readonly StateBatch[] {
    return this.#letGo((lock) => (lock.dueMs <= nowMs ? lock : null), deliveriesMax);
  }

  /** `over` returns what remains of a lock that must end, or null to keep the lock. */
  #letGo(over: (lock: Lock) => Lock | null, deliveriesMax: number): readonly StateBatch[] {
    const changes: StateBatch[] = [];
    this.#forAll((run) => {
      const lock = run.lock === null ? null : over(run.lock);
      if (lock === null) return run;
      // The lock is marked as expired, so that the record does not return to the member if the write fails.
      return run.next === null
        ? ending({ ...run, lock }, this.#released(run, deliveriesMax), changes)
        : { ...run, lock };
    });
    return changes;
  }

  /** Applies a decision of this leader to the runs from `first` to `last`. Loading a stored state bypasses it. */
  #change(first: Offset, last: Offset, change: (run: RecordRun) => RecordRun): void {
    this.#runs.update(first, last, (run) => {
      const next = change(run);
      if (next !== run) assertTransition(run, next);
      return next;
    });
  }

  #forAll(change: (run: RecordRun) => RecordRun): void {
    this.#change(this.start, (this.end - 1) as Offset, change);
  }

  /** The update to store for `changes`, which must be all changes that are not stored yet. */
  toStore(changes: readonly StateBatch[]): StateChange {
    const first = this.#runs.all.find(({ state, next }) => !hasEnded(next ?? state));
    const startOffset = first?.first ?? this.end;
    return { startOffset, batches: joined(changes, startOffset) };
  }

  /**
   * Completes the write of `changes`. If it failed, acknowledged records return to members that still hold the lock.
   */
  settle(
    changes: readonly StateBatch[],
    as: { readonly isStored: boolean; readonly nowMs: number; readonly deliveriesMax: number },
  ): void {
    for (const { firstOffset, lastOffset } of changes) {
      this.#change(firstOffset, lastOffset, (run) => {
        if (run.next === null) return run;
        // If the write has failed, the next leader may repeat the dead letters.
        if (run.lock === null) return { ...run, state: run.next, deliveryCount: 0, next: null };
        if (!as.isStored && run.lock.dueMs > as.nowMs) return { ...run, next: null };
        const state = as.isStored ? run.next : this.#released(run, as.deliveriesMax);
        return { ...run, state, deliveryCount: hasEnded(state) ? 0 : run.deliveryCount, lock: null, next: null };
      });
    }
    this.#advance();
  }

  /**
   * The log starts at `logStart`: retention or DeleteRecords has removed the earlier records. Those that await a dead
   * letter stay, and so do acquired records that may yet need one.
   */
  moveStart(logStart: Offset): void {
    const keepsAcquired = this.hasDeadLetterTopic();
    const kept = this.#runs.all.find(
      ({ state, next }) => isArchiving(state) || isArchiving(next) || (keepsAcquired && state === acquired),
    );
    if (kept === undefined || kept.first >= logStart) this.#runs.moveStart(logStart);
    else {
      this.#runs.extendTo((logStart - 1) as Offset);
      this.#leaveOut(this.start, (logStart - 1) as Offset);
    }
    this.#advance();
  }

  /** The log was truncated to `logEnd`: discards the state of later offsets, because other records will reuse them. */
  truncate(logEnd: Offset): void {
    this.#runs.cutTo(logEnd);
  }

  #advance(): void {
    const first = this.#runs.all.find(({ state }) => !hasEnded(state));
    this.#runs.moveStart(first?.first ?? this.end);
  }
}

function assertTransition(before: RecordRun, after: RecordRun): void {
  assert(!hasEnded(before.state), "an acknowledged or archived record never changes");
  assert((after.state === acquired) === (after.lock !== null), "exactly the acquired records have a lock");
  if (before.state === available) {
    const isDelivered = after.state === acquired && after.deliveryCount === before.deliveryCount + 1;
    assert(isDelivered || after.state === archived, "an available record is delivered once more, or archived");
  } else if (isArchiving(before.state)) {
    assert((after.next ?? after.state) === archived, "an archiving record is never delivered again");
  } else if (after.state === acquired) {
    assert(after.lock?.memberId === before.lock?.memberId, "a lock never passes to another member");
    const isReplaced = before.next !== null && after.next !== null && after.next !== before.next;
    assert(!isReplaced, "an acknowledgement that is being stored is not replaced");
  } else assert(before.next !== null, "an acquired record changes its state only after a write");
}

/** A run that is to become `next`. The batch that stores this is added to `changes`. */
function ending(run: RecordRun, next: Next, changes: StateBatch[]): RecordRun {
  changes.push(storedBatch(run, next));
  return { ...run, next };
}

/**
 * The records that a member acquires, in offset order. Adjacent runs with the same delivery count are merged, except at
 * `cuts`: the offsets at which the client starts a separate acknowledgement.
 */
class Given {
  readonly all: AcquiredRecords[] = [];
  readonly #cuts: readonly Offset[];
  #nextCut = 0;
  #isCut = false;

  constructor(cuts: readonly Offset[]) {
    this.#cuts = cuts;
  }

  add({ first, last: lastOffset }: RecordRun, deliveryCount: number): void {
    const cuts = this.#cuts;
    let firstOffset = first;
    while (this.#nextCut < cuts.length && cuts[this.#nextCut]! <= lastOffset) {
      const cut = cuts[this.#nextCut++]!;
      if (cut > firstOffset) this.#join({ firstOffset, lastOffset: (cut - 1) as Offset, deliveryCount });
      firstOffset = higherOffset(cut, firstOffset);
      this.#isCut = true;
    }
    this.#join({ firstOffset, lastOffset, deliveryCount });
  }

  #join(more: AcquiredRecords): void {
    const last = this.all.at(-1);
    const goesOn = last?.lastOffset === more.firstOffset - 1 && last.deliveryCount === more.deliveryCount;
    if (last !== undefined && goesOn && !this.#isCut) last.lastOffset = more.lastOffset;
    else this.all.push(more);
    this.#isCut = false;
  }
}

/** Changes in offset order from `startOffset` on, with equal adjacent changes merged. */
function joined(changes: readonly StateBatch[], startOffset: Offset): readonly StateBatch[] {
  const batches: StateBatch[] = [];
  for (const change of [...changes].sort((one, other) => one.firstOffset - other.firstOffset)) {
    if (change.lastOffset < startOffset) continue;
    const { lastOffset, deliveryState, deliveryCount } = change;
    const last = batches.at(-1);
    const goesOn = last?.lastOffset === change.firstOffset - 1;
    if (goesOn && last?.deliveryState === deliveryState && last.deliveryCount === deliveryCount) {
      batches[batches.length - 1] = { ...last, lastOffset };
    } else batches.push({ ...change, firstOffset: higherOffset(change.firstOffset, startOffset) });
  }
  return batches;
}
