import { kafkaErrors } from "#base/error-codes.ts";
import { type LeaderEpoch, type Offset, plusRecords } from "#base/ids.ts";
import { CoordinatorLog, type ProducerSession, type StoredRecord } from "../coordination/coordinator-log.ts";
import type { HostedReplica } from "../replication/hosted-replica.ts";
import { LogRewrite, type RewritePorts, type StandingRecord } from "../coordination/log-rewrite.ts";
import type { VerificationGuard } from "../replication/replica-answers.ts";
import type { TransactionEnd } from "#protocol/records/end-marker.ts";
import { type CommittedOffset, offsetRecord } from "./group-records.ts";
import type { Commits } from "./hosted-group.ts";
import type { TopicPartition } from "./offsets/committed-offsets.ts";
import type { OffsetsState } from "./offsets/offsets-state.ts";
import { PendingOffsets } from "./offsets/pending-offsets.ts";
import type { StagedTransaction } from "./offsets/staged-offsets-state.ts";
import { StandingRecords } from "./standing-records.ts";
import type { StoredGroups } from "./stored-groups.ts";
import type { MarkerOptions } from "../replication/producers/marker-stamps-state.ts";

/** What a group writes at once. A null offset deletes what there was. */
export interface Change {
  readonly offsets?: readonly (TopicPartition & { readonly value: CommittedOffset | null })[];
  readonly records?: readonly StoredRecord[];
  /** The memory that the offsets will add. It is reserved while they are written. */
  readonly growthBytes?: number;
}

/** What becomes of a change. */
export interface ChangeOutcome {
  /** Gets 0 when the change is committed, otherwise an error code for the client. */
  done(errorCode: number): void;
  /** It is in the log. */
  onAppended?(): void;
}

/** Offsets in a producer's transaction. */
export interface StagedCommit {
  readonly producer: ProducerSession;
  readonly commits: Commits;
  readonly done: (errorCode: number) => void;
  readonly onUnverified: (guard: VerificationGuard) => void;
}

/** What one group has in the log. */
interface LoggedGroup {
  readonly records: StandingRecords;
  /** Offsets, and their deletions, that are in the log and not committed. */
  readonly pending: PendingOffsets;
  /** Number of writes that are neither committed nor refused. */
  writes: number;
}

/**
 * One partition of `__consumer_offsets` at its leader: what it says of groups, and what is being written. Everything
 * counts once it is committed.
 */
export class GroupStore {
  readonly offsets: OffsetsState;
  readonly #groups = new Map<string, LoggedGroup>();
  readonly #log: CoordinatorLog;
  readonly #rewrite: LogRewrite;
  readonly #stored: StoredGroups;
  /** Memory that is reserved for offsets which are being written. */
  #reservedBytes = 0;
  #hasEnded = false;

  constructor(
    ports: Omit<RewritePorts, "standing" | "kept">,
    of: { readonly replica: HostedReplica; readonly epoch: LeaderEpoch; readonly stored: StoredGroups },
  ) {
    const { replica, epoch, stored } = of;
    this.offsets = stored.offsets;
    this.#stored = stored;
    for (const [id, records] of stored.groups) this.#groups.set(id, newGroup(records));
    this.#log = new CoordinatorLog(replica, ports.clock, epoch);
    const kept = { heldFrom: () => this.offsets.heldFrom, neededFrom: () => this.#neededFrom() };
    const rewriting = { ...ports, standing: () => this.#standing(), kept };
    const log = { replica, loadedBytes: stored.sizeBytes };
    this.#rewrite = new LogRewrite(rewriting, this.#log, log);
  }

  /** Another broker leads the partition, or this one stops. */
  end(): void {
    this.#hasEnded = true;
    this.#rewrite.stop();
  }

  /** Of the offsets of all groups. */
  get offsetBytes(): number {
    return this.offsets.memoryBytes + this.#reservedBytes;
  }

  /** To be read only. */
  records(id: string): StandingRecords {
    return this.#groups.get(id)?.records ?? NO_RECORDS;
  }

  isPending(id: string, at: TopicPartition): boolean {
    return this.#groups.get(id)?.pending.has(at) === true;
  }

  /** Whether anything that the group wrote is neither committed nor refused. */
  isWriting(id: string): boolean {
    return (this.#groups.get(id)?.writes ?? 0) > 0;
  }

  /** Nothing stands in the log that tells of the group, and nothing is on its way there. */
  isUnknown(id: string): boolean {
    const group = this.#groups.get(id);
    const hasRecords = group !== undefined && (group.writes > 0 || !group.records.isEmpty);
    return !hasRecords && this.offsets.of(id).isEmpty && !this.offsets.staged.hasGroup(id);
  }

  /** The partitions for which a group has an offset, or may come to have one. */
  offsetsOf(id: string): TopicPartition[] {
    const committed = this.offsets.of(id);
    const staged = this.offsets.staged.of(id).filter((at) => committed.get(at) === undefined);
    return [...committed.matching(() => true), ...staged];
  }

  /** A write is over. Most groups have offsets only, and need no `LoggedGroup` until their next commit. */
  #onWritten(id: string, group: LoggedGroup): void {
    group.writes -= 1;
    if (group.writes === 0 && group.records.isEmpty && !group.records.hasOutdated) this.#groups.delete(id);
  }

  /** Calls `act` with 0 when everything that was written before is in the log: what `act` writes comes next. */
  inTurn(act: (errorCode: number) => void): void {
    if (this.#hasEnded) return act(kafkaErrors.NOT_COORDINATOR);
    this.#log.inTurn(() => act(this.#hasEnded ? kafkaErrors.NOT_COORDINATOR : 0));
  }

  /** Calls `done` with 0 when everything that is in the log is committed, otherwise with an error for the client. */
  whenAllCommitted(done: (errorCode: number) => void): void {
    if (this.#hasEnded) return done(kafkaErrors.NOT_COORDINATOR);
    this.#log.whenAllCommitted((errorCode) => {
      if (errorCode === 0 && !this.#hasEnded) return done(0);
      const isLost = this.#hasEnded || errorCode === kafkaErrors.NOT_LEADER_OR_FOLLOWER;
      done(isLost ? kafkaErrors.NOT_COORDINATOR : kafkaErrors.COORDINATOR_NOT_AVAILABLE);
    });
  }

  /** Writes records of a group. */
  write(id: string, { offsets = [], records = [], growthBytes = 0 }: Change, outcome: ChangeOutcome): void {
    if (this.#hasEnded) return outcome.done(kafkaErrors.NOT_COORDINATOR);
    // What is to be deleted may have gone with an earlier deletion, of whose end the client has not heard.
    if (offsets.length === 0 && records.length === 0) return outcome.done(0);
    const group = this.#of(id);
    const ofOffsets = offsets.map(({ topic, partition, value }) =>
      offsetRecord({ group: id, topic, partition }, value),
    );
    let place: Offset | null = null;
    group.writes += 1;
    const reservedBytes = Math.max(0, growthBytes);
    this.#reservedBytes += reservedBytes;
    const onWritten = (): void => {
      this.#reservedBytes -= reservedBytes;
      this.#onWritten(id, group);
    };
    const done = (errorCode: number): void => {
      if (place === null) onWritten();
      outcome.done(this.#hasEnded ? kafkaErrors.NOT_COORDINATOR : errorCode);
    };
    this.#log.append([...ofOffsets, ...records], done, {
      onAppended: (at) => {
        place = at;
        for (const one of offsets) group.pending.add(one);
        group.records.appended(records);
        outcome.onAppended?.();
      },
      onCommitted: () => {
        if (this.#hasEnded) return;
        offsets.forEach(({ topic, partition, value }, at) => {
          group.pending.remove({ topic, partition });
          this.offsets.put({ group: id, topic, partition }, value, plusRecords(place!, at));
        });
        group.records.committed(records, plusRecords(place!, offsets.length));
        onWritten();
      },
    });
    this.#lookAtSize();
  }

  /** Appends offsets in a transaction. The first ones in it need a guard, for which its coordinator is asked. */
  stage(id: string, { producer, commits, done, onUnverified }: StagedCommit): void {
    if (this.#hasEnded) return done(kafkaErrors.NOT_COORDINATOR);
    const group = this.#of(id);
    const keys = commits.map(({ topic, partition }) => ({ group: id, topic, partition }));
    const records = commits.map(({ value }, at) => offsetRecord(keys[at]!, value));
    group.writes += 1;
    this.#log.appendInTransaction(producer, records, {
      // A client that requires stable offsets must wait from the append on, even before the records are committed.
      onAppended: (first) =>
        commits.forEach(({ value }, at) => {
          this.offsets.staged.add(producer.id, keys[at]!, { ...value, place: plusRecords(first, at) });
        }),
      onUnverified: (guard) => {
        this.#onWritten(id, group);
        onUnverified(guard);
      },
      onCommitted: () => {},
      done: (errorCode) => {
        this.#onWritten(id, group);
        done(this.#hasEnded ? kafkaErrors.NOT_COORDINATOR : errorCode);
      },
    });
    this.#lookAtSize();
  }

  /** Writes the end of a producer's transaction. `onEnded` gets the groups for which it had offsets. */
  endTransaction(
    end: TransactionEnd,
    options: MarkerOptions,
    to: { readonly done: (errorCode: number) => void; readonly onEnded: (groups: ReadonlySet<string>) => void },
  ): void {
    if (this.#hasEnded) return to.done(kafkaErrors.NOT_LEADER_OR_FOLLOWER);
    let transaction: StagedTransaction | null = null;
    this.#log.appendEnd(end, options, {
      onAppended: () => {
        transaction = this.offsets.staged.close(end.producerId);
      },
      onCommitted: () => {
        if (transaction !== null && !this.#hasEnded) to.onEnded(this.offsets.end(transaction, end));
      },
      done: to.done,
    });
    this.#lookAtSize();
  }

  #lookAtSize(): void {
    // What could not be read would be lost.
    if (!this.#stored.hasUnread) this.#rewrite.look();
  }

  #of(id: string): LoggedGroup {
    const group = this.#groups.get(id) ?? newGroup(new StandingRecords());
    this.#groups.set(id, group);
    return group;
  }

  /**
   * The records that the next coordinator needs: those of groups, and one for each committed offset. Those behind which
   * a newer one stands in the log are left out, because their copies would win.
   */
  *#standing(): Generator<StandingRecord> {
    for (const { records } of this.#groups.values()) yield* records.movable();
    for (const id of this.offsets.groups()) {
      for (const [at, value] of this.offsets.of(id).entries()) {
        if (this.isPending(id, at) || !this.offsets.mayMove(id, at, value.place)) continue;
        const key = { group: id, ...at };
        yield { ...offsetRecord(key, value), onMoved: (place) => this.offsets.put(key, value, place) };
      }
    }
  }

  /** Place of the first record that the next coordinator needs. */
  #neededFrom(): number {
    let first = this.offsets.neededFrom;
    for (const { records } of this.#groups.values()) first = Math.min(first, records.firstPlace);
    return first;
  }
}

/** Nothing is ever added to it. */
const NO_RECORDS = new StandingRecords();

const newGroup = (records: StandingRecords): LoggedGroup => ({ records, pending: new PendingOffsets(), writes: 0 });
