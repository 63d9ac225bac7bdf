import { CompactMap } from "#base/compact-map.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import type { TopicId } from "#base/ids.ts";
import { LinearPattern } from "#base/linear-pattern.ts";
import { murmur2 } from "#base/murmur2.ts";
import { type AdmitsGrowth, memberBytes, NO_MEMORY, withRecords } from "../group-memory.ts";
import type { Assignor, Partitions, Subscriber } from "./assignment.ts";
import { checkedAssignment } from "./assignment-checks.ts";
import type { ConsumerGroupChange, MemberMetadata, ResolvedRegex } from "./group-changes.ts";
import { ASSIGNMENT_WEIGHTS, GroupTables, regexBytes } from "./group-tables-state.ts";
import { answerOf, type ConsumerHeartbeat, type HeartbeatAnswer, isFullHeartbeat, refusal } from "./heartbeat.ts";
import {
  type CurrentAssignment,
  type HeldPartitions,
  NO_PARTITIONS,
  reconciled,
  withoutOtherTopics,
} from "./reconciliation-state.ts";

export interface ConsumerGroupPorts {
  topic(name: string): { readonly topicId: TopicId; readonly partitionCount: number } | undefined;
  /** By name. The first assignor is the default when no member requests one. */
  readonly assignors: ReadonlyMap<string, Assignor>;
  limits(): ConsumerGroupLimits;
}

export interface ConsumerGroupLimits {
  readonly membersMax: number;
  readonly sessionTimeoutMs: number;
  readonly heartbeatIntervalMs: number;
  /** The minimum interval between two assignments. */
  readonly assignmentIntervalMs: number;
  /** The directions in which a non-empty group may migrate between this protocol and the classic protocol. */
  readonly migrationPolicy: "bidirectional" | "upgrade" | "downgrade" | "disabled";
}

/** Kafka's names. */
export type ConsumerGroupState = "Empty" | "Assigning" | "Reconciling" | "Stable";

/** A member's deadlines, in monotonic milliseconds. Infinity means no deadline. */
export interface Waits {
  aliveUntilMs: number;
  /** For the member to revoke partitions. */
  revokesUntilMs: number;
  /** For a classic member to rejoin. */
  joinsUntilMs: number;
  /** For a classic member to send SyncGroup. */
  syncsUntilMs: number;
}

const JOINS = 0;
const LEAVES = -1;
const LEAVES_TEMPORARILY = -2;
/** A member that waits for partitions heartbeats more often by this factor. */
const WAITING_SPEEDUP = 10;
const NO_MEMORY_RETRY_MS = 1000;
const NEVER = Number.POSITIVE_INFINITY;
const NEW_MEMBER: CurrentAssignment = {
  state: "Stable",
  epoch: 0,
  previousEpoch: 0,
  assigned: NO_PARTITIONS,
  pendingRevocation: NO_PARTITIONS,
};

/**
 * A group with the `consumer` protocol (KIP-848): the coordinator assigns the partitions, and each member independently
 * reconciles its current assignment with its target. The records define the group's state, so the caller of a method
 * must write `changes` to the log and then call `keep`, or `undo` if the log rejects them. Deadlines are not stored.
 */
export class ConsumerGroup {
  /** Read-only for callers. */
  readonly tables = new GroupTables();
  readonly #ports: ConsumerGroupPorts;
  readonly #admits: AdmitsGrowth;
  readonly #waits = new CompactMap<string, Waits>();
  /** Deadlines that may have changed since `#firstEndMs` was computed. */
  readonly #changedWaits = new Set<Waits>();
  /**
   * Assignments that changed within a member epoch, and that the member has not reported yet. The response may have
   * gone to a delayed heartbeat that the member no longer waits for, so every response repeats them.
   */
  readonly #unconfirmed = new WeakSet<CurrentAssignment>();
  /** A lower bound of all deadlines except those in `#changedWaits`. */
  #firstEndMs = NEVER;
  #changes: ConsumerGroupChange[] = [];
  /** The inverse of each of `#changes`. */
  #inverses: ConsumerGroupChange[] = [];
  #assignedAtMs = Number.NEGATIVE_INFINITY;

  constructor(ports: ConsumerGroupPorts, admits: AdmitsGrowth = () => true) {
    this.#ports = ports;
    this.#admits = admits;
  }

  get changes(): readonly ConsumerGroupChange[] {
    return this.#changes;
  }

  /** The changes are in the log. */
  keep(): void {
    for (const change of this.#changes) {
      if (change.kind === "member" && !this.members.has(change.member)) this.#waits.delete(change.member);
    }
    [this.#changes, this.#inverses] = [[], []];
  }

  /** The changes are not in the log and will not be. */
  undo(): void {
    for (const inverse of this.#inverses.toReversed()) this.tables.apply(inverse);
    this.keep();
    this.#assignedAtMs = Number.NEGATIVE_INFINITY;
  }

  change(change: ConsumerGroupChange): void {
    this.#changes.push(change);
    this.#inverses.push(this.tables.apply(change));
  }

  get limits(): ConsumerGroupLimits {
    return this.#ports.limits();
  }

  get epoch(): number {
    return this.tables.epoch;
  }

  get state(): ConsumerGroupState {
    const { members, epoch, targetEpoch, areAllSettled } = this.tables;
    if (members.size === 0) return "Empty";
    if (epoch > targetEpoch) return "Assigning";
    return areAllSettled ? "Stable" : "Reconciling";
  }

  get members(): ReadonlyMap<string, MemberMetadata> {
    return this.tables.members;
  }

  currentOf(member: string): CurrentAssignment | undefined {
    return this.tables.currents.get(member);
  }

  /** A member's target assignment. */
  targetOf(member: string): Partitions {
    return this.tables.targets.get(member) ?? NOTHING;
  }

  /** The name of the assignor that most members request. */
  get assignor(): string {
    const votes = new Map([...this.#ports.assignors.keys()].map((name) => [name, 0]));
    for (const { assignor } of this.tables.members.values()) {
      const count = assignor === null ? undefined : votes.get(assignor);
      if (count !== undefined) votes.set(assignor!, count + 1);
    }
    let best: string | null = null;
    for (const [name, count] of votes) if (best === null || count > votes.get(best)!) best = name;
    return best!;
  }

  heartbeat(request: ConsumerHeartbeat, nowMs: number): HeartbeatAnswer {
    const { memberId, memberEpoch, instanceId, owned } = request;
    const problem = this.#problemOf(request);
    if (problem !== null) return problem;
    if (memberEpoch < JOINS) return this.#leave(request);
    const former = memberEpoch === JOINS && instanceId !== null ? this.tables.instances.get(instanceId) : undefined;
    const metadata = this.#described(request, this.members.get(former ?? memberId));
    if (!this.hasRoomFor(memberId, metadata, former)) return refusal(kafkaErrors.GROUP_MAX_SIZE_REACHED, NO_MEMORY);
    if (former !== undefined && former !== memberId) this.replace(former, memberId);
    const before = this.tables.currents.get(memberId);
    const after = this.step(memberId, { metadata, owned, nowMs });
    // A waiting member heartbeats sooner, because a revoked partition is not consumed until its next owner's heartbeat.
    const isWaiting = after.state === "UnreleasedPartitions" || !this.tables.targets.has(memberId);
    const heartbeatIntervalMs = Math.ceil(this.limits.heartbeatIntervalMs / (isWaiting ? WAITING_SPEEDUP : 1));
    // A member that is still in its previous epoch has missed a response, which may have had its assignment.
    const isBehind = memberEpoch !== before?.epoch;
    const wasUnconfirmed = before !== undefined && this.#unconfirmed.delete(before);
    const isNews = !isSame(before?.assigned, after.assigned) || (wasUnconfirmed && !isOwner(owned, after));
    if (isNews && after.epoch === before?.epoch) this.#unconfirmed.add(after);
    const sendsAssignment = memberEpoch === JOINS || isBehind || isFullHeartbeat(request) || isNews;
    return answerOf({
      memberEpoch: after.epoch,
      assignment: sendsAssignment ? after.assigned : null,
      heartbeatIntervalMs,
    });
  }

  #problemOf(request: ConsumerHeartbeat): HeartbeatAnswer | null {
    const { memberId, memberEpoch, instanceId, assignor } = request;
    const validationError = validationErrorOf(request);
    if (validationError !== null) return refusal(kafkaErrors.INVALID_REQUEST, validationError);
    if (assignor !== null && !this.#ports.assignors.has(assignor)) {
      const names = [...this.#ports.assignors.keys()].join(", ");
      return refusal(
        kafkaErrors.UNSUPPORTED_ASSIGNOR,
        `assignor ${assignor} is not supported; supported assignors: ${names}`,
      );
    }
    const regexProblem = this.#regexProblem(request);
    if (regexProblem !== null) return regexProblem;
    const { members, currents, instances } = this.tables;
    const holder = instanceId === null ? undefined : instances.get(instanceId);
    if (memberEpoch === JOINS) {
      const isTaken = holder !== undefined && holder !== memberId && members.get(holder)?.classic === null;
      if (isTaken && currents.get(holder)?.epoch !== LEAVES_TEMPORARILY) {
        return refusal(kafkaErrors.UNRELEASED_INSTANCE_ID, `instance id ${instanceId} is in use by member ${holder}`);
      }
      const isNew = holder === undefined && !members.has(memberId);
      return isNew ? this.fullProblem() : null;
    }
    const isUnknownInstance = instanceId !== null && holder === undefined;
    if (!isUnknownInstance && holder !== undefined && holder !== memberId) {
      return refusal(kafkaErrors.FENCED_INSTANCE_ID, `instance id ${instanceId} is in use by member ${holder}`);
    }
    const current = currents.get(memberId);
    if (isUnknownInstance || current === undefined) {
      return refusal(kafkaErrors.UNKNOWN_MEMBER_ID, `${memberId} is not a member of the group`);
    }
    if (memberEpoch < JOINS || isIn(current, request)) return null;
    const text = `member epoch ${memberEpoch} is not the current epoch ${current.epoch}; the member must rejoin`;
    return refusal(kafkaErrors.FENCED_MEMBER_EPOCH, text);
  }

  /** The error for a new member of a full group; null while the group is not full. */
  fullProblem(): HeartbeatAnswer | null {
    const { membersMax } = this.limits;
    if (this.tables.members.size < membersMax) return null;
    return refusal(
      kafkaErrors.GROUP_MAX_SIZE_REACHED,
      `the group has reached its maximum size of ${membersMax} members`,
    );
  }

  /** Whether there is memory for a member that joins or changes. `former`: the static member that it replaces. */
  hasRoomFor(id: string, metadata: MemberMetadata, former = id): boolean {
    const before = this.members.get(former);
    if (before === metadata) return true;
    return this.#admits(
      withRecords(memberBytes(id, metadata) - (before === undefined ? 0 : memberBytes(former, before))),
    );
  }

  #regexProblem({ memberId, topicRegex }: ConsumerHeartbeat): HeartbeatAnswer | null {
    if (topicRegex === null || topicRegex === "" || this.tables.regexReaders.has(topicRegex)) return null;
    if (LinearPattern.from(topicRegex) !== null) return null;
    const text = `${JSON.stringify(topicRegex)} of member ${memberId} is not a valid RE2 regex, or is too large`;
    return refusal(kafkaErrors.INVALID_REGULAR_EXPRESSION, text);
  }

  #leave({ memberId, memberEpoch }: ConsumerHeartbeat): HeartbeatAnswer {
    if (memberEpoch === LEAVES) this.remove([memberId]);
    else {
      // The member's partitions stay reserved until its session expires.
      const { assigned } = this.tables.currents.get(memberId)!;
      this.change({ kind: "current", member: memberId, value: { ...NEW_MEMBER, epoch: LEAVES_TEMPORARILY, assigned } });
      this.waitsOf(memberId).revokesUntilMs = NEVER;
    }
    return answerOf({ memberEpoch });
  }

  /** Removes members from the group. Their partitions are assigned to the other members. */
  remove(members: readonly string[]): void {
    if (members.length === 0) return;
    for (const member of members) this.#drop(member);
    this.#dropUnreadRegexes();
    this.#bump();
    if (this.tables.members.size === 0) this.change({ kind: "target", value: { epoch: this.tables.epoch } });
  }

  #drop(member: string): void {
    this.change({ kind: "current", member, value: null });
    this.change({ kind: "memberTarget", member, value: null });
    this.change({ kind: "member", member, value: null });
  }

  #dropUnreadRegexes(): void {
    const { regexes, regexReaders } = this.tables;
    if (regexes.size <= regexReaders.size) return;
    for (const regex of [...regexes.keys()]) {
      if (!regexReaders.has(regex)) this.change({ kind: "regex", regex, value: null });
    }
  }

  /** A static member has returned with another member id. It keeps its assignment. */
  replace(former: string, member: string): void {
    const { members, targets, currents } = this.tables;
    const [metadata, target, current] = [members.get(former)!, targets.get(former), currents.get(former)];
    this.#drop(former);
    this.change({ kind: "member", member, value: metadata });
    if (target !== undefined) this.change({ kind: "memberTarget", member, value: target });
    const assigned = current?.assigned ?? NO_PARTITIONS;
    this.change({ kind: "current", member, value: { ...NEW_MEMBER, assigned } });
  }

  /** A member's metadata: the fields of this heartbeat merged with the previous metadata. */
  #described(request: ConsumerHeartbeat, before: MemberMetadata | undefined): MemberMetadata {
    const { instanceId, clientId, clientHost, rebalanceTimeoutMs, topics, topicRegex } = request;
    // A join is a full request: null means "none" there. A restarted static member may have another configuration.
    const isJoin = request.memberEpoch === JOINS;
    const inherited = isJoin ? undefined : before;
    const isAsBefore =
      !isJoin &&
      before !== undefined &&
      before.classic === null &&
      before.clientId === clientId &&
      before.clientHost === clientHost &&
      (instanceId === null || before.instanceId === instanceId) &&
      (request.rackId === null || before.rackId === request.rackId) &&
      (rebalanceTimeoutMs < 0 || before.rebalanceTimeoutMs === rebalanceTimeoutMs) &&
      (topics === null || hasSame(before.topics, topics)) &&
      (topicRegex === null || (before.topicRegex ?? "") === topicRegex) &&
      (request.assignor === null || before.assignor === request.assignor);
    if (isAsBefore) return before;
    return {
      instanceId: instanceId ?? before?.instanceId ?? null,
      rackId: request.rackId ?? inherited?.rackId ?? null,
      clientId,
      clientHost,
      rebalanceTimeoutMs: rebalanceTimeoutMs < 0 ? (before?.rebalanceTimeoutMs ?? 0) : rebalanceTimeoutMs,
      topics: topics === null ? (inherited?.topics ?? []) : [...new Set(topics)].sort(),
      topicRegex: topicRegex === null ? (inherited?.topicRegex ?? null) : topicRegex === "" ? null : topicRegex,
      assignor: request.assignor ?? inherited?.assignor ?? null,
      classic: null,
    };
  }

  /** A member joins, or takes its next reconciliation step. A new subscription or assignor causes a new assignment. */
  step(member: string, of: { metadata: MemberMetadata; owned: Partitions | null; nowMs: number }): CurrentAssignment {
    const { metadata, owned, nowMs } = of;
    const before = this.tables.members.get(member);
    const assignorBefore = before !== undefined && before.assignor !== metadata.assignor ? this.assignor : null;
    if (before !== metadata) this.change({ kind: "member", member, value: metadata });
    if (!this.tables.currents.has(member)) this.change({ kind: "current", member, value: NEW_MEMBER });
    this.waitsOf(member).aliveUntilMs = nowMs + this.#sessionTimeoutMs(metadata);
    if (before !== metadata) {
      this.#dropUnreadRegexes();
      const isAsBefore =
        before !== undefined && before.topicRegex === metadata.topicRegex && hasSame(before.topics, metadata.topics);
      if (!isAsBefore || (assignorBefore !== null && assignorBefore !== this.assignor)) this.#bump();
    }
    this.#updateAssignment(nowMs);
    return this.#reconcile(member, owned, nowMs);
  }

  #sessionTimeoutMs({ classic }: MemberMetadata): number {
    return classic?.sessionTimeoutMs ?? this.limits.sessionTimeoutMs;
  }

  /** A member's deadlines, which the caller may change. */
  waitsOf(member: string): Waits {
    let waits = this.#waits.get(member);
    if (waits === undefined) {
      waits = { aliveUntilMs: NEVER, revokesUntilMs: NEVER, joinsUntilMs: NEVER, syncsUntilMs: NEVER };
      this.#waits.set(member, waits);
    }
    this.#changedWaits.add(waits);
    return waits;
  }

  #bump(): void {
    this.change({ kind: "group", value: { epoch: this.tables.epoch + 1, topicsHash: this.#topicsHash() } });
  }

  /** Hash of the subscribed topics, with their ids and partition counts. */
  #topicsHash(): number {
    const parts: string[] = [];
    for (const name of this.tables.topicNames()) {
      const topic = this.#ports.topic(name);
      if (topic !== undefined) parts.push(`${topic.topicId}:${topic.partitionCount}`);
    }
    return parts.length === 0 ? 0 : murmur2(Buffer.from(parts.sort().join()));
  }

  /** Whether any member subscribes to one of these topics. */
  readsAnyOf(topics: ReadonlySet<string>): boolean {
    const read = this.tables.topicNames();
    for (const topic of topics) if (read.has(topic)) return true;
    return false;
  }

  /** Call it when topics have changed, and once after the group is loaded. */
  refresh(nowMs: number): void {
    if (this.tables.members.size === 0) return;
    if (this.tables.topicsHash !== this.#topicsHash()) this.#bump();
    this.#updateAssignment(nowMs);
  }

  /** Regular expressions were resolved. */
  resolve(found: ReadonlyMap<string, ResolvedRegex>, nowMs: number): void {
    const { regexes, regexReaders } = this.tables;
    let hasOthers = false;
    for (const [regex, value] of found) {
      const before = regexes.get(regex);
      const isOther = (before?.topics ?? []).join() !== value.topics.join();
      if (!regexReaders.has(regex) || (before !== undefined && !isOther)) continue;
      if (!this.#admits(regexBytes(regex, value) - (before === undefined ? 0 : regexBytes(regex, before)))) continue;
      this.change({ kind: "regex", regex, value });
      hasOthers ||= isOther;
    }
    // The subscriptions of its members have changed, even if the group's subscription as a whole has not.
    if (hasOthers) this.#bump();
    this.refresh(nowMs);
  }

  /** Restarts the sessions of all members, because another coordinator received their last heartbeats. */
  restart(nowMs: number): void {
    for (const [member, metadata] of this.tables.members) {
      const waits = this.waitsOf(member);
      waits.aliveUntilMs = nowMs + this.#sessionTimeoutMs(metadata);
      const revokes = metadata.classic === null && this.currentOf(member)?.state === "UnrevokedPartitions";
      if (revokes) waits.revokesUntilMs = nowMs + metadata.rebalanceTimeoutMs;
    }
  }

  /** Computes a new assignment, if anything has changed and the assignment interval has passed. */
  #updateAssignment(nowMs: number): void {
    const { epoch, targetEpoch, members, targets } = this.tables;
    if (epoch === targetEpoch || nowMs < this.#assignedAtMs + this.limits.assignmentIntervalMs) return;
    const partitionCounts = new Map<TopicId, number>();
    for (const name of this.tables.topicNames()) {
      const topic = this.#ports.topic(name);
      if (topic !== undefined) partitionCounts.set(topic.topicId, topic.partitionCount);
    }
    if (!this.#hasRoomToAssign(partitionCounts)) {
      // Members keep their partitions, and the group stays in the state Assigning.
      this.#assignedAtMs = nowMs + NO_MEMORY_RETRY_MS;
      return;
    }
    // In most groups all members read the same topics. Then they share one set.
    const subscriptions = new Map<string, ReadonlySet<TopicId>>();
    const subscribers: Subscriber[] = [...members].map(([id, metadata]) => {
      const said = `${metadata.topicRegex ?? ""} ${metadata.topics.join()}`;
      const topics = subscriptions.get(said) ?? this.#topicIdsOf(metadata);
      subscriptions.set(said, topics);
      return { id, instanceId: metadata.instanceId, topics, partitions: targets.get(id) ?? NOTHING };
    });
    const shares = checkedAssignment(this.#ports.assignors.get(this.assignor)!, subscribers, partitionCounts);
    for (const [member, value] of shares) {
      if (!isSame(targets.get(member), value)) this.change({ kind: "memberTarget", member, value });
    }
    this.change({ kind: "target", value: { epoch } });
    this.#assignedAtMs = nowMs;
  }

  #hasRoomToAssign(partitionCounts: ReadonlyMap<TopicId, number>): boolean {
    const { topicBytes, partitionBytes } = ASSIGNMENT_WEIGHTS;
    let bytes = 0;
    for (const count of partitionCounts.values()) bytes += topicBytes + count * partitionBytes;
    return this.#admits(bytes - this.tables.assignedBytes);
  }

  #reconcile(member: string, owned: Partitions | null, nowMs: number): CurrentAssignment {
    const { epoch, targetEpoch, currents, members } = this.tables;
    // Until the next assignment, the target may have topics that the member no longer subscribes to.
    const read = epoch === targetEpoch ? null : this.#topicIdsOf(members.get(member)!);
    const isRead = (topic: TopicId): boolean => read === null || read.has(topic);
    const target = {
      epoch: targetEpoch,
      partitions:
        read === null ? this.targetOf(member) : new Map([...this.targetOf(member)].filter(([id]) => isRead(id))),
      owned,
      isFree: (topic: TopicId, partition: number) => {
        const holder = this.tables.holderOf(topic, partition);
        return holder === undefined || holder === member;
      },
    };
    const before = currents.get(member)!;
    let current = read === null ? before : withoutOtherTopics(before, { isRead, owned });
    // There is no need to wait for partitions of topics that the member no longer subscribes to.
    for (let next = reconciled(current, target); next !== current; next = reconciled(current, target)) current = next;
    const { classic, rebalanceTimeoutMs } = members.get(member)!;
    const waits = this.waitsOf(member);
    if (current.state !== "UnrevokedPartitions" || classic !== null) waits.revokesUntilMs = NEVER;
    else if (current !== before) waits.revokesUntilMs = nowMs + rebalanceTimeoutMs;
    if (current !== before) this.change({ kind: "current", member, value: current });
    return current;
  }

  #topicIdsOf(member: MemberMetadata): Set<TopicId> {
    return new Set(this.tables.topicsOf(member).flatMap((name) => this.#ports.topic(name)?.topicId ?? []));
  }

  /**
   * When `advance` must be called, in monotonic milliseconds. Checks only the deadlines that may have changed: in a
   * large group, checking all would cost more than a heartbeat. So the result may be too early if a deadline was
   * extended.
   */
  get nextDeadlineMs(): number {
    for (const waits of this.#changedWaits) this.#firstEndMs = Math.min(this.#firstEndMs, endOf(waits));
    this.#changedWaits.clear();
    const isDue = this.state === "Assigning";
    return Math.min(this.#firstEndMs, isDue ? this.#assignedAtMs + this.limits.assignmentIntervalMs : NEVER);
  }

  /** Removes members whose session or revocation has timed out. Computes a new assignment if one is due. */
  advance(nowMs: number): void {
    const gone: string[] = [];
    this.#firstEndMs = NEVER;
    for (const [member, waits] of this.#waits) {
      if (!this.tables.members.has(member)) {
        this.#waits.delete(member);
        continue;
      }
      const endMs = endOf(waits);
      this.#firstEndMs = Math.min(this.#firstEndMs, endMs);
      if (endMs <= nowMs) gone.push(member);
    }
    this.remove(gone);
    if (this.tables.members.size > 0) this.#updateAssignment(nowMs);
  }

  /**
   * Kafka's error code for the commit of an offset. A member may still be in an earlier epoch, as long as it had the
   * partition there already (KIP-1251).
   */
  commitProblem(
    who: { readonly memberId: string; readonly memberEpoch: number },
    at: { readonly topic: TopicId; readonly partition: number },
  ): number {
    const current = this.currentOf(who.memberId);
    if (current === undefined) return kafkaErrors.UNKNOWN_MEMBER_ID;
    if (who.memberEpoch === current.epoch) return 0;
    const { assigned, pendingRevocation } = current;
    const since = assigned.get(at.topic)?.get(at.partition) ?? pendingRevocation.get(at.topic)?.get(at.partition);
    const hadIt = since !== undefined && who.memberEpoch >= since && who.memberEpoch < current.epoch;
    return hadIt ? 0 : this.staleCode(who.memberId);
  }

  /** Kafka's error code for a member that fetches offsets. */
  fetchProblem({ memberId, memberEpoch }: { readonly memberId: string; readonly memberEpoch: number }): number {
    const current = this.currentOf(memberId);
    if (current === undefined) return kafkaErrors.UNKNOWN_MEMBER_ID;
    return memberEpoch === current.epoch ? 0 : this.staleCode(memberId);
  }

  /** The error code for a wrong member epoch, in the member's protocol. */
  staleCode(member: string): number {
    const classic = this.tables.members.get(member)?.classic ?? null;
    return classic === null ? kafkaErrors.STALE_MEMBER_EPOCH : kafkaErrors.ILLEGAL_GENERATION;
  }
}

const NOTHING: Partitions = new Map();

const endOf = ({ aliveUntilMs, revokesUntilMs, joinsUntilMs, syncsUntilMs }: Waits): number =>
  Math.min(aliveUntilMs, revokesUntilMs, joinsUntilMs, syncsUntilMs);

/** Validates a heartbeat independently of its group. Null if it is valid. */
function validationErrorOf({ memberId, memberEpoch, instanceId, ...request }: ConsumerHeartbeat): string | null {
  if (memberId === "") return "the member id must not be empty";
  if (instanceId === "" || request.rackId === "") return "the instance id and the rack id must be null or non-empty";
  if (memberEpoch < LEAVES_TEMPORARILY) return `${memberEpoch} is not a valid member epoch`;
  if (memberEpoch === LEAVES_TEMPORARILY && instanceId === null)
    return "only a static member can leave temporarily (member epoch -2)";
  if (memberEpoch !== JOINS) return null;
  if (request.rebalanceTimeoutMs < 0) return "a joining member must set its rebalance timeout";
  if (request.owned === null || request.owned.size > 0)
    return "a joining member must send an empty list of owned partitions";
  const isSubscribed = request.topics !== null || request.topicRegex !== null;
  return isSubscribed ? null : "a joining member must subscribe to topics or a regular expression";
}

/** Whether the member is in its current epoch, or in the previous one because it lost the last response. */
function isIn(current: CurrentAssignment, { memberEpoch, owned }: ConsumerHeartbeat): boolean {
  if (memberEpoch === current.epoch) return true;
  if (memberEpoch !== current.previousEpoch || memberEpoch > current.epoch || owned === null) return false;
  return [...owned].every(([topic, partitions]) => {
    return [...partitions].every((partition) => current.assigned.get(topic)?.has(partition));
  });
}

/** Whether `topics` has the same topics as `before`, which has no duplicates. */
function hasSame(before: readonly string[], topics: readonly string[]): boolean {
  const named = new Set(topics);
  return named.size === before.length && before.every((topic) => named.has(topic));
}

const isOwner = (owned: Partitions | null, { assigned }: CurrentAssignment): boolean =>
  owned !== null && isSame(owned, assigned);

const isSame = (before: Partitions | HeldPartitions | undefined, after: Partitions | HeldPartitions): boolean =>
  before === after ||
  (before !== undefined &&
    before.size === after.size &&
    [...after].every(([topic, partitions]) => {
      const had = before.get(topic);
      return had?.size === partitions.size && [...partitions.keys()].every((partition) => had.has(partition));
    }));
