import { CompactMap } from "#base/compact-map.ts";
import type { TopicId } from "#base/ids.ts";
import { addCount } from "#base/maps.ts";
import { stringBytes } from "../../client-state/state-kinds.ts";
import { assignmentBytes, memberBytes, topicNamesBytes } from "../group-memory.ts";
import type { Partitions } from "./assignment.ts";
import type { ConsumerGroupChange, MemberMetadata, ResolvedRegex } from "./group-changes.ts";
import type { CurrentAssignment, HeldPartitions } from "./reconciliation-state.ts";

/** An assignment is kept as a target, as what its member holds, in the index of holders, and in two records. */
export const ASSIGNMENT_WEIGHTS = { topicBytes: 1000, partitionBytes: 140 };

export const regexBytes = (regex: string, { topics }: ResolvedRegex): number =>
  200 + stringBytes(regex) + topicNamesBytes(topics);

/**
 * Everything that the records of a group of KIP-848 say, with what has to be found quickly in a large group: who holds
 * a partition, who a static instance is, which topics are read, and how many members are on their way.
 */
export class GroupTables {
  epoch = 0;
  /** Of the topics that the members read, as they were at `epoch`. */
  topicsHash = 0;
  targetEpoch = 0;
  readonly members = new CompactMap<string, MemberMetadata>();
  readonly currents = new CompactMap<string, CurrentAssignment>();
  readonly targets = new CompactMap<string, Partitions>();
  readonly regexes = new CompactMap<string, ResolvedRegex>();
  /** Members by the ids of static instances. */
  readonly instances = new CompactMap<string, string>();
  /** How many members read a topic by its name. */
  readonly topicReaders = new CompactMap<string, number>();
  /** How many members have a regular expression. */
  readonly regexReaders = new CompactMap<string, number>();
  /** How many members speak the classic protocol. */
  classicCount = 0;
  readonly #holders = new CompactMap<TopicId, Map<number, string>>();
  /** Members that do not have yet what is meant for them. */
  readonly #underWay = new CompactMap<string, true>();

  #memberBytes = 0;
  #targetBytes = 0;
  #heldBytes = 0;

  get memoryBytes(): number {
    return this.#memberBytes + this.assignedBytes;
  }

  /** Partitions count from when they are in a target until their member has revoked them. */
  get assignedBytes(): number {
    return Math.max(this.#targetBytes, this.#heldBytes);
  }

  /** Applies a change. Returns the one that takes it back. */
  apply(change: ConsumerGroupChange): ConsumerGroupChange {
    const inverse = this.#apply(change);
    this.#count(change, 1);
    this.#count(inverse, -1);
    return inverse;
  }

  #count(change: ConsumerGroupChange, sign: number): void {
    if (change.value === null) return;
    if (change.kind === "member") this.#memberBytes += sign * memberBytes(change.member, change.value);
    else if (change.kind === "regex") this.#memberBytes += sign * regexBytes(change.regex, change.value);
    else if (change.kind === "memberTarget")
      this.#targetBytes += sign * assignmentBytes(change.value, ASSIGNMENT_WEIGHTS);
    else if (change.kind === "current") {
      const { assigned, pendingRevocation } = change.value;
      for (const held of [assigned, pendingRevocation])
        this.#heldBytes += sign * assignmentBytes(held, ASSIGNMENT_WEIGHTS);
    }
  }

  #apply(change: ConsumerGroupChange): ConsumerGroupChange {
    switch (change.kind) {
      case "group": {
        const { epoch, topicsHash } = this;
        ({ epoch: this.epoch, topicsHash: this.topicsHash } = change.value);
        return { kind: "group", value: { epoch, topicsHash } };
      }
      case "target": {
        const epoch = this.targetEpoch;
        this.targetEpoch = change.value.epoch;
        for (const [member, current] of this.currents) this.#noteProgress(member, current);
        return { kind: "target", value: { epoch } };
      }
      case "member": {
        const before = this.members.get(change.member) ?? null;
        this.#setMember(change.member, before, change.value);
        return { ...change, value: before };
      }
      case "memberTarget": {
        const before = this.targets.get(change.member) ?? null;
        put(this.targets, change.member, change.value);
        return { ...change, value: before };
      }
      case "current": {
        const before = this.currents.get(change.member) ?? null;
        this.#setCurrent(change.member, before, change.value);
        return { ...change, value: before };
      }
      case "regex": {
        const before = this.regexes.get(change.regex) ?? null;
        put(this.regexes, change.regex, change.value);
        return { ...change, value: before };
      }
    }
  }

  get areAllSettled(): boolean {
    return this.#underWay.size === 0;
  }

  /** The member that reads a partition, or has not given it up yet. */
  holderOf(topic: TopicId, partition: number): string | undefined {
    return this.#holders.get(topic)?.get(partition);
  }

  /** The names of all topics that members read, those included that regular expressions stand for. */
  topicNames(): Set<string> {
    const names = new Set(this.topicReaders.keys());
    for (const regex of this.regexReaders.keys()) {
      for (const topic of this.regexes.get(regex)?.topics ?? []) names.add(topic);
    }
    return names;
  }

  /** The names of the topics that one member reads. */
  topicsOf({ topics, topicRegex }: MemberMetadata): readonly string[] {
    const found = topicRegex === null ? undefined : this.regexes.get(topicRegex)?.topics;
    return found === undefined || found.length === 0 ? topics : [...new Set([...topics, ...found])];
  }

  #setMember(id: string, before: MemberMetadata | null, after: MemberMetadata | null): void {
    put(this.members, id, after);
    this.classicCount += (isClassic(after) ? 1 : 0) - (isClassic(before) ? 1 : 0);
    if (before !== null) {
      for (const topic of before.topics) addCount(this.topicReaders, topic, -1);
      if (before.topicRegex !== null) addCount(this.regexReaders, before.topicRegex, -1);
      // Another member may be the instance by now.
      const { instanceId } = before;
      if (instanceId !== null && this.instances.get(instanceId) === id) this.instances.delete(instanceId);
    }
    if (after === null) return;
    for (const topic of after.topics) addCount(this.topicReaders, topic, 1);
    if (after.topicRegex !== null) addCount(this.regexReaders, after.topicRegex, 1);
    if (after.instanceId !== null) this.instances.set(after.instanceId, id);
  }

  #setCurrent(id: string, before: CurrentAssignment | null, after: CurrentAssignment | null): void {
    put(this.currents, id, after);
    if (before !== null) this.#release(id, [before.assigned, before.pendingRevocation]);
    if (after === null) this.#underWay.delete(id);
    else {
      this.#hold(id, [after.assigned, after.pendingRevocation]);
      this.#noteProgress(id, after);
    }
  }

  #noteProgress(member: string, { state, epoch }: CurrentAssignment): void {
    if (state === "Stable" && epoch === this.targetEpoch) this.#underWay.delete(member);
    else this.#underWay.set(member, true);
  }

  #hold(member: string, parts: readonly HeldPartitions[]): void {
    for (const held of parts) {
      for (const [topic, partitions] of held) {
        let holders = this.#holders.get(topic);
        if (holders === undefined) this.#holders.set(topic, (holders = new Map()));
        for (const partition of partitions.keys()) holders.set(partition, member);
      }
    }
  }

  /** Leaves out partitions that another member has got: records may tell of that before they tell of the loss. */
  #release(member: string, parts: readonly HeldPartitions[]): void {
    for (const held of parts) {
      for (const [topic, partitions] of held) {
        const holders = this.#holders.get(topic);
        for (const partition of partitions.keys()) {
          if (holders?.get(partition) === member) holders.delete(partition);
        }
        if (holders?.size === 0) this.#holders.delete(topic);
      }
    }
  }
}

const isClassic = (member: MemberMetadata | null): boolean => member !== null && member.classic !== null;

function put<T>(map: CompactMap<string, T>, key: string, value: T | null): void {
  if (value === null) map.delete(key);
  else map.set(key, value);
}
