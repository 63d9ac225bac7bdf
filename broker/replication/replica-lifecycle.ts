import { assert } from "#base/assert.ts";
import { lowerOffset, type Offset } from "#base/ids.ts";
import { emptyForCopy, whenToCopyAgain } from "./follower/compacted-copy.ts";
import { Following } from "./follower/following.ts";
import { SET_ASIDE_AGAIN_MS } from "./follower/record-keeper.ts";
import type { LedPartition } from "./leader/leader-ports.ts";
import { Leadership } from "./leader/leadership.ts";
import type { SyncedReport } from "./leader/synced-report.ts";
import { type ElectedReplica, Term } from "./leader/term.ts";
import type { ReplicaHost } from "./replica-host.ts";
import type { ReplicaReads } from "./replica-reads.ts";
import type { ReplicaStart } from "./replica-start.ts";
import {
  eventOfRow,
  isFinal,
  nextState,
  PERMITS,
  type Permits,
  type ReplicaEvent,
  type ReplicaState,
  type RowChange,
} from "./replica-state.ts";
import type { ReplicaWrites } from "./replica-writes.ts";
import type { SerialQueue } from "./serial-queue.ts";

/** Bytes of written records that a leader keeps in memory for followers and consumers. A follower keeps none. */
const LEADER_TAIL_BYTES = 8 * 1024 * 1024;

interface ManagedReplica extends ElectedReplica, LedPartition {
  readonly start: ReplicaStart;
  readonly reads: ReplicaReads;
  readonly writes: ReplicaWrites;
  readonly syncedReport: SyncedReport;
  lowerMissingEnd(end: Offset): void;
  notify(): void;
}

/** A state, and the objects that exist in it. Each transition replaces the whole value. */
interface Current {
  readonly state: ReplicaState;
  readonly permits: Permits;
  readonly term: Term | null;
  readonly leadership: Leadership | null;
  readonly following: Following | null;
}

const INITIAL: Current = { state: "opening", permits: PERMITS.opening, term: null, leadership: null, following: null };

/** Runs the state machine of replica-state.ts for one replica: starts and ends its terms and its roles. */
export class ReplicaLifecycle {
  readonly #replica: ManagedReplica;
  readonly #host: ReplicaHost<never>;
  readonly #queue: SerialQueue;
  #current = INITIAL;

  /** A role ends at once. The next role starts in `queue`, after the work in progress on the log. */
  constructor(replica: ManagedReplica, host: ReplicaHost<never>, queue: SerialQueue) {
    this.#replica = replica;
    this.#host = host;
    this.#queue = queue;
  }

  get current(): Current {
    return this.#current;
  }

  /** The replica has accepted a row. */
  onRow(change: RowChange): void {
    const { state, leadership } = this.#current;
    const mayCopyAgain = state === "offline" && whenToCopyAgain(this.#replica, change.me) === "now";
    const event = mayCopyAgain ? "assign" : eventOfRow(state, change);
    if (event !== null) this.#transition(event);
    if (this.#current.leadership === leadership) leadership?.onRow(change.next);
  }

  /** The log has the whole restore point. */
  onLoaded(): void {
    this.#transition("loaded");
  }

  /** Applies an event that does not come from a row, and wakes the waiting fetches. A closed replica ignores it. */
  apply(event: "resign" | "fail" | "close"): void {
    if (isFinal(this.#current.state)) return;
    this.#transition(event);
    this.#replica.notify();
  }

  /** The only place where the state changes. Requests that fail with the old role already see the new state. */
  #transition(event: ReplicaEvent): void {
    const [replica, host, before] = [this.#replica, this.#host, this.#current];
    const state = nextState(before.state, event);
    assert(state !== null, "a replica's event is legal in its state");
    const permits = PERMITS[state];
    const keptTerm = before.term?.epoch === replica.leaderEpoch ? before.term : null;
    const term = permits.term ? (keptTerm ?? new Term(replica, host)) : null;
    const { replicatesAs } = permits;
    const leadership = replicatesAs === "leader" ? (before.leadership ?? new Leadership(host, replica)) : null;
    const following =
      replicatesAs === "follower" ? (before.following ?? new Following(replica, replica.row, host)) : null;
    this.#current = { state, permits, term, leadership, following };
    this.#assertConsistent(before);
    if (term !== before.term) before.term?.end();
    if (replicatesAs === null) this.#leaveRole(before);
    // A leader that is re-elected can still commit the records of its waiting requests.
    if (leadership === null && state !== "elected") replica.writes.failWaiters();
    if (state === "opening" || state === "elected") this.#queue.run(() => this.#enterRole());
  }

  #assertConsistent(before: Current): void {
    const { permits, term, leadership, following } = this.#current;
    const replica = this.#replica;
    assert(term === null || replica.row.leader === this.#host.me, "only the row's leader has a term");
    assert(before.term === null || before.term.epoch <= replica.leaderEpoch, "the leader epoch never decreases");
    assert(leadership === null || leadership.epoch === term?.epoch, "a replica leads only within its term");
    assert(following === null || following.epoch === replica.leaderEpoch, "a follower is in its row's leader epoch");
    assert(following === null || following.leader === replica.row.leader, "a follower copies its row's leader");
    assert(leadership === null || before.following === null, "a replica stops following before it leads");
    assert(following === null || before.leadership === null, "a replica stops leading before it follows");
    assert(!replica.isRestoring || !(permits.write || permits.read), "no client is served during a restore");
  }

  #leaveRole({ permits, leadership, following }: Current): void {
    if (permits.replicatesAs === null && permits.role === "opening") return;
    const { completeness, highWatermark, reads, writes } = this.#replica;
    completeness.onRoleEnd(leadership ?? (following === null ? "offline" : "follower"), highWatermark);
    leadership?.end();
    following?.end();
    if (following !== null) this.#host.unfollow(following);
    reads.end();
    writes.onRoleEnd();
  }

  /** Enters the role that the newest row assigns. Rows that were replaced while this task was queued are skipped. */
  #enterRole(): void | Promise<void> {
    const { state } = this.#current;
    if (state !== "opening" && state !== "elected") return;
    const { row } = this.#replica;
    // The replica was removed, and only keeps its files (`RemovedReplicas`).
    if (!row.replicas.includes(this.#host.me)) return this.#transition("goOffline");
    const copy = whenToCopyAgain(this.#replica, this.#host.me);
    if (copy === "now") return this.#copyAgain();
    this.#replica.scheduleTick();
    if (state === "elected") return this.#lead();
    return row.leader < 0 || copy === "later" ? this.#transition("goOffline") : this.#follow();
  }

  async #copyAgain(): Promise<void> {
    const current = this.#current;
    const isWanted = (): boolean => this.#current === current;
    if (await emptyForCopy(this.#replica, this.#host, isWanted)) return await this.#enterRole();
    this.#host.clock.after(SET_ASIDE_AGAIN_MS, () => isWanted() && this.#queue.run(() => this.#enterRole()));
  }

  #lead(): void {
    const replica = this.#replica;
    const { log, row } = replica;
    log.forgetEmptyEpochs();
    log.startEpoch(row.leaderEpoch);
    replica.alignedEpoch = row.leaderEpoch;
    replica.lowerMissingEnd(replica.highWatermark);
    log.setTailBytesMax(LEADER_TAIL_BYTES);
    replica.syncedReport.forget();
    this.#transition(replica.isRestoring ? "leadRestore" : "lead");
    replica.writes.onLead();
    replica.start.onLead();
    this.#current.leadership!.advance();
    if (row.missedDeletion?.leaderEpoch === row.leaderEpoch) this.#repeatDeletion(row.missedDeletion.logStart);
    if (row.replicas.length === 1) replica.start.corroborate(log.logStart);
    replica.notify();
  }

  #repeatDeletion(logStart: Offset): void {
    const offset = lowerOffset(logStart, this.#replica.log.logEnd);
    // Only committed records are deleted.
    if (offset > this.#replica.highWatermark) this.#replica.raiseHighWatermark(offset);
    this.#replica.start.confirm(offset);
  }

  #follow(): void {
    const { log, isRestoring } = this.#replica;
    this.#transition(isRestoring ? "followRestore" : "follow");
    log.forgetEmptyEpochs();
    log.setTailBytesMax(0);
    this.#host.follow(this.#current.following!);
  }
}
