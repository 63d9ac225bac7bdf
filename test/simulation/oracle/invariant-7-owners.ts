import { OFFSETS_TOPIC } from "#contract/internal-topics.ts";
import { type GroupObserver, type Ownership, SESSION_MS } from "../clients/group-member.ts";
import { partitionFor } from "../../../broker/groups/coordinator.ts";
import type { Facts, PartitionFacts } from "./facts.ts";
import { GroupExcuses, type GroupLoss } from "./group-excuses.ts";

/** A coordinator that was replaced may hold a member for half a session: docs/adr/0029. */
const SURE_MS = SESSION_MS / 2;

/** A commit on its way, or one that nobody got an answer to: it may count, now or later. */
interface OpenCommit {
  readonly member: string;
  readonly offset: number;
}

/** What clients know of one partition. */
class PartitionOwners {
  /** Who was told to read it, and has not given it up. */
  readonly holders = new Set<string>();
  /** The last one who was told so. */
  latest: string | null = null;
  latestEpoch = -1;
  latestAtMs = -1;
  /** Least that whoever asks next must be told. */
  floor = -1;
  readonly open = new Set<OpenCommit>();

  get least(): number {
    let { floor } = this;
    for (const { offset } of this.open) floor = Math.min(floor, offset);
    return floor;
  }

  /** From now on no commit of another member counts; what is open may have counted until now. */
  enter(member: string, { epoch, nowMs }: { epoch: number; nowMs: number }): void {
    this.latest = member;
    this.latestEpoch = epoch;
    this.latestAtMs = nowMs;
    this.holders.add(member);
    const { least } = this;
    for (const commit of this.open) {
      if (commit.member === member) continue;
      this.floor = least;
      this.open.delete(commit);
    }
  }
}

/** What is known of one group. */
class GroupOwners {
  readonly #partitions = new Map<number, PartitionOwners>();
  /** When each member sent the last heartbeat that was answered. */
  readonly heardMs = new Map<string, number>();

  /** A new object, so that the responses to requests from before the loss confirm nothing. */
  after({ hasLostMembers, survivors }: GroupLoss): GroupOwners {
    const next = new GroupOwners();
    for (const [index, partition] of this.#partitions) {
      const { least } = partition;
      if (!hasLostMembers) next.#partitions.set(index, partition);
      next.partition(index).floor = Math.min(least, survivors.get(index) ?? least);
    }
    if (!hasLostMembers) for (const [member, atMs] of this.heardMs) next.heardMs.set(member, atMs);
    return next;
  }

  partition(partition: number): PartitionOwners {
    const known = this.#partitions.get(partition);
    if (known !== undefined) return known;
    const fresh = new PartitionOwners();
    this.#partitions.set(partition, fresh);
    return fresh;
  }
}

/**
 * The same rules for groups in which there may be members of KIP-848. Their members are in epochs of their own, so that
 * time counts: at each moment a partition has one owner, by what members were told and have not given up. A member
 * whose heartbeats nobody has answered for half a session may have been shut out without knowing it.
 */
export class OwnerOracle implements GroupObserver {
  readonly #facts: Facts;
  readonly #misbehaved: (what: string) => void;
  readonly #groups = new Map<string, GroupOwners>();
  readonly #excuses: GroupExcuses;

  constructor(facts: Facts, misbehaved: (what: string) => void) {
    this.#facts = facts;
    this.#excuses = new GroupExcuses(facts);
    this.#misbehaved = misbehaved;
  }

  misbehaved(what: string): void {
    this.#misbehaved(what);
  }

  alive(group: string, member: string, { sentAtMs, broker }: { sentAtMs: number; broker: number | null }): void {
    // As in Kafka, a coordinator that was replaced and does not know it goes on answering classic members.
    if (broker !== null && logOfGroup(this.#facts, group)?.row?.leader !== broker) return;
    const { heardMs } = this.#group(group);
    heardMs.set(member, Math.max(sentAtMs, heardMs.get(member) ?? 0));
  }

  released(group: string, member: string, partitions: readonly number[]): void {
    const facts = this.#group(group);
    for (const partition of partitions) facts.partition(partition).holders.delete(member);
  }

  assigned(
    group: string,
    epoch: number,
    { member, partitions }: { member: string; partitions: readonly number[] },
  ): void {
    const facts = this.#group(group);
    const isMember = (one: string): boolean => this.#facts.nowMs < (facts.heardMs.get(one) ?? 0) + SURE_MS;
    for (const index of partitions) {
      const partition = facts.partition(index);
      const other = [...partition.holders].find((one) => one !== member && isMember(one));
      if (other !== undefined && isMember(member)) {
        this.#facts.fail(7, `group ${group}: ${member} is to read partition ${index} in epoch ${epoch}, ${other} does`);
      }
      // A response can wait for the log until its member has expired, and then arrive after that of the next owner. A
      // lower epoch alone does not prove that: epochs start again when an empty group changes its protocol.
      const isRequestedEarlier = (facts.heardMs.get(member) ?? 0) <= partition.latestAtMs;
      if (!isMember(member) && isRequestedEarlier && epoch < partition.latestEpoch) continue;
      if (partition.latest !== member) this.#facts.counters.newOwners++;
      partition.enter(member, { epoch, nowMs: this.#facts.nowMs });
    }
  }

  committing({ group, partition: index, offset, member }: Ownership & { offset: number }) {
    const facts = this.#group(group);
    const partition = facts.partition(index);
    const { latest } = partition;
    const open = { member, offset };
    partition.open.add(open);
    return (errorCode: number | null): void => {
      if (errorCode === null || this.#group(group) !== facts) return;
      partition.open.delete(open);
      if (errorCode !== 0) return;
      this.#facts.counters.memberCommits++;
      if (latest !== null && latest !== member) {
        this.#facts.fail(7, `group ${group}: ${member} committed for partition ${index}, which ${latest} reads`);
      }
      partition.floor = Math.max(partition.floor, offset);
    };
  }

  fetching({ group, partition: index, member }: Ownership): (offset: number) => void {
    const facts = this.#group(group);
    const partition = facts.partition(index);
    const { least } = partition;
    return (offset) => {
      if (this.#group(group) !== facts || partition.latest !== member) return;
      if (offset < least) {
        this.#facts.fail(
          7,
          `group ${group}: ${member} is told ${offset} of partition ${index}; ${least} was confirmed`,
        );
      }
      partition.floor = Math.max(partition.floor, offset);
    };
  }

  /** What is known, apart from the group's lost records. */
  #group(group: string): GroupOwners {
    let facts = this.#groups.get(group) ?? new GroupOwners();
    for (const loss of this.#excuses.take(group)) facts = facts.after(loss);
    this.#groups.set(group, facts);
    return facts;
  }
}

/** The partition in which a group's coordinator keeps it. */
function logOfGroup(facts: Facts, group: string): PartitionFacts | undefined {
  const topic = [...facts.topics.values()].find(({ name }) => name === OFFSETS_TOPIC);
  return topic && facts.partition(topic.topicId, partitionFor(group, topic.partitionCount));
}
