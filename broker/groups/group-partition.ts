import { kafkaErrors } from "#base/error-codes.ts";
import type { TopicId } from "#base/ids.ts";
import {
  CoordinatorPartition,
  type CoordinatorPorts,
  type CoordinatorTerm,
} from "../coordination/coordinator-partition.ts";
import { ConfirmedActions } from "../coordination/confirmed-actions.ts";
import { COMMIT_MS_MAX } from "../coordination/coordinator-replica.ts";
import type { HostedReplica } from "../replication/hosted-replica.ts";
import type { LoadMeter } from "../coordination/loading.ts";
import type { Deadline } from "../replication/deadlines.ts";
import type { VerificationGuard } from "../replication/replica-answers.ts";
import type { TransactionEnd } from "#protocol/records/end-marker.ts";
import type { GroupMetadata } from "./classic/group-metadata.ts";
import type { Group, Identity, JoinRequest, SyncRequest } from "./classic/group-state.ts";
import { HostedClassicGroup } from "./classic/hosted-classic-group.ts";
import { type JoinAnswer, joinRefusal, memberIdFor, type SyncAnswer, syncRefusal } from "./classic/member.ts";
import { takeOver } from "./conversion.ts";
import type { ConsumerGroup } from "./consumer/consumer-group-state.ts";
import { type ConsumerHeartbeat, type HeartbeatAnswer, refusal } from "./consumer/heartbeat.ts";
import { HostedConsumerGroup } from "./consumer/hosted-consumer-group.ts";
import { type GroupHostPorts, GroupHosts } from "./group-hosts.ts";
import { groupBytes, stagedCommitsBytes } from "./group-memory.ts";
import type { GroupKind } from "./group-records.ts";
import { type Change, GroupStore } from "./group-store.ts";
import type { Commits, Committer, HostedGroup } from "./hosted-group.ts";
import { type MirroredGroupPorts, MirroredGroups } from "./mirror/mirrored-groups.ts";
import type { CommittedOffsets, TopicPartition } from "./offsets/committed-offsets.ts";
import { HostedShareGroup } from "./share/membership/hosted-share-group.ts";
import { ShareGroups } from "./share/membership/share-groups.ts";
import { readStoredGroups, type StoredGroups } from "./stored-groups.ts";
import type { MarkerOptions } from "../replication/producers/marker-stamps-state.ts";

export interface GroupPartitionPorts extends GroupHostPorts, CoordinatorPorts, MirroredGroupPorts {
  /** Called when the groups are loaded. */
  onLoaded(): void;
}

/** Offsets that a producer commits in its open transaction. */
export interface TransactionalCommit {
  readonly who: Committer;
  readonly commits: Commits;
  readonly producer: { readonly id: number; readonly epoch: number };
  /** Verifies with the transaction coordinator that this partition is in the transaction (0). Never rejects. */
  readonly takePart: () => Promise<number>;
  readonly done: (errorCode: number) => void;
}

interface Entry {
  host: HostedGroup;
  /** Wakes the group at `dueMs`. */
  deadline: Deadline | null;
  dueMs: number;
  /** This entry's share of `#entryBytes`. */
  memoryBytes: number;
  /** As of the last `#settle`. */
  hasMembers: boolean;
}

/** Until when a topic was mirrored, by the wall clock; infinity while it is. Other topics are absent. */
export type MirroredUntil = ReadonlyMap<TopicId, number>;

/**
 * The groups of one partition of `__consumer_offsets`, while this broker leads it in one leader epoch. It responds to
 * no request until it has loaded all its groups (`isLoaded`).
 */
export class GroupPartition extends CoordinatorPartition<GroupPartitionPorts> {
  /** The operations specific to share groups. */
  readonly shares: ShareGroups;
  readonly mirrored: MirroredGroups;
  protected override readonly stateName = "groups";
  readonly #entries = new Map<string, Entry>();
  readonly #hosts: GroupHosts;
  readonly #timeouts: ConfirmedActions;
  /** The memory of all groups, excluding their offsets. */
  #entryBytes = 0;
  #store: GroupStore | null = null;
  /** The latest time at which this broker is confirmed to have been the coordinator, in monotonic milliseconds. */
  #newestAtMs = Number.NEGATIVE_INFINITY;

  constructor(ports: GroupPartitionPorts, term: CoordinatorTerm) {
    super(ports, term);
    this.#hosts = new GroupHosts(ports, {
      store: () => this.#store!,
      write: (id, record, done) => this.#write(id, { records: [record] }, done),
      settle: (id) => this.#settle(id),
      admits: (id, bytes) => this.#admits(id, bytes, "temporary"),
      whenNewestFor: (ageMs, done) => this.#whenNewestFor(ageMs, done),
      turnIntoClassic: (id, classic) => this.#turnIntoClassic(id, classic),
    });
    this.#timeouts = new ConfirmedActions({
      deadlines: ports.deadlines,
      // On a slow link, the check must succeed wherever a commit would.
      whenNewest: (done) => this.whenNewest(done, COMMIT_MS_MAX),
      hasEnded: () => this.hasEnded,
    });
    this.shares = new ShareGroups({
      inTurn: (act) => this.#inTurn(act),
      find: (id) => this.#entries.get(id)?.host,
      add: (id) => this.#put(id, this.#hosts.share(id)).host as HostedShareGroup,
      settle: (id) => this.#settle(id),
      drop: (id, done) => this.#drop(id, this.#entries.get(id)!, done),
    });
    this.mirrored = new MirroredGroups(ports, {
      store: () => this.#store!,
      inTurn: (act) => this.#inTurn(act),
      find: (id) => this.#entries.get(id)?.host,
      add: (id, kind) => this.#put(id, this.#hosts[kind](id)).host,
      settle: (id) => this.#settle(id),
      admits: (id, bytes) => this.#admits(id, bytes, "stored"),
      write: (id, change, done) => this.#write(id, change, done),
    });
  }

  override get isLoaded(): boolean {
    return this.#store !== null && !this.hasEnded;
  }

  override get memoryBytes(): number {
    return this.#entryBytes + (this.#store?.offsetBytes ?? 0);
  }

  /** Ids of all groups, whatever their kind. */
  get ids(): readonly string[] {
    return [...this.#entries.keys()];
  }

  /** A group with the classic protocol, or a group that has only offsets. */
  group(id: string): Group | undefined {
    const host = this.#entries.get(id)?.host;
    return host instanceof HostedClassicGroup ? host.group : undefined;
  }

  /** A group with the `consumer` protocol (KIP-848). */
  consumerGroup(id: string): ConsumerGroup | undefined {
    const host = this.#entries.get(id)?.host;
    return host instanceof HostedConsumerGroup ? host.group : undefined;
  }

  /** Null if the group does not exist. A group that has only offsets is "classic". */
  kindOf(id: string): GroupKind | null {
    return this.#entries.get(id)?.host.kind ?? null;
  }

  offsets(id: string): CommittedOffsets | undefined {
    const kind = this.kindOf(id);
    // The offset records of a share group hold only mirror marks.
    return kind === null || kind === "share" ? undefined : this.#store!.offsets.of(id);
  }

  /**
   * Like `whenNewest`, but a confirmation of leadership that is less than `ageMs` old is enough. The next coordinator
   * waits for a session timeout before it reassigns the partitions of unresponsive members, so a member may continue
   * for part of that time.
   */
  #whenNewestFor(ageMs: number, done: (errorCode: number) => void): void {
    const nowMs = this.#nowMs();
    if (nowMs - this.#newestAtMs < ageMs) return done(0);
    this.whenNewest((errorCode) => {
      if (errorCode === 0) this.#newestAtMs = Math.max(this.#newestAtMs, nowMs);
      done(errorCode);
    });
  }

  /** Whether a transaction that is still open has written an offset for the partition. */
  isUnstable(id: string, at: TopicPartition): boolean {
    return this.#store !== null && this.#store.offsets.staged.at(id, at).length > 0;
  }

  protected override unload(): void {
    this.#store?.end();
    for (const { host, deadline } of this.#entries.values()) {
      deadline?.cancel();
      host.end(kafkaErrors.NOT_COORDINATOR);
    }
    this.#entries.clear();
    this.#entryBytes = 0;
  }

  join(id: string, request: JoinRequest, reply: (answer: JoinAnswer) => void): void {
    const { host } = this.#entries.get(id) ?? this.#add(id);
    if (!(host instanceof HostedClassicGroup)) return this.#joinInTurn(id, request, reply);
    host.group.join(request, this.#nowMs(), reply);
    this.#settle(id);
  }

  /** A classic member joins a group of another type. An empty group becomes classic, and keeps its offsets. */
  #joinInTurn(id: string, request: JoinRequest, reply: (answer: JoinAnswer) => void): void {
    this.#inTurn((errorCode) => {
      const host = this.#entries.get(id)?.host;
      if (errorCode !== 0) reply(joinRefusal(errorCode, request.memberId));
      else if (host === undefined || host.kind === "classic") this.join(id, request, reply);
      else if (!(host instanceof HostedConsumerGroup)) {
        reply(joinRefusal(kafkaErrors.INCONSISTENT_GROUP_PROTOCOL, request.memberId));
      } else if (host.isEmpty) {
        this.#write(id, { records: this.#store!.records(id).deletions() }, (problem) => {
          if (problem !== 0) return reply(joinRefusal(problem, request.memberId));
          if (this.#entries.get(id)?.host === host && host.isEmpty) {
            host.end();
            this.#put(id, this.#hosts.classic(id));
          }
          this.join(id, request, reply);
        });
      } else host.join(request, memberIdFor(request, this.ports.newId()), reply);
    });
  }

  sync(id: string, request: SyncRequest, reply: (answer: SyncAnswer) => void): void {
    const host = this.#entries.get(id)?.host;
    if (host instanceof HostedConsumerGroup) {
      return this.#inTurn((errorCode) => {
        if (errorCode !== 0) return reply(syncRefusal(errorCode));
        // The group may have been converted to a classic group meanwhile.
        if (this.#entries.get(id)?.host === host) host.sync(request, reply);
        else this.sync(id, request, reply);
      });
    }
    if (!(host instanceof HostedClassicGroup)) return reply(syncRefusal(kafkaErrors.UNKNOWN_MEMBER_ID));
    host.group.sync(request, this.#nowMs(), reply);
    this.#settle(id);
  }

  heartbeat(id: string, who: Committer): number {
    const host = this.#entries.get(id)?.host;
    if (host instanceof HostedConsumerGroup) return host.classicHeartbeat(who);
    return this.group(id)?.heartbeat(who, this.#nowMs()) ?? kafkaErrors.UNKNOWN_MEMBER_ID;
  }

  leave(id: string, who: Identity, reply: (errorCode: number) => void): void {
    const host = this.#entries.get(id)?.host;
    if (host instanceof HostedConsumerGroup) {
      return this.#inTurn((errorCode) => {
        if (errorCode !== 0) reply(errorCode);
        else if (this.#entries.get(id)?.host === host) host.leave(who, reply);
        else this.leave(id, who, reply);
      });
    }
    if (!(host instanceof HostedClassicGroup)) return reply(kafkaErrors.UNKNOWN_MEMBER_ID);
    const errorCode = host.group.leave(who, this.#nowMs());
    this.#settle(id);
    reply(errorCode);
  }

  /** Handles a ConsumerGroupHeartbeat. Calls `reply` once all of its changes are committed. */
  consumerHeartbeat(id: string, request: ConsumerHeartbeat, reply: (answer: HeartbeatAnswer) => void): void {
    this.#inTurn((errorCode) => {
      if (errorCode !== 0) return reply(refusal(errorCode));
      const host = this.#entries.get(id)?.host;
      if (host instanceof HostedConsumerGroup) host.heartbeat(request, reply);
      else this.#convert(id, request, reply);
    });
  }

  /** The first member with the `consumer` protocol joins. The group keeps its members and offsets. */
  #convert(id: string, request: ConsumerHeartbeat, reply: (answer: HeartbeatAnswer) => void): void {
    const former = this.#entries.get(id)?.host;
    if (request.memberEpoch !== 0) {
      const why =
        former === undefined ? `group ${id} does not exist` : `group ${id} does not use the consumer protocol`;
      return reply(refusal(kafkaErrors.GROUP_ID_NOT_FOUND, why));
    }
    const host = this.#hosts.consumer(id);
    const topicOf = this.ports.clusterOf(id).topic;
    const problem = takeOver(host.group, { id, former, topicOf, nowMs: this.#nowMs() });
    const answer = problem ?? host.group.heartbeat(request, this.#nowMs());
    if (answer.errorCode !== 0) return reply(answer);
    this.#put(id, host);
    host.change(
      () => answer,
      (errorCode) => reply(errorCode === 0 ? answer : refusal(errorCode)),
      {
        records: this.#store!.records(id).deletions(),
        // Classic members that are waiting for a response rejoin, and learn which partitions they keep.
        onAppended: () => former?.end(kafkaErrors.REBALANCE_IN_PROGRESS),
        onRefused: () => {
          host.end();
          if (former !== undefined) this.#put(id, former);
        },
      },
    );
    host.lookForTopics(request);
  }

  /**
   * Kafka's error code for a client that fetches offsets.
   * @param who  null and −1 if the client does not specify a member.
   */
  fetchProblem(id: string, { memberId, memberEpoch }: { memberId: string | null; memberEpoch: number }): number {
    if (memberId === null && memberEpoch < 0) return 0;
    return this.consumerGroup(id)?.fetchProblem({ memberId: memberId ?? "", memberEpoch }) ?? 0;
  }

  /** Calls `done` with 0 when the offsets are committed to the log, otherwise with an error code. */
  commit(id: string, who: Committer, { commits, done }: { commits: Commits; done: (errorCode: number) => void }): void {
    const known = this.#entries.get(id);
    if (known === undefined && who.generationId >= 0) return done(kafkaErrors.ILLEGAL_GENERATION);
    const { host } = known ?? this.#add(id);
    const problem = host.commitProblem(who, commits, this.#nowMs());
    const growthBytes = problem === 0 && commits.length > 0 ? this.#store!.offsets.growthOf(id, commits) : null;
    if (growthBytes !== null && this.#admits(id, growthBytes, "stored")) {
      return this.#write(id, { offsets: commits, growthBytes }, done);
    }
    this.#settle(id);
    done(growthBytes === null ? problem : kafkaErrors.INVALID_COMMIT_OFFSET_SIZE);
  }

  /** Like `commit`, but the offsets take effect when the producer's transaction commits. */
  commitInTransaction(id: string, commit: TransactionalCommit): void {
    if (!this.#entries.has(id) && commit.who.generationId >= 0) return commit.done(kafkaErrors.ILLEGAL_GENERATION);
    this.#stage(id, commit, null);
  }

  /** The first offsets in a transaction need a guard, which requires verification by its coordinator. */
  #stage(id: string, commit: TransactionalCommit, guard: VerificationGuard | null): void {
    const { who, commits, producer, takePart } = commit;
    if (this.#store === null || this.hasEnded) return commit.done(kafkaErrors.NOT_COORDINATOR);
    const done = (errorCode: number): void => {
      commit.done(errorCode);
      this.#settle(id);
    };
    const { host } = this.#entries.get(id) ?? this.#add(id);
    const problem = host.transactionalCommitProblem(who, commits);
    if (problem !== 0 || commits.length === 0) return done(problem);
    const growthBytes = this.#store.offsets.growthOf(id, commits);
    if (!this.#admits(id, growthBytes, "stored")) return done(kafkaErrors.INVALID_COMMIT_OFFSET_SIZE);
    // INVALID_COMMIT_OFFSET_SIZE is fatal for a producer. It retries after the error below, and other transactions free
    // their memory meanwhile.
    if (!this.#admits(id, stagedCommitsBytes(id, commits), "temporary"))
      return done(kafkaErrors.COORDINATOR_NOT_AVAILABLE);
    this.#store.stage(id, {
      producer: { ...producer, guard },
      commits,
      done,
      onUnverified: (fresh) =>
        void takePart().then((errorCode) => (errorCode === 0 ? this.#stage(id, commit, fresh) : done(errorCode))),
    });
  }

  /**
   * Writes the marker of a producer's transaction. Calls `done` with 0 when the marker is committed and the
   * transaction's offsets are applied or discarded; otherwise with an error code for the transaction coordinator.
   */
  endTransaction(end: TransactionEnd, options: MarkerOptions, done: (errorCode: number) => void): void {
    if (this.#store === null || this.hasEnded) return done(kafkaErrors.NOT_LEADER_OR_FOLLOWER);
    const onEnded = (groups: ReadonlySet<string>): void => groups.forEach((id) => this.#settle(id));
    this.#store.endTransaction(end, options, { done, onEnded });
  }

  /** Deletes a group without members, with its offsets. */
  delete(id: string, done: (errorCode: number) => void): void {
    this.#inTurn((errorCode) => {
      const entry = this.#entries.get(id);
      if (errorCode !== 0) done(errorCode);
      else if (entry === undefined) done(kafkaErrors.GROUP_ID_NOT_FOUND);
      else if (!entry.host.isEmpty) done(kafkaErrors.NON_EMPTY_GROUP);
      else if (entry.host instanceof HostedShareGroup) this.shares.delete(id, entry.host, done);
      else this.#drop(id, entry, done);
    });
  }

  /** Deletes offsets, unless the group's members are subscribed to their topic. Each has an error code of its own. */
  deleteOffsets(
    id: string,
    asked: readonly TopicPartition[],
    done: (errors: number | readonly number[]) => void,
  ): void {
    const host = this.#entries.get(id)?.host;
    if (host === undefined || host.kind === "share") return done(kafkaErrors.GROUP_ID_NOT_FOUND);
    const read = host.readTopics();
    if (read === null) return done(kafkaErrors.NON_EMPTY_GROUP);
    const errors = asked.map(({ topic }) => (read.has(topic) ? kafkaErrors.GROUP_SUBSCRIBED_TO_TOPIC : 0));
    const offsets = asked.filter((_, at) => errors[at] === 0);
    this.#forget(id, offsets, (errorCode) => done(errorCode === 0 ? errors : errorCode));
  }

  /** Topics were created or deleted, or their partition counts changed. */
  onTopicsChanged(topics: ReadonlySet<string>): void {
    for (const { host } of this.#entries.values()) {
      if (host instanceof HostedConsumerGroup) host.onTopicsChanged(topics);
      if (host instanceof HostedShareGroup && [...host.readTopics()].some((name) => topics.has(name))) host.refresh();
    }
  }

  /** Deletes the offsets of topics that no longer exist. */
  forget(isGone: (topic: string, topicId: TopicId) => boolean): void {
    this.#inTurn((errorCode) => {
      if (errorCode !== 0) return;
      const { offsets } = this.#store!;
      for (const [id, { host }] of this.#entries) {
        if (host instanceof HostedShareGroup) host.forget(isGone);
        const gone = this.#store!.offsetsOf(id).filter((at) => {
          const values = [offsets.of(id).get(at), ...offsets.staged.at(id, at).map(({ value }) => value)];
          // A pending write may belong to a new topic of the same name.
          const isPending = this.#store!.isPending(id, at);
          return !isPending && values.every((value) => value === undefined || isGone(at.topic, value.topicId));
        });
        this.#forget(id, gone, () => {});
      }
    });
  }

  /** Deletes offsets that were not used for `retentionMs`, and groups that have neither members nor offsets left. */
  expire(retentionMs: number, mirroredUntil?: MirroredUntil): void {
    this.#inTurn((errorCode) => {
      if (errorCode !== 0) return;
      const before = this.ports.clock.now() - retentionMs;
      for (const [id, entry] of this.#entries) {
        // An open transaction with an offset for the partition preserves the committed offset, because it may abort.
        const offsets = this.#expired(id, entry.host, { before, mirroredUntil }).filter(
          (at) => !this.#store!.isPending(id, at) && !this.isUnstable(id, at),
        );
        // The state of a share group never expires.
        const isLeft = entry.host.isEmpty && entry.host.kind !== "share" && !this.#store!.isWriting(id);
        if (isLeft && offsets.length === this.#store!.offsetsOf(id).length) this.#drop(id, entry, () => {});
        else this.#forget(id, offsets, () => {});
      }
    });
  }

  #expired(
    id: string,
    host: HostedGroup,
    by: { before: number; mirroredUntil: MirroredUntil | undefined },
  ): TopicPartition[] {
    const read = host.isSettled ? host.readTopics() : null;
    if (read === null) return [];
    const { emptySinceMs } = host;
    return this.#store!.offsets.of(id).matching((topic, { topicId, commitTimestamp }) => {
      const usedAtMs = Math.max(emptySinceMs, commitTimestamp, by.mirroredUntil?.get(topicId) ?? commitTimestamp);
      return !read.has(topic) && usedAtMs <= by.before;
    });
  }

  /** Calls `act` with 0 when all earlier writes are in the log, so that the writes of `act` come next. */
  #inTurn(act: (errorCode: number) => void): void {
    if (this.#store === null || this.hasEnded) return act(kafkaErrors.NOT_COORDINATOR);
    this.#store.inTurn(act);
  }

  /** Deletes a group and all its offsets. */
  #drop(id: string, entry: Entry, done: (errorCode: number) => void): void {
    const offsets = this.#store!.offsetsOf(id).map((at) => ({ ...at, value: null }));
    const records = this.#store!.records(id).deletions();
    this.#write(id, { offsets, records }, (errorCode) => {
      // A member may have joined, or committed, while the deletion was written.
      const isGone = this.#entries.get(id) === entry && entry.host.isEmpty && this.#store!.isUnknown(id);
      if (errorCode === 0 && isGone) this.#remove(id, entry);
      done(errorCode);
    });
  }

  #forget(id: string, offsets: readonly TopicPartition[], done: (errorCode: number) => void): void {
    if (offsets.length === 0) return done(0);
    this.#write(id, { offsets: offsets.map((at) => ({ ...at, value: null })) }, done);
  }

  /** Writes records of a group. They change its state when they are committed; then `done` gets 0. */
  #write(id: string, change: Change, done: (errorCode: number) => void): void {
    if (this.#store === null || this.hasEnded) return done(kafkaErrors.NOT_COORDINATOR);
    this.#store.write(id, change, {
      done: (errorCode) => {
        done(errorCode);
        this.#settle(id);
      },
    });
  }

  #nowMs(): number {
    return this.ports.clock.monotonic();
  }

  #add(id: string): Entry {
    return this.#put(id, this.#hosts.classic(id));
  }

  /** Stores a group under `id`, replacing any previous group. */
  #put(id: string, host: HostedGroup): Entry {
    const former = this.#entries.get(id);
    former?.deadline?.cancel();
    const entry: Entry = {
      host,
      deadline: null,
      dueMs: Number.POSITIVE_INFINITY,
      memoryBytes: former?.memoryBytes ?? 0,
      hasMembers: false,
    };
    this.#entries.set(id, entry);
    this.#measure(id, entry);
    return entry;
  }

  #turnIntoClassic(id: string, classic: GroupMetadata): void {
    this.#entries.get(id)?.host.end(kafkaErrors.UNKNOWN_MEMBER_ID);
    const host = this.#hosts.classic(id);
    host.group.restore(classic, this.#nowMs());
    this.#put(id, host);
    host.group.rebalance(this.#nowMs());
    this.#settle(id);
  }

  /** Whether a group may grow by `bytes`. A group that has stored nothing and has no member yet is a new one. */
  #admits(id: string, bytes: number, lifetime: "stored" | "temporary"): boolean {
    if (bytes <= 0) return true;
    const isNew = this.#store!.isUnknown(id) && this.#entries.get(id)?.host.isEmpty !== false;
    const { memory } = this.ports;
    if (isNew) return memory.admitsNew(bytes);
    return lifetime === "stored" ? memory.admitsGrowth(bytes) : memory.admitsToLimit(bytes);
  }

  /** Updates the estimate of a group's memory. */
  #measure(id: string, entry: Entry): void {
    const bytes = groupBytes(id, entry.host, this.#store!.records(id).memoryBytes);
    this.#entryBytes += bytes - entry.memoryBytes;
    entry.memoryBytes = bytes;
  }

  #remove(id: string, entry: Entry): void {
    entry.deadline?.cancel();
    entry.host.end(kafkaErrors.UNKNOWN_MEMBER_ID);
    this.#entries.delete(id);
    this.#entryBytes -= entry.memoryBytes;
  }

  /** Sets the group's next deadline. Removes a group that has no state left. */
  #settle(id: string): void {
    const entry = this.#entries.get(id);
    if (entry === undefined || this.hasEnded) return;
    if (entry.host.isUnused && this.#store!.isUnknown(id)) return this.#remove(id, entry);
    this.#measure(id, entry);
    if (!entry.hasMembers && !entry.host.isEmpty) this.mirrored.markMoved(id);
    entry.hasMembers = !entry.host.isEmpty;
    const dueMs = entry.host.nextDeadlineMs;
    if (dueMs >= entry.dueMs) return;
    entry.deadline?.cancel();
    entry.dueMs = dueMs;
    entry.deadline = this.ports.deadlines.after(Math.max(0, dueMs - this.#nowMs()), () => {
      entry.deadline = null;
      // No further deadline is set until the group has advanced.
      entry.dueMs = Number.NEGATIVE_INFINITY;
      // A silent member may be sending its heartbeats to a new coordinator, so its removal needs a leader check.
      const isEveryMemberWaiting = this.group(id)?.members.every(({ isWaiting }) => isWaiting) ?? false;
      if (isEveryMemberWaiting || entry.host.nextDeadlineMs > this.#nowMs()) this.#advanceInTurn(id, entry);
      else this.#timeouts.add(() => this.#advanceInTurn(id, entry));
    });
  }

  /** Consumer and share groups change only through the log, so they wait until it accepts appends. */
  #advanceInTurn(id: string, entry: Entry): void {
    if (entry.host.kind === "classic") this.#advance(id, entry);
    else this.#inTurn(() => this.#advance(id, entry));
  }

  #advance(id: string, entry: Entry): void {
    entry.dueMs = Number.POSITIVE_INFINITY;
    if (this.hasEnded || this.#entries.get(id) !== entry) return;
    entry.host.advance(this.#nowMs());
    this.#settle(id);
  }

  protected override async read(replica: HostedReplica, meter: LoadMeter): Promise<void> {
    const { clock, logger, rewriteBytesMin: bytesMin, rewriteDeleteDelayMs: deleteDelayMs } = this.ports;
    const stored = await readStoredGroups(replica, { clock, logger, meter, isWanted: () => !this.hasEnded });
    if (stored === null) return;
    this.#store = new GroupStore({ clock, logger, bytesMin, deleteDelayMs }, { replica, epoch: this.epoch, stored });
    try {
      this.#restore(stored, meter);
    } catch (error) {
      this.unload();
      this.#store = null;
      throw error;
    }
    // The store has the groups now. References here would outlive deleted groups.
    stored.groups.clear();
    this.takeOverMemory(meter);
    this.ports.onLoaded();
  }

  /** Restores the state that an earlier coordinator wrote. */
  #restore(stored: StoredGroups, meter: LoadMeter): void {
    const ids = new Set([...stored.offsets.groups(), ...stored.groups.keys()]);
    let count = 0;
    for (const id of ids) {
      const host = stored.groups.has(id) ? this.#hosts.restored(id, stored) : null;
      this.#put(id, host ?? this.#hosts.classic(id));
      this.#settle(id);
      meter.hold(this.memoryBytes, this.#store!.offsetBytes + (this.#entryBytes * ids.size) / ++count);
    }
  }
}
