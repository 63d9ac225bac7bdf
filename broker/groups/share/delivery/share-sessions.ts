import type { PartitionIndex, TopicId } from "#base/ids.ts";
import { stringBytes } from "../../../client-state/state-kinds.ts";
import { LastAttempts } from "./last-attempts.ts";
import type { SharePartition, ShareWaiter } from "./share-partition.ts";
import type { SharePartitions } from "./share-partitions.ts";

/** A member, and the group that it belongs to. */
export interface ShareMember {
  readonly group: string;
  readonly memberId: string;
}

/** The request of a session that waits for records. */
export interface ShareSessionUser {
  /** Another request of the session has come: answer with what there is. */
  hurry(): void;
  /** The partition may have records. False when the request looks for none any more. */
  onChange(partition: SessionPartition): boolean;
}

/** A partition that a member reads. */
export interface SessionPartition {
  readonly topicId: TopicId;
  readonly index: PartitionIndex;
  /** Null until this broker was seen to lead it. */
  share: SharePartition | null;
  /** The error that the client knows of. */
  toldError: number;
}

interface Named {
  readonly topicId: TopicId;
  readonly partitions: readonly PartitionIndex[];
}

/** Estimates of memory. */
const SESSION_BYTES = 1700;
const PARTITION_BYTES = 400;

const FIRST_EPOCH = 1;
const EPOCH_MAX = 0x7fff_ffff;

/**
 * The partitions that one member reads from this broker, remembered between its requests. A request looks at those that
 * are due only, so that it costs nothing to read many partitions in which little happens.
 */
export class ShareSession implements ShareWaiter {
  readonly member: ShareMember;
  readonly lastAttempts: LastAttempts;
  /** The epoch that the next request has to name. */
  epoch = FIRST_EPOCH;
  isClosed = false;
  user: ShareSessionUser | null = null;
  onClosed: () => void = () => {};
  readonly #partitions = new Map<string, SessionPartition>();
  readonly #due = new Set<SessionPartition>();
  /** Those without records for the member. What it waits for makes them due again. */
  readonly #resting = new Map<SharePartition, SessionPartition>();
  /** Those that the member may have records of, also when it reads them no more. */
  readonly #joined = new Set<SharePartition>();

  readonly #count: (bytes: number) => void;

  /** @param count  is called with every change of the session's memory. */
  constructor(member: ShareMember, lastAttempts: LastAttempts, count: (bytes: number) => void) {
    this.member = member;
    this.lastAttempts = lastAttempts;
    this.#count = count;
    count(sessionBytes(member));
  }

  /** By how many bytes `add` would grow the session. */
  growthOf(named: readonly Named[]): number {
    let bytes = 0;
    for (const { topicId, partitions } of named) {
      for (const index of partitions) if (!this.#partitions.has(`${topicId} ${index}`)) bytes += PARTITION_BYTES;
    }
    return bytes;
  }

  /** The partitions that may have records, or cannot be read. The one that has waited longest comes first. */
  get due(): Iterable<SessionPartition> {
    return this.#due;
  }

  /** The partition has no records for the member, until `share` says otherwise. */
  rest(partition: SessionPartition, share: SharePartition): void {
    if (!this.#due.delete(partition)) return;
    this.#resting.set(share, partition);
    share.wait(this);
  }

  onShareChange(share: SharePartition): boolean {
    const partition = this.#resting.get(share);
    if (partition === undefined) return false;
    this.#resting.delete(share);
    this.#due.add(partition);
    return this.user?.onChange(partition) ?? false;
  }

  nextEpoch(): void {
    this.epoch = this.epoch === EPOCH_MAX ? FIRST_EPOCH : this.epoch + 1;
  }

  add(named: readonly Named[]): void {
    for (const { topicId, partitions } of named) {
      for (const index of partitions) {
        const name = `${topicId} ${index}`;
        if (this.#partitions.has(name)) continue;
        const partition = { topicId, index, share: null, toldError: 0 };
        this.#partitions.set(name, partition);
        this.#count(PARTITION_BYTES);
        this.#due.add(partition);
      }
    }
  }

  forget(named: readonly Named[]): void {
    for (const { topicId, partitions } of named) {
      for (const index of partitions) this.#forget(`${topicId} ${index}`);
    }
  }

  #forget(name: string): void {
    const partition = this.#partitions.get(name);
    if (partition === undefined) return;
    this.#partitions.delete(name);
    this.#count(-PARTITION_BYTES);
    this.#due.delete(partition);
    const { share } = partition;
    if (share !== null && this.#resting.delete(share)) share.stopWaiting(this);
  }

  /** The partition has given records: the others come before it next time. */
  served(partition: SessionPartition): void {
    if (this.#due.delete(partition)) this.#due.add(partition);
  }

  /** Notes that the session reads `share`, for as long as it lasts. */
  join(partition: SessionPartition, share: SharePartition): void {
    partition.share = share;
    if (this.#joined.has(share)) share.leave();
    this.#joined.add(share);
    for (const one of this.#joined) if (one.isOver) this.#joined.delete(one);
  }

  /** `release`: others get the member's records. `done` is called once that is stored. */
  close(options: { readonly release: boolean }, done: () => void): void {
    if (this.isClosed) return done();
    this.isClosed = true;
    this.#count(-sessionBytes(this.member) - this.#partitions.size * PARTITION_BYTES);
    this.onClosed();
    this.user?.hurry();
    for (const share of this.#resting.keys()) share.stopWaiting(this);
    let left = 1;
    const one = (): void => {
      if (--left === 0) done();
    };
    for (const share of this.#joined) {
      if (options.release) {
        left++;
        share.release(this.member.memberId, one);
      }
      share.leave();
    }
    this.#joined.clear();
    this.#partitions.clear();
    this.#due.clear();
    this.#resting.clear();
    one();
  }
}

const sessionBytes = ({ group }: ShareMember): number => SESSION_BYTES + 2 * stringBytes(group);

const keyOf = ({ group, memberId }: ShareMember): string => `${memberId} ${group}`;

/**
 * The share sessions of one broker. A session ends with the connection that opened it: its member's records go to
 * others at once.
 */
export class ShareSessions {
  readonly table: SharePartitions;
  /** Of the sessions. The table counts the share partitions. */
  memoryBytes = 0;
  readonly #sizeMax: () => number;
  readonly #sessions = new Map<string, ShareSession>();

  constructor(table: SharePartitions, sizeMax: () => number) {
    this.table = table;
    this.#sizeMax = sizeMax;
    table.pool.add(this);
  }

  get size(): number {
    return this.#sessions.size;
  }

  get(member: ShareMember): ShareSession | undefined {
    return this.#sessions.get(keyOf(member));
  }

  /** Null when there are too many. A session that the member has already ends, and the member keeps its records. */
  open(member: ShareMember, atDisconnect: Set<() => void>): ShareSession | null {
    const key = keyOf(member);
    const previous = this.#sessions.get(key);
    previous?.close({ release: false }, () => {});
    this.#sessions.delete(key);
    if (this.#sessions.size >= this.#sizeMax() || !this.table.pool.admitsNew(sessionBytes(member))) return null;
    const lastAttempts = previous?.lastAttempts ?? new LastAttempts(member.memberId);
    const session = new ShareSession(member, lastAttempts, (bytes) => {
      this.memoryBytes += bytes;
    });
    this.#sessions.set(key, session);
    const end = (): void => this.close(session, () => {});
    atDisconnect.add(end);
    session.onClosed = (): void => void atDisconnect.delete(end);
    return session;
  }

  /** Adds partitions to a session. False when there is no memory for them: then the session is closed. */
  extend(session: ShareSession, named: readonly Named[]): boolean {
    const isAdmitted = this.table.pool.admitsGrowth(session.growthOf(named));
    if (isAdmitted) session.add(named);
    else this.close(session, () => {});
    return isAdmitted;
  }

  /** Calls `done` once others may have the member's records. */
  close(session: ShareSession, done: () => void): void {
    const key = keyOf(session.member);
    if (this.#sessions.get(key) === session) this.#sessions.delete(key);
    session.close({ release: true }, done);
  }
}
