import { assert } from "#base/assert.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import { stringBytes } from "../../client-state/state-kinds.ts";
import { withRecords } from "../group-memory.ts";
import type { GroupMetadata } from "./group-metadata.ts";
import {
  classicMemberBytes,
  type JoinAnswer,
  joinRefusal,
  Member,
  memberIdFor,
  type MemberParts,
  NOTHING,
  type SyncAnswer,
  syncRefusal,
} from "./member.ts";
import { chooseProtocol, hasCommonProtocol } from "./protocol-choice.ts";
import { Roster } from "./roster.ts";

/** Kafka's names. A Dead group does not exist any more. */
export type GroupState = "Empty" | "PreparingRebalance" | "CompletingRebalance" | "Stable" | "Dead";

export interface JoinRequest extends MemberParts {
  /** "" for a new member. */
  readonly memberId: string;
  readonly protocolType: string;
  /** The client supports being assigned a member id first and joining with it (JoinGroup v4 and later). */
  readonly takesIdFirst: boolean;
  /** The client understands `skipAssignment` (JoinGroup v9 and later). */
  readonly canSkipAssignment: boolean;
}

/** A member's id, and the instance id of a static member. */
export interface Identity {
  readonly memberId: string;
  readonly instanceId: string | null;
}

export interface SyncRequest extends Identity {
  readonly generationId: number;
  /** Null if the client does not send it. */
  readonly protocolType: string | null;
  readonly protocolName: string | null;
  readonly assignments: readonly { readonly memberId: string; readonly assignment: Uint8Array }[];
}

/** One object serves all groups of a partition. */
export interface GroupPorts {
  /** A unique id. */
  newId(): string;
  /** Wall clock, milliseconds. */
  now(): number;
  /** Writes the group to the coordinator's log. Calls `done` with 0 when that is committed, else with an error code. */
  persist(group: string, metadata: GroupMetadata, done: (errorCode: number, nowMs: number) => void): void;
  /** Whether the group may use `bytes` more memory. */
  admits(group: string, bytes: number): boolean;
}

/** Assignments up to this size are always accepted, so that a group can rebalance at the limit. */
const SMALL_ASSIGNMENT_BYTES = 256;

export interface GroupLimits {
  readonly membersMax: number;
  /** How long the first generation of a group waits for more members. */
  readonly initialDelayMs: number;
}

/**
 * One consumer group with the classic protocol: its members, its generation and their assignments. It has no clock:
 * every call passes the time in monotonic milliseconds, and `advance` must be called at `nextDeadlineMs`. Requests pass
 * a `reply` function, which may be called later.
 *
 * Source: KIP-62, KIP-134, KIP-345, KIP-394, KIP-559, KIP-814; Kafka protocol guide.
 */
export class Group {
  readonly id: string;
  readonly #ports: GroupPorts;
  readonly #limits: () => GroupLimits;
  readonly #roster = new Roster();
  #state: GroupState = "Empty";
  #generation = 0;
  #protocolType: string | null = null;
  #protocol: string | null = null;
  #changedAt: number;
  /** When the group stops waiting for members to join, or for the leader's assignments. */
  #phaseEndsMs = Number.POSITIVE_INFINITY;
  /** How much longer the first generation may wait while new members keep joining. Null in later generations. */
  #extensionMs: number | null = null;
  #hasNewcomers = false;
  /** The leader's assignments are being written to the log. */
  #isPersisting = false;

  constructor(id: string, ports: GroupPorts, limits: () => GroupLimits) {
    this.id = id;
    this.#ports = ports;
    this.#limits = limits;
    this.#changedAt = ports.now();
  }

  get state(): GroupState {
    return this.#state;
  }

  get generation(): number {
    return this.#generation;
  }

  /** Null in a group that never had members, only committed offsets. */
  get protocolType(): string | null {
    return this.#protocolType;
  }

  get protocol(): string | null {
    return this.#protocol;
  }

  /** The wall-clock time of the last state change. */
  get changedAt(): number {
    return this.#changedAt;
  }

  get members(): readonly Member[] {
    return this.#roster.all();
  }

  get isEmpty(): boolean {
    return this.#state === "Empty" && this.#roster.places === 0;
  }

  /** The memory of the members, and of the names that they chose. */
  get memoryBytes(): number {
    return this.#roster.memoryBytes + stringBytes(this.#protocolType) + stringBytes(this.#protocol);
  }

  /** Restores the state that an earlier coordinator wrote. The sessions of all members restart. */
  restore(metadata: GroupMetadata, nowMs: number): void {
    this.#generation = metadata.generation;
    this.#protocolType = metadata.protocolType === "" ? null : metadata.protocolType;
    this.#protocol = metadata.protocol;
    this.#changedAt = metadata.currentStateTimestamp;
    for (const kept of metadata.members) {
      const member = new Member(kept.memberId, {
        instanceId: kept.groupInstanceId,
        clientId: kept.clientId,
        clientHost: kept.clientHost,
        sessionTimeoutMs: kept.sessionTimeout,
        rebalanceTimeoutMs: kept.rebalanceTimeout,
        protocols: [{ name: metadata.protocol ?? "", metadata: kept.subscription }],
      });
      member.assignment = new Uint8Array(kept.assignment);
      this.#roster.add(member);
      this.#keepAlive(member, nowMs);
    }
    this.#roster.leader = metadata.leader;
    this.#state = metadata.members.length === 0 ? "Empty" : "Stable";
  }

  /** Makes all members rejoin. */
  rebalance(nowMs: number): void {
    if (this.#state === "Stable") this.#prepare(nowMs);
  }

  /** The group is deleted, or another broker coordinates it. Waiting members get the error code. */
  end(errorCode: number): void {
    this.#state = "Dead";
    for (const member of this.#roster.all()) this.#dismiss(member, errorCode);
  }

  /** When `advance` has to be called, in monotonic milliseconds. */
  get nextDeadlineMs(): number {
    return Math.min(this.#phaseEndsMs, this.#roster.nextExpiryMs());
  }

  /** Removes members whose session has timed out, and ends phases whose deadline has passed. */
  advance(nowMs: number): void {
    if (this.#roster.expirePromises(nowMs)) this.#joinIfComplete(nowMs);
    for (const member of this.#roster.all()) {
      if (!member.isWaiting && member.aliveUntilMs <= nowMs) this.#remove(member, nowMs);
    }
    if (this.#phaseEndsMs > nowMs) return;
    if (this.#state === "PreparingRebalance") this.#onJoinsEnd(nowMs);
    else if (this.#state === "CompletingRebalance") this.#onAssignmentsEnd(nowMs);
  }

  join(request: JoinRequest, nowMs: number, reply: (answer: JoinAnswer) => void): void {
    const problem = this.#joinProblem(request) || this.#memoryProblem(request);
    if (problem !== 0) return reply(joinRefusal(problem, request.memberId));
    if (request.memberId !== "") return this.#joinAsKnown(request, nowMs, reply);
    const id = memberIdFor(request, this.#ports.newId());
    const former = request.instanceId === null ? undefined : this.#roster.ofInstance(request.instanceId);
    if (former !== undefined) return this.#replace(former, { id, request, reply }, nowMs);
    if (request.instanceId === null && request.takesIdFirst) {
      this.#roster.promise(id, nowMs + request.sessionTimeoutMs);
      return reply(joinRefusal(kafkaErrors.MEMBER_ID_REQUIRED, id));
    }
    this.#admit(id, request, { nowMs, reply });
  }

  /** Replies with a member's assignment, when the leader has sent all assignments and they are committed. */
  sync(request: SyncRequest, nowMs: number, reply: (answer: SyncAnswer) => void): void {
    const problem = this.#syncProblem(request);
    if (problem !== 0) return reply(syncRefusal(problem));
    const member = this.#roster.get(request.memberId)!;
    this.#keepAlive(member, nowMs);
    if (this.#state === "Stable") return reply(this.#assignmentOf(member));
    member.answerSync(syncRefusal(kafkaErrors.REBALANCE_IN_PROGRESS));
    member.onSynced = reply;
    if (member.id === this.#roster.leader && !this.#isPersisting) this.#assign(request.assignments, nowMs);
  }

  /** Extends a member's session. Returns Kafka's error code. */
  heartbeat(who: Identity & { readonly generationId: number }, nowMs: number): number {
    const problem = this.#identityProblem(who);
    if (problem !== 0) return problem;
    if (who.generationId !== this.#generation) return kafkaErrors.ILLEGAL_GENERATION;
    this.#keepAlive(this.#roster.get(who.memberId)!, nowMs);
    return this.#state === "PreparingRebalance" ? kafkaErrors.REBALANCE_IN_PROGRESS : 0;
  }

  /** Removes a member. A static member may be identified by its instance id alone. Returns Kafka's error code. */
  leave(who: Identity, nowMs: number): number {
    if (who.instanceId === null && this.#roster.forgetPromise(who.memberId)) {
      this.#joinIfComplete(nowMs);
      return 0;
    }
    const named = who.memberId === "" && who.instanceId !== null ? this.#roster.ofInstance(who.instanceId) : undefined;
    const problem = named === undefined ? this.#identityProblem(who) : 0;
    if (problem !== 0) return problem;
    this.#remove(named ?? this.#roster.get(who.memberId)!, nowMs);
    return 0;
  }

  /** Kafka's error code for a commit by `who`. Generation −1 without a member id: a consumer that has not joined. */
  commitProblem(who: Identity & { readonly generationId: number }, nowMs: number): number {
    const isMember = who.generationId >= 0 || who.memberId !== "" || who.instanceId !== null;
    if (!isMember) return this.#state === "Empty" ? 0 : kafkaErrors.UNKNOWN_MEMBER_ID;
    if (who.generationId < 0 && this.#state === "Empty") return 0;
    const problem = this.#identityProblem(who);
    if (problem !== 0) return problem;
    if (who.generationId !== this.#generation) return kafkaErrors.ILLEGAL_GENERATION;
    this.#keepAlive(this.#roster.get(who.memberId)!, nowMs);
    // In the new generation, the partitions may belong to another member.
    return this.#state === "CompletingRebalance" ? kafkaErrors.REBALANCE_IN_PROGRESS : 0;
  }

  /**
   * Kafka's error code for a transactional commit by `who`. Old clients send no member id even if they are members.
   * Members may commit while they wait for their assignments (KIP-447).
   */
  transactionalCommitProblem(who: Identity & { readonly generationId: number }): number {
    const isMember = who.generationId >= 0 || who.memberId !== "" || who.instanceId !== null;
    if (!isMember || (who.generationId < 0 && this.#state === "Empty")) return 0;
    const problem = this.#identityProblem(who);
    if (problem !== 0) return problem;
    return who.generationId === this.#generation ? 0 : kafkaErrors.ILLEGAL_GENERATION;
  }

  metadata(): GroupMetadata {
    const isStable = this.#protocol !== null;
    return {
      protocolType: this.#protocolType ?? "",
      generation: this.#generation,
      protocol: this.#protocol,
      leader: isStable ? this.#roster.leader : null,
      currentStateTimestamp: this.#changedAt,
      members: this.#roster.all().map((member) => member.stored(this.#protocol)),
    };
  }

  #joinProblem({ protocolType, protocols, memberId, instanceId }: JoinRequest): number {
    const names = protocols.map(({ name }) => name);
    if (protocolType === "" || names.length === 0) return kafkaErrors.INCONSISTENT_GROUP_PROTOCOL;
    const staying = this.#roster.all().filter(({ id, parts }) => {
      const isItself = id === memberId || (instanceId !== null && parts.instanceId === instanceId);
      return !isItself;
    });
    if (staying.length > 0 && (protocolType !== this.#protocolType || !hasCommonProtocol(staying, names))) {
      return kafkaErrors.INCONSISTENT_GROUP_PROTOCOL;
    }
    const isIn = this.#roster.get(memberId) !== undefined || this.#roster.isPromised(memberId);
    const isReplacing = instanceId !== null && this.#roster.ofInstance(instanceId) !== undefined;
    if (!isIn && !isReplacing && this.#roster.places >= this.#limits().membersMax) {
      return memberId === "" ? kafkaErrors.GROUP_MAX_SIZE_REACHED : kafkaErrors.UNKNOWN_MEMBER_ID;
    }
    return 0;
  }

  /** A member that joins again with the same metadata does not grow the group, and is always admitted. */
  #memoryProblem(request: JoinRequest): number {
    const { memberId, instanceId, protocolType } = request;
    const former =
      this.#roster.get(memberId) ?? (instanceId === null ? undefined : this.#roster.ofInstance(instanceId));
    if (former === undefined && memberId !== "" && !this.#roster.isPromised(memberId)) return 0;
    const id = former?.id ?? memberIdFor(request, "");
    const before = (former === undefined ? 0 : classicMemberBytes(id, former.parts)) + stringBytes(this.#protocolType);
    const growth = classicMemberBytes(id, request) + stringBytes(protocolType) - before;
    return this.#ports.admits(this.id, growth) ? 0 : kafkaErrors.GROUP_MAX_SIZE_REACHED;
  }

  #joinAsKnown(request: JoinRequest, nowMs: number, reply: (answer: JoinAnswer) => void): void {
    const { memberId, instanceId } = request;
    if (instanceId === null && this.#roster.isPromised(memberId)) {
      return this.#admit(memberId, request, { nowMs, reply });
    }
    const problem = this.#identityProblem({ memberId, instanceId });
    if (problem !== 0) return reply(joinRefusal(problem, memberId));
    const member = this.#roster.get(memberId)!;
    this.#keepAlive(member, nowMs);
    const isUnchanged = member.offersAsBefore(request.protocols);
    const goesOn =
      this.#state === "CompletingRebalance"
        ? isUnchanged
        : this.#state === "Stable" && isUnchanged && member.id !== this.#roster.leader;
    // The member most likely lost the response to its last request.
    if (goesOn) return reply(this.#welcome(member));
    member.parts = request;
    this.#wait(member, reply);
    if (this.#state === "PreparingRebalance") this.#joinIfComplete(nowMs);
    else this.#prepare(nowMs);
  }

  #admit(id: string, request: JoinRequest, { nowMs, reply }: { nowMs: number; reply: Member["onJoined"] }): void {
    const member = new Member(id, request);
    this.#protocolType = request.protocolType;
    this.#roster.add(member);
    member.onJoined = reply;
    this.#hasNewcomers = true;
    if (this.#state === "PreparingRebalance") this.#joinIfComplete(nowMs);
    else this.#prepare(nowMs);
  }

  /** A static member has restarted and gets a new id. The group rebalances only if its protocol changes. */
  #replace(
    former: Member,
    { id, request, reply }: { id: string; request: JoinRequest; reply: (answer: JoinAnswer) => void },
    nowMs: number,
  ): void {
    const formerLeader = this.#roster.leader;
    const member = new Member(id, request);
    member.assignment = former.assignment;
    this.#roster.remove(former);
    this.#roster.add(member);
    const isLeader = formerLeader === former.id;
    this.#roster.leader = isLeader ? id : formerLeader;
    this.#dismiss(former, kafkaErrors.FENCED_INSTANCE_ID);
    this.#keepAlive(member, nowMs);
    if (this.#state !== "Stable" || chooseProtocol(this.#roster.all()) !== this.#protocol) {
      member.onJoined = reply;
      if (this.#state === "PreparingRebalance") this.#joinIfComplete(nowMs);
      else this.#prepare(nowMs);
      return;
    }
    this.#ports.persist(this.id, this.metadata(), (errorCode) => {
      if (errorCode !== 0) return reply(joinRefusal(errorCode, id));
      const welcome = this.#welcome(member);
      // A restarted leader must not compute a new assignment, because no other member rejoins. A client without
      // `skipAssignment` is therefore sent its own former member id as the leader's id, and acts as a follower.
      if (isLeader && request.canSkipAssignment) reply({ ...welcome, skipAssignment: true });
      else reply({ ...welcome, leader: formerLeader ?? "", members: [] });
    });
  }

  #wait(member: Member, reply: (answer: JoinAnswer) => void): void {
    // A client that retries has abandoned its earlier request.
    member.answerJoin(joinRefusal(kafkaErrors.REBALANCE_IN_PROGRESS, member.id));
    member.onJoined = reply;
  }

  /** Starts a rebalance. Members that do not join in time are excluded from the next generation. */
  #prepare(nowMs: number): void {
    this.#answerSyncs(nowMs, () => syncRefusal(kafkaErrors.REBALANCE_IN_PROGRESS));
    const isFirst = this.#state === "Empty";
    this.#enter("PreparingRebalance");
    const waitMs = Math.max(0, ...this.#roster.all().map(({ parts }) => parts.rebalanceTimeoutMs));
    const delayMs = Math.min(this.#limits().initialDelayMs, waitMs);
    this.#extensionMs = isFirst ? waitMs - delayMs : null;
    this.#hasNewcomers = false;
    this.#phaseEndsMs = nowMs + (isFirst ? delayMs : waitMs);
    this.#joinIfComplete(nowMs);
  }

  #joinIfComplete(nowMs: number): void {
    if (this.#state !== "PreparingRebalance" || this.#extensionMs !== null || this.#roster.hasPending) return;
    if (this.#roster.all().every(({ isJoining }) => isJoining)) this.#begin(nowMs);
  }

  #onJoinsEnd(nowMs: number): void {
    if (this.#extensionMs === null || !this.#hasNewcomers || this.#extensionMs <= 0) return this.#begin(nowMs);
    // New members have joined while the first generation waited. It waits again, because more may come.
    const delayMs = Math.min(this.#limits().initialDelayMs, this.#extensionMs);
    this.#extensionMs -= delayMs;
    this.#hasNewcomers = false;
    this.#phaseEndsMs = nowMs + delayMs;
  }

  /** Starts a generation with the members that have joined, and static members that may still return. */
  #begin(nowMs: number): void {
    for (const member of this.#roster.all()) {
      if (!member.isJoining && member.parts.instanceId === null) this.#roster.remove(member);
    }
    const joined = this.#roster.all().filter(({ isJoining }) => isJoining);
    if (joined.length === 0 && this.#roster.size > 0) {
      this.#phaseEndsMs = nowMs + Math.max(...this.#roster.all().map(({ parts }) => parts.rebalanceTimeoutMs));
      return;
    }
    this.#extensionMs = null;
    this.#generation += 1;
    if (joined.length === 0) return this.#beginEmpty();
    if (!joined.some(({ id }) => id === this.#roster.leader)) this.#roster.leader = joined[0]!.id;
    this.#protocol = chooseProtocol(this.#roster.all());
    this.#enter("CompletingRebalance");
    this.#phaseEndsMs = nowMs + Math.max(...joined.map(({ parts }) => parts.rebalanceTimeoutMs));
    for (const member of joined) {
      this.#keepAlive(member, nowMs);
      member.answerJoin(this.#welcome(member));
    }
  }

  #beginEmpty(): void {
    this.#protocol = null;
    this.#enter("Empty");
    this.#phaseEndsMs = Number.POSITIVE_INFINITY;
    // If this record is lost, the next coordinator loads stale members, and removes them when their sessions expire.
    this.#ports.persist(this.id, this.metadata(), () => {});
  }

  /** Removes the members that have not sent SyncGroup in time, and starts another rebalance. */
  #onAssignmentsEnd(nowMs: number): void {
    this.#phaseEndsMs = Number.POSITIVE_INFINITY;
    // The group continues when the write of the assignments has succeeded or failed.
    if (this.#isPersisting) return;
    const silent = this.#roster.all().filter(({ onSynced }) => onSynced === null);
    for (const member of silent) this.#roster.remove(member);
    this.#prepare(nowMs);
  }

  #assign(assignments: SyncRequest["assignments"], startMs: number): void {
    const generation = this.#generation;
    const byMember = new Map(assignments.map(({ memberId, assignment }) => [memberId, assignment]));
    const draft = this.metadata();
    let growth = 0;
    for (const { memberId, assignment } of draft.members)
      growth += (byMember.get(memberId)?.length ?? 0) - assignment.length;
    const isSmall = draft.members.every(
      ({ memberId }) => (byMember.get(memberId)?.length ?? 0) <= SMALL_ASSIGNMENT_BYTES,
    );
    if (!isSmall && !this.#ports.admits(this.id, withRecords(growth))) {
      return this.#failAssignment(kafkaErrors.GROUP_MAX_SIZE_REACHED, startMs);
    }
    // Copies: the assignments of a request are views, which would keep the whole receive buffer alive.
    const members = draft.members.map((kept) => ({
      ...kept,
      assignment: new Uint8Array(byMember.get(kept.memberId) ?? NOTHING),
    }));
    this.#isPersisting = true;
    this.#ports.persist(
      this.id,
      { ...draft, members, currentStateTimestamp: this.#ports.now() },
      (errorCode, nowMs) => {
        this.#isPersisting = false;
        if (this.#state !== "CompletingRebalance" || generation !== this.#generation) return;
        if (errorCode !== 0) return this.#failAssignment(errorCode, nowMs);
        for (const { memberId, assignment } of members) {
          const member = this.#roster.get(memberId);
          if (member !== undefined) member.assignment = assignment;
        }
        this.#enter("Stable");
        this.#phaseEndsMs = Number.POSITIVE_INFINITY;
        this.#answerSyncs(nowMs, (member) => this.#assignmentOf(member));
      },
    );
  }

  /** The assignments are not committed, so the next coordinator would not know them. No member receives one. */
  #failAssignment(errorCode: number, nowMs: number): void {
    this.#answerSyncs(nowMs, () => syncRefusal(errorCode));
    this.#prepare(nowMs);
  }

  /**
   * Responds to the members that wait for assignments. They cannot heartbeat meanwhile, so their sessions restart.
   */
  #answerSyncs(nowMs: number, answerFor: (member: Member) => SyncAnswer): void {
    for (const member of this.#roster.all()) {
      if (member.onSynced === null) continue;
      this.#keepAlive(member, nowMs);
      member.answerSync(answerFor(member));
    }
  }

  #remove(member: Member, nowMs: number): void {
    this.#roster.remove(member);
    this.#dismiss(member, kafkaErrors.UNKNOWN_MEMBER_ID);
    if (this.#state === "Stable" || this.#state === "CompletingRebalance") this.#prepare(nowMs);
    else this.#joinIfComplete(nowMs);
  }

  #dismiss(member: Member, errorCode: number): void {
    member.answerJoin(joinRefusal(errorCode, member.id));
    member.answerSync(syncRefusal(errorCode));
  }

  #identityProblem({ memberId, instanceId }: Identity): number {
    const holder = instanceId === null ? undefined : this.#roster.ofInstance(instanceId);
    if (instanceId !== null && holder === undefined) return kafkaErrors.UNKNOWN_MEMBER_ID;
    if (holder !== undefined && holder.id !== memberId) return kafkaErrors.FENCED_INSTANCE_ID;
    return this.#roster.get(memberId) === undefined ? kafkaErrors.UNKNOWN_MEMBER_ID : 0;
  }

  #syncProblem(request: SyncRequest): number {
    const problem = this.#identityProblem(request);
    if (problem !== 0) return problem;
    if (request.generationId !== this.#generation) return kafkaErrors.ILLEGAL_GENERATION;
    const { protocolType, protocolName } = request;
    const isOther =
      (protocolType !== null && protocolType !== this.#protocolType) ||
      (protocolName !== null && protocolName !== this.#protocol);
    if (isOther) return kafkaErrors.INCONSISTENT_GROUP_PROTOCOL;
    return this.#state === "PreparingRebalance" ? kafkaErrors.REBALANCE_IN_PROGRESS : 0;
  }

  #welcome(member: Member): JoinAnswer {
    const { leader } = this.#roster;
    const protocolName = this.#protocol ?? "";
    const isLeader = member.id === leader;
    return {
      errorCode: 0,
      memberId: member.id,
      generationId: this.#generation,
      protocolType: this.#protocolType,
      protocolName,
      leader: leader ?? "",
      skipAssignment: false,
      members: isLeader
        ? this.#roster.all().map((other) => ({
            memberId: other.id,
            groupInstanceId: other.parts.instanceId,
            metadata: other.metadataFor(protocolName),
          }))
        : [],
    };
  }

  #assignmentOf(member: Member): SyncAnswer {
    return {
      errorCode: 0,
      protocolType: this.#protocolType,
      protocolName: this.#protocol,
      assignment: member.assignment,
    };
  }

  #keepAlive(member: Member, nowMs: number): void {
    member.aliveUntilMs = nowMs + member.parts.sessionTimeoutMs;
  }

  #enter(state: Exclude<GroupState, "Dead">): void {
    const { size, leader } = this.#roster;
    if (state === "Stable") assert(this.#state === "CompletingRebalance", "assignments follow the join phase");
    else if (state !== "PreparingRebalance") {
      assert(this.#state === "PreparingRebalance", "only a rebalance starts a generation");
      assert((state === "Empty") === (size === 0), "a generation is empty exactly if it has no members");
      assert(size === 0 || this.#roster.get(leader ?? "")?.isJoining === true, "a generation's leader has joined it");
    }
    this.#state = state;
    this.#changedAt = this.#ports.now();
  }
}
