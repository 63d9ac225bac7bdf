import type { TopicId } from "#base/ids.ts";
import type { Partitions } from "./assignment.ts";
import type { ConsumerGroupChange, MemberMetadata, ResolvedRegex } from "./group-changes.ts";
import type { CurrentAssignment, HeldPartitions } from "./reconciliation-state.ts";

/**
 * Everything that the records of a group of KIP-848 say, with what has to be found quickly in a large group: who holds
 * a partition, who a static instance is, which topics are read, and how many members are on their way.
 */
export class GroupTables {
  epoch = 0;
  /** Of the topics that the members read, as they were at `epoch`. */
  topicsHash = 0;
  targetEpoch = 0;
  readonly members = new Map<string, MemberMetadata>();
  readonly currents = new Map<string, CurrentAssignment>();
  readonly targets = new Map<string, Partitions>();
  readonly regexes = new Map<string, ResolvedRegex>();
  /** Members by the ids of static instances. */
  readonly instances = new Map<string, string>();
  /** How many members read a topic by its name. */
  readonly topicReaders = new Map<string, number>();
  /** How many members have a regular expression. */
  readonly regexReaders = new Map<string, number>();
  /** How many members speak the classic protocol. */
  classicCount = 0;
  readonly #holders = new Map<TopicId, Map<number, string>>();
  /** Members that do not have yet what is meant for them. */
  readonly #underWay = new Set<string>();

  /** Applies a change. Returns the one that takes it back. */
  apply(change: ConsumerGroupChange): ConsumerGroupChange {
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
      for (const topic of before.topics) count(this.topicReaders, topic, -1);
      if (before.topicRegex !== null) count(this.regexReaders, before.topicRegex, -1);
      // Another member may be the instance by now.
      const { instanceId } = before;
      if (instanceId !== null && this.instances.get(instanceId) === id) this.instances.delete(instanceId);
    }
    if (after === null) return;
    for (const topic of after.topics) count(this.topicReaders, topic, 1);
    if (after.topicRegex !== null) count(this.regexReaders, after.topicRegex, 1);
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
    else this.#underWay.add(member);
  }

  #hold(member: string, parts: readonly HeldPartitions[]): void {
    for (const held of parts) {
      for (const [topic, partitions] of held) {
        const holders = this.#holders.get(topic) ?? new Map<number, string>();
        this.#holders.set(topic, holders);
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

function put<T>(map: Map<string, T>, key: string, value: T | null): void {
  if (value === null) map.delete(key);
  else map.set(key, value);
}

function count(counts: Map<string, number>, key: string, change: number): void {
  const next = (counts.get(key) ?? 0) + change;
  if (next === 0) counts.delete(key);
  else counts.set(key, next);
}
