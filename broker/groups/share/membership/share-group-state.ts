import { assert } from "#base/assert.ts";
import { CompactMap } from "#base/compact-map.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import type { TopicId } from "#base/ids.ts";
import { murmur2 } from "#base/murmur2.ts";
import type { Partitions, Subscriber } from "../../consumer/assignment.ts";
import { assignedIn } from "../../consumer/assignment-checks.ts";
import { type AdmitsGrowth, assignmentBytes, memberBytes, NO_MEMORY, withRecords } from "../../group-memory.ts";
import { isKept, NOTHING_KEPT, withInitialized, withInitializing } from "./kept-partitions.ts";
import type {
  KeptPartitions,
  NamedPartitions,
  ShareCurrent,
  ShareGroupChange,
  ShareMember,
} from "./share-group-changes.ts";
import { JOINS, LEAVES, type ShareHeartbeat, type ShareHeartbeatAnswer, shareRefusal } from "./share-heartbeat.ts";
import { assignSimply } from "./simple-assignor.ts";

export interface ShareGroupPorts {
  topic(name: string): { readonly topicId: TopicId; readonly partitionCount: number } | undefined;
  limits(): ShareGroupLimits;
}

export interface ShareGroupLimits {
  readonly membersMax: number;
  readonly sessionTimeoutMs: number;
  readonly heartbeatIntervalMs: number;
  /** The minimum interval between two assignments. */
  readonly assignmentIntervalMs: number;
}

const NEVER = Number.POSITIVE_INFINITY;
const NO_PARTITIONS: Partitions = new Map();

/**
 * A share group (KIP-932). Several members may consume a partition, so no member waits for a revocation. The records
 * define the group's state, so the caller of a method must write `changes` to the log and then call `keep`, or `undo`
 * if the log rejects them. Deadlines are not stored.
 */
export class ShareGroup {
  epoch = 0;
  targetEpoch = 0;
  kept: KeptPartitions = NOTHING_KEPT;
  memoryBytes = 0;
  readonly members = new CompactMap<string, ShareMember>();
  readonly currents = new CompactMap<string, ShareCurrent>();
  readonly #targets = new CompactMap<string, Partitions>();
  #topicsHash = 0;
  readonly #ports: ShareGroupPorts;
  readonly #admits: AdmitsGrowth;
  /** When each member's session expires, in monotonic milliseconds. */
  readonly #sessions = new CompactMap<string, number>();
  #changes: ShareGroupChange[] = [];
  /** The inverse of each of `#changes`. */
  #inverses: ShareGroupChange[] = [];
  #assignedAtMs = Number.NEGATIVE_INFINITY;

  constructor(ports: ShareGroupPorts, admits: AdmitsGrowth = () => true) {
    this.#ports = ports;
    this.#admits = admits;
  }

  get changes(): readonly ShareGroupChange[] {
    return this.#changes;
  }

  /** The changes are in the log. */
  keep(): void {
    for (const change of this.#changes) {
      if (change.kind === "member" && !this.members.has(change.member)) this.#sessions.delete(change.member);
    }
    [this.#changes, this.#inverses] = [[], []];
  }

  /** The changes are not in the log and will not be. */
  undo(): void {
    for (const inverse of this.#inverses.toReversed()) this.apply(inverse);
    this.keep();
    this.#assignedAtMs = Number.NEGATIVE_INFINITY;
  }

  #change(change: ShareGroupChange): void {
    this.#changes.push(change);
    this.#inverses.push(this.apply(change));
  }

  /** Applies a change. Returns its inverse. */
  apply(change: ShareGroupChange): ShareGroupChange {
    const inverse = this.#apply(change);
    this.memoryBytes += changeBytes(change) - changeBytes(inverse);
    return inverse;
  }

  #apply(change: ShareGroupChange): ShareGroupChange {
    switch (change.kind) {
      case "group": {
        const value = { epoch: this.epoch, topicsHash: this.#topicsHash };
        ({ epoch: this.epoch, topicsHash: this.#topicsHash } = change.value);
        return { kind: "group", value };
      }
      case "target": {
        const value = { epoch: this.targetEpoch };
        this.targetEpoch = change.value.epoch;
        return { kind: "target", value };
      }
      case "kept": {
        const value = this.kept;
        this.kept = change.value;
        return { kind: "kept", value };
      }
      case "member":
        return { ...change, value: put(this.members, change.member, change.value) };
      case "memberTarget":
        return { ...change, value: put(this.#targets, change.member, change.value) };
      case "current":
        return { ...change, value: put(this.currents, change.member, change.value) };
    }
  }

  /** Kafka's name. */
  get state(): "Empty" | "Stable" {
    return this.members.size === 0 ? "Empty" : "Stable";
  }

  /** The names of the subscribed topics. */
  topicNames(): Set<string> {
    return new Set([...this.members.values()].flatMap(({ topics }) => topics));
  }

  /** @param request  a valid heartbeat (`validationErrorOf`). */
  heartbeat(request: ShareHeartbeat, nowMs: number): ShareHeartbeatAnswer {
    const { memberId, memberEpoch, topics } = request;
    const problem = this.#problemOf(request);
    if (problem !== null) return problem;
    if (memberEpoch === LEAVES) {
      this.#remove([memberId]);
      return { ...shareRefusal(0), memberEpoch };
    }
    const before = this.members.get(memberId);
    const after = described(request, before);
    const growth =
      after === before ? 0 : memberBytes(memberId, after) - (before === undefined ? 0 : memberBytes(memberId, before));
    if (!this.#admits(withRecords(growth))) return shareRefusal(kafkaErrors.GROUP_MAX_SIZE_REACHED, NO_MEMORY);
    if (after !== before) this.#change({ kind: "member", member: memberId, value: after });
    const { sessionTimeoutMs, heartbeatIntervalMs } = this.#ports.limits();
    this.#sessions.set(memberId, nowMs + sessionTimeoutMs);
    if (before === undefined || !hasSame(before.topics, after.topics)) this.#bump();
    this.#keepRead();
    this.#updateAssignment(nowMs);
    // A member in its previous epoch has missed a response, which may have had the assignment.
    const isBehind = memberEpoch !== this.currents.get(memberId)?.epoch;
    const sendsAssignment = this.#reconcile(memberId) || memberEpoch === JOINS || topics !== null || isBehind;
    const { epoch, assigned } = this.currents.get(memberId)!;
    const assignment = sendsAssignment ? assigned : null;
    return { errorCode: 0, errorMessage: null, memberEpoch: epoch, assignment, heartbeatIntervalMs };
  }

  #problemOf({ memberId, memberEpoch }: ShareHeartbeat): ShareHeartbeatAnswer | null {
    if (memberEpoch === JOINS) {
      const { membersMax } = this.#ports.limits();
      if (this.members.has(memberId) || this.members.size < membersMax) return null;
      const text = `the group has reached its maximum size of ${membersMax} members`;
      return shareRefusal(kafkaErrors.GROUP_MAX_SIZE_REACHED, text);
    }
    const current = this.currents.get(memberId);
    if (current === undefined) {
      return shareRefusal(kafkaErrors.UNKNOWN_MEMBER_ID, `${memberId} is not a member of the group`);
    }
    // A response may have been lost: then the member is still in the previous epoch.
    const isIn = memberEpoch === current.epoch || memberEpoch === current.previousEpoch;
    if (memberEpoch === LEAVES || isIn) return null;
    const text = `member epoch ${memberEpoch} is not the current epoch ${current.epoch}; the member must rejoin`;
    return shareRefusal(kafkaErrors.FENCED_MEMBER_EPOCH, text);
  }

  #remove(members: readonly string[]): void {
    if (members.length === 0) return;
    for (const member of members) {
      this.#change({ kind: "current", member, value: null });
      this.#change({ kind: "memberTarget", member, value: null });
      this.#change({ kind: "member", member, value: null });
    }
    this.#bump();
  }

  /** Bumps the group epoch: a new assignment is due, and later state initializations fence earlier ones. */
  #bump(epoch = this.epoch + 1): void {
    this.#change({ kind: "group", value: { epoch, topicsHash: this.#hashOfTopics() } });
    // The group has no member to assign partitions to.
    if (this.members.size === 0) this.#change({ kind: "target", value: { epoch } });
  }

  /** Call it when topics have changed, and once after the group is loaded. */
  refresh(nowMs: number): void {
    if (this.members.size === 0) return;
    if (this.#topicsHash !== this.#hashOfTopics()) this.#bump();
    this.#keepRead();
    this.#updateAssignment(nowMs);
  }

  /** Restarts the sessions of all members, because another coordinator received their last heartbeats. */
  restart(nowMs: number): void {
    const { sessionTimeoutMs } = this.#ports.limits();
    for (const member of this.members.keys()) this.#sessions.set(member, nowMs + sessionTimeoutMs);
  }

  /** When `advance` has to be called, in monotonic milliseconds. */
  get nextDeadlineMs(): number {
    const isDue = this.members.size > 0 && this.epoch > this.targetEpoch;
    let next = isDue ? this.#assignedAtMs + this.#ports.limits().assignmentIntervalMs : NEVER;
    for (const endMs of this.#sessions.values()) next = Math.min(next, endMs);
    return next;
  }

  /** Removes members whose session has timed out. Computes a new assignment if one is due. */
  advance(nowMs: number): void {
    const gone: string[] = [];
    for (const [member, endMs] of this.#sessions) {
      if (!this.members.has(member)) this.#sessions.delete(member);
      else if (endMs <= nowMs) gone.push(member);
    }
    this.#remove(gone);
    if (this.members.size > 0) this.#updateAssignment(nowMs);
  }

  /** The share state of these partitions is initialized, so members can consume them. */
  noteInitialized(partitions: ReadonlyMap<TopicId, NamedPartitions>, nowMs: number): void {
    this.changeKept(withInitialized(this.kept, partitions));
    if (this.members.size === 0) return;
    this.#bump();
    this.#updateAssignment(nowMs);
  }

  changeKept(value: KeptPartitions): void {
    this.#change({ kind: "kept", value });
  }

  /** @param least  the group's new epoch is at least this. */
  raiseEpoch(least = 0): void {
    this.#bump(Math.max(this.epoch + 1, least));
  }

  /**
   * Marks all subscribed partitions for initialization. A topic whose state is being deleted waits for the deletion.
   */
  #keepRead(): void {
    const missing = new Map<TopicId, NamedPartitions>();
    for (const name of this.topicNames()) {
      const topic = this.#ports.topic(name);
      if (topic === undefined || this.kept.deleting.has(topic.topicId)) continue;
      const { initializing, initialized } = this.kept;
      const known = [initializing.get(topic.topicId), initialized.get(topic.topicId)];
      const partitions = numbersTo(topic.partitionCount).filter((at) => !known.some((one) => one?.partitions.has(at)));
      if (partitions.length > 0) missing.set(topic.topicId, { name, partitions: new Set(partitions) });
    }
    if (missing.size > 0 && this.hasRoomFor(missing)) this.changeKept(withInitializing(this.kept, missing));
  }

  /** Whether there is memory to initialize more partitions. Initialization needs more than the final state. */
  hasRoomFor(partitions: ReadonlyMap<TopicId, NamedPartitions>): boolean {
    return this.#admits(namedBytes(partitions, INITIALIZING_WEIGHTS));
  }

  /** Forgets topics that no longer exist. */
  forget(isGone: (name: string, topicId: TopicId) => boolean): void {
    const { initializing, initialized, deleting } = this.kept;
    const kept = {
      initializing: new Map([...initializing].filter(([id, { name }]) => !isGone(name, id))),
      initialized: new Map([...initialized].filter(([id, { name }]) => !isGone(name, id))),
      deleting: new Map([...deleting].filter(([id, name]) => !isGone(name, id))),
    };
    const isSame = [...initializing.keys(), ...initialized.keys(), ...deleting.keys()].every((id) => isKept(kept, id));
    if (!isSame) this.changeKept(kept);
  }

  /** Hash of the subscribed topics, with their ids and partition counts. */
  #hashOfTopics(): number {
    const parts: string[] = [];
    for (const name of this.topicNames()) {
      const topic = this.#ports.topic(name);
      if (topic !== undefined) parts.push(`${topic.topicId}:${topic.partitionCount}`);
    }
    return parts.length === 0 ? 0 : murmur2(Buffer.from(parts.sort().join()));
  }

  /** Computes a new assignment, if anything has changed and the assignment interval has passed. */
  #updateAssignment(nowMs: number): void {
    const { epoch, targetEpoch, members } = this;
    if (epoch === targetEpoch || nowMs < this.#assignedAtMs + this.#ports.limits().assignmentIntervalMs) return;
    const readable = new Map<TopicId, ReadonlySet<number>>();
    const subscribers: Subscriber[] = [...members].map(([id, { topics: names }]) => {
      const topics = new Set<TopicId>();
      for (const name of names) {
        const { topicId } = this.#ports.topic(name) ?? {};
        const partitions = topicId === undefined ? undefined : this.kept.initialized.get(topicId)?.partitions;
        if (topicId === undefined || partitions === undefined) continue;
        topics.add(topicId);
        readable.set(topicId, partitions);
      }
      return { id, instanceId: null, topics, partitions: this.#targets.get(id) ?? NO_PARTITIONS };
    });
    const targets = assignSimply(subscribers, readable);
    const assigned = assignedIn(targets, subscribers, { isExclusive: false });
    const initialized = new Map([...readable].filter(([, { size }]) => size > 0));
    assert(isSame(initialized, assigned), "exactly the initialized partitions of subscribed topics are assigned");
    for (const [member, value] of targets) {
      if (!isSame(this.#targets.get(member), value)) this.#change({ kind: "memberTarget", member, value });
    }
    this.#change({ kind: "target", value: { epoch } });
    this.#assignedAtMs = nowMs;
  }

  /** Moves the member to the epoch of the last assignment. Returns whether its partitions changed. */
  #reconcile(member: string): boolean {
    const before = this.currents.get(member);
    if (before !== undefined && before.epoch === this.targetEpoch) return false;
    const assigned = this.#targets.get(member) ?? NO_PARTITIONS;
    // A new member has no partitions until the next assignment.
    const value = { epoch: this.targetEpoch, previousEpoch: before?.epoch ?? 0, assigned };
    this.#change({ kind: "current", member, value });
    return before === undefined || !isSame(before.assigned, assigned);
  }
}

const WEIGHTS = { topicBytes: 400, partitionBytes: 40 };
/** Includes the request to the share coordinator that each partition waits for. */
const INITIALIZING_WEIGHTS = { topicBytes: 1200, partitionBytes: 800 };

function namedBytes(topics: ReadonlyMap<TopicId, NamedPartitions>, weights = WEIGHTS): number {
  let bytes = 0;
  for (const { name, partitions } of topics.values())
    bytes += weights.topicBytes + name.length + partitions.size * weights.partitionBytes;
  return bytes;
}

/** The memory that a change takes. */
function changeBytes(change: ShareGroupChange): number {
  if (change.value === null) return 0;
  switch (change.kind) {
    case "member":
      return memberBytes(change.member, change.value);
    case "memberTarget":
      return assignmentBytes(change.value, WEIGHTS);
    case "current":
      return assignmentBytes(change.value.assigned, WEIGHTS);
    case "kept":
      return (
        namedBytes(change.value.initializing, INITIALIZING_WEIGHTS) +
        namedBytes(change.value.initialized) +
        change.value.deleting.size * WEIGHTS.topicBytes
      );
    case "group":
    case "target":
      return 0;
  }
}

function put<T>(map: CompactMap<string, T>, key: string, value: T | null): T | null {
  const before = map.get(key) ?? null;
  if (value === null) map.delete(key);
  else map.set(key, value);
  return before;
}

/** A member's metadata: the fields of this heartbeat merged with the previous metadata. */
function described(request: ShareHeartbeat, before: ShareMember | undefined): ShareMember {
  const { clientId, clientHost } = request;
  const rackId = request.rackId ?? before?.rackId ?? null;
  const topics = request.topics === null ? (before?.topics ?? []) : [...new Set(request.topics)].sort();
  const isAsBefore =
    before?.rackId === rackId &&
    before.clientId === clientId &&
    before.clientHost === clientHost &&
    hasSame(before.topics, topics);
  return isAsBefore ? before : { rackId, clientId, clientHost, topics };
}

const numbersTo = (end: number): number[] => Array.from({ length: end }, (_, at) => at);

/** Both are sorted. */
const hasSame = (before: readonly string[], after: readonly string[]): boolean =>
  before.length === after.length && before.every((name, at) => name === after[at]);

const isSame = (before: Partitions | undefined, after: Partitions): boolean =>
  before !== undefined &&
  before.size === after.size &&
  [...after].every(([topic, partitions]) => {
    const had = before.get(topic);
    return had?.size === partitions.size && [...partitions].every((partition) => had.has(partition));
  });
