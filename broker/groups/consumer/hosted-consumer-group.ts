import type { Clock } from "#base/clock.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import type { StoredRecord } from "../../coordination/coordinator-log.ts";
import type { GroupMetadata } from "../classic/group-metadata.ts";
import type { Identity, JoinRequest, SyncRequest } from "../classic/group-state.ts";
import { type JoinAnswer, joinRefusal, type SyncAnswer, syncRefusal } from "../classic/member.ts";
import { type AdmitsGrowth, GROUP_BYTES } from "../group-memory.ts";
import { groupRecord } from "../group-records.ts";
import type { GroupStore } from "../group-store.ts";
import { ifRefused, LoggedChanges, type WrittenBefore } from "../logged-changes.ts";
import type { Commits, Committer, HostedGroup } from "../hosted-group.ts";
import { ClassicMembers } from "./classic-members-state.ts";
import type { ConsumerGroupChange } from "./group-changes.ts";
import { consumerGroupRecord } from "./consumer-group-records.ts";
import { ConsumerGroup, type ConsumerGroupPorts } from "./consumer-group-state.ts";
import { type ConsumerHeartbeat, type HeartbeatAnswer, refusal } from "./heartbeat.ts";
import { downgraded } from "./migration-state.ts";
import { RegexResolution } from "./regex-resolution.ts";

/** What a group needs to know of its cluster. */
export interface ClusterOfGroup extends ConsumerGroupPorts {
  /** The names of all topics. */
  topicNames(): Iterable<string>;
}

export interface HostedConsumerPorts {
  readonly clock: Clock;
  readonly store: GroupStore;
  readonly cluster: ClusterOfGroup;
  readonly admits: AdmitsGrowth;
  /** The group has changed, or could not: its deadline may be another one. */
  settle(): void;
  /** Calls `done` with 0 if no other broker was the coordinator `ageMs` ago, else with an error code for the client. */
  whenNewestFor(ageMs: number, done: (errorCode: number) => void): void;
  /** The most members that a classic group may have. */
  classicMembersMax(): number;
  /** The group has classic members only, and is one of theirs from now on. */
  turnInto(classic: GroupMetadata): void;
}

/** A group of KIP-848 at its coordinator. It changes as `LoggedChanges` says. */
export class HostedConsumerGroup implements HostedGroup {
  readonly kind = "consumer";
  readonly id: string;
  readonly group: ConsumerGroup;
  /** Those that speak the classic protocol. */
  readonly #classic: ClassicMembers;
  readonly #ports: HostedConsumerPorts;
  readonly #regexes: RegexResolution;
  readonly #changes: LoggedChanges<ConsumerGroupChange>;
  /** By the wall clock; null while it has members. */
  #emptySinceMs: number | null;
  /** What it becomes once its records are in the log. */
  #turning: GroupMetadata | null = null;
  /** The log has rejected the reaction to a change of topics. */
  #isRefreshDue = false;
  #hasEnded = false;

  constructor(id: string, ports: HostedConsumerPorts) {
    this.id = id;
    this.#ports = ports;
    this.group = new ConsumerGroup(ports.cluster, ports.admits);
    this.#classic = new ClassicMembers(this.group, (name) => ports.cluster.topic(name));
    this.#emptySinceMs = ports.clock.now();
    this.#changes = new LoggedChanges(id, this.group, {
      clock: ports.clock,
      store: ports.store,
      recordOf: (change, nowMs) => consumerGroupRecord(id, change, nowMs),
      instead: (nowMs) => this.#classicAgain(nowMs),
      whenNewest: (done) => ports.whenNewestFor(this.group.limits.sessionTimeoutMs / 2, done),
      onAppended: () => this.#onAppended(),
      settle: () => ports.settle(),
    });
    this.#regexes = new RegexResolution({
      clock: ports.clock,
      topicNames: () => ports.cluster.topicNames(),
      onResolved: (found) => {
        const resolveAgain = ifRefused(() => this.#regexes.onTopicsChanged());
        this.inTurn(() => this.group.resolve(found, this.#nowMs()), resolveAgain);
      },
    });
  }

  /** Goes on with what an earlier coordinator has written. */
  restore(changes: readonly ConsumerGroupChange[]): void {
    for (const change of changes) this.group.tables.apply(change);
    if (!this.isEmpty) this.#emptySinceMs = null;
    this.group.restart(this.#nowMs());
    this.#ports.clock.soon(() => this.#refresh());
  }

  get memoryBytes(): number {
    return GROUP_BYTES.consumer + this.group.tables.memoryBytes;
  }

  get isEmpty(): boolean {
    return this.group.members.size === 0;
  }

  get isUnused(): boolean {
    return this.isEmpty && this.group.epoch === 0;
  }

  /** No record has it. After a change of the coordinator the time begins anew. */
  get emptySinceMs(): number {
    return this.#emptySinceMs ?? Number.NEGATIVE_INFINITY;
  }

  get isSettled(): boolean {
    return true;
  }

  readTopics(): ReadonlySet<string> {
    return this.group.tables.topicNames();
  }

  get nextDeadlineMs(): number {
    return Math.max(this.#isRefreshDue ? 0 : this.group.nextDeadlineMs, this.#changes.retryAtMs);
  }

  /** Has time pass, in turn. */
  advance(): void {
    if (this.#isRefreshDue) this.#refresh();
    this.inTurn(() => this.group.advance(this.#nowMs()));
  }

  /** These topics have appeared, have gone, or have other partitions. */
  onTopicsChanged(topics: ReadonlySet<string>): void {
    this.#regexes.onTopicsChanged();
    if (this.group.readsAnyOf(topics)) this.#refresh();
  }

  #refresh(): void {
    this.#isRefreshDue = false;
    const refreshAgain = ifRefused(() => (this.#isRefreshDue = true));
    this.inTurn(() => this.group.refresh(this.#nowMs()), refreshAgain);
  }

  /** A heartbeat comes, in turn. */
  heartbeat(request: ConsumerHeartbeat, reply: (answer: HeartbeatAnswer) => void): void {
    const beat = (): HeartbeatAnswer => this.group.heartbeat(request, this.#nowMs());
    this.change(beat, (errorCode, answer) => reply(errorCode === 0 ? answer : refusal(errorCode)));
    this.lookForTopics(request);
  }

  /** Has the member's regular expression resolved, if it is time. */
  lookForTopics({ memberId, sees }: ConsumerHeartbeat): void {
    const regex = this.group.members.get(memberId)?.topicRegex ?? null;
    if (regex !== null) this.#regexes.look(this.group.tables, regex, sees);
  }

  /** A classic member joins, in turn. @param newId  its id, if it brings none. */
  join(request: JoinRequest, newId: string, reply: (answer: JoinAnswer) => void): void {
    if (this.group.limits.migrationPolicy === "disabled") {
      return reply(joinRefusal(kafkaErrors.INCONSISTENT_GROUP_PROTOCOL, request.memberId));
    }
    this.change(
      () => this.#classic.join(request, { newId, nowMs: this.#nowMs() }),
      (errorCode, answer) => reply(errorCode === 0 ? answer : joinRefusal(errorCode, request.memberId)),
    );
  }

  /** A classic member asks for its partitions, in turn. */
  sync(request: SyncRequest, reply: (answer: SyncAnswer) => void): void {
    this.change(
      () => this.#classic.sync(request, this.#nowMs()),
      (errorCode, answer) => reply(errorCode === 0 ? answer : syncRefusal(errorCode)),
    );
  }

  /** The heartbeat of a classic member. Returns Kafka's error code. */
  classicHeartbeat(who: Committer): number {
    const errorCode = this.#classic.heartbeat(who, this.#nowMs());
    this.#ports.settle();
    return errorCode;
  }

  /** Has a member leave, whatever its protocol, in turn. */
  leave(who: Identity, reply: (errorCode: number) => void): void {
    const member = this.#classic.leaving(who);
    if (typeof member === "number") return reply(member);
    this.change(() => this.group.remove([member]), reply);
  }

  inTurn(act: () => void, before?: WrittenBefore): void {
    this.#ports.store.inTurn((errorCode) => {
      if (errorCode === 0 && !this.#hasEnded) this.change(act, () => {}, before);
    });
  }

  /** See `LoggedChanges.change`. */
  change<T>(act: () => T, done: (errorCode: number, result: T) => void, before?: WrittenBefore): void {
    this.#changes.change(act, done, before);
  }

  /** The group turns back when its last member of KIP-848 has gone and classic ones are left. */
  #classicAgain(nowMs: number): readonly StoredRecord[] | null {
    const { migrationPolicy } = this.group.limits;
    const mayTurn = migrationPolicy === "bidirectional" || migrationPolicy === "downgrade";
    const fits = this.group.members.size <= this.#ports.classicMembersMax();
    this.#turning = mayTurn && fits ? downgraded(this.group, (name) => this.#ports.cluster.topic(name), nowMs) : null;
    if (this.#turning === null) return null;
    return [...this.#ports.store.records(this.id).deletions(), groupRecord(this.id, this.#turning)];
  }

  #onAppended(): void {
    if (!this.isEmpty) this.#emptySinceMs = null;
    else this.#emptySinceMs ??= this.#ports.clock.now();
    if (this.#turning !== null) this.#ports.turnInto(this.#turning);
  }

  commitProblem(who: Committer, commits: Commits): number {
    if (who.generationId < 0 && this.isEmpty) return 0;
    return this.#problemOf(who, commits);
  }

  transactionalCommitProblem(who: Committer, commits: Commits): number {
    const isNonMember = who.generationId === -1 && who.memberId === "" && who.instanceId === null;
    return isNonMember ? 0 : this.commitProblem(who, commits);
  }

  #problemOf({ memberId, generationId: memberEpoch }: Committer, commits: Commits): number {
    const current = this.group.currentOf(memberId);
    if (current === undefined) return kafkaErrors.UNKNOWN_MEMBER_ID;
    if (memberEpoch > current.epoch) return this.group.staleCode(memberId);
    for (const { partition, value } of commits) {
      const problem = this.group.commitProblem({ memberId, memberEpoch }, { topic: value.topicId, partition });
      if (problem !== 0) return problem;
    }
    return 0;
  }

  end(): void {
    this.#hasEnded = true;
  }

  #nowMs(): number {
    return this.#ports.clock.monotonic();
  }
}
