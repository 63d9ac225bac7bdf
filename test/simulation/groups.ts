import { OFFSETS_TOPIC } from "#contract/internal-topics.ts";
import type { SimulatedConsumer } from "./clients/consumer.ts";
import { ConsumerMember } from "./clients/consumer-member.ts";
import { consumerProtocol, plainProtocol } from "./clients/consumer-protocol.ts";
import { type GroupMember, LONG_REBALANCE_MS, SimulatedMember } from "./clients/group-member.ts";
import { LateRepeats } from "./clients/late-repeats.ts";
import { probeOffsets } from "./clients/offset-probe.ts";
import type { SimulatedClient, TopicPlan } from "./workload.ts";
import type { SimulatedCluster } from "./world/cluster.ts";
import type { SeededRandom } from "../harness/random.ts";

interface GroupPlan {
  readonly name: string;
  readonly memberCount: number;
  readonly isStatic: boolean;
  /** In how many of the seeds. */
  readonly share: number;
  /** How many of those that come are members of KIP-848. Null: there never are any. */
  readonly newShare: number | null;
  /** Mean time between two comings and goings. */
  readonly changeMs: number;
}

export const classicGroups: readonly GroupPlan[] = [
  { name: "readers", memberCount: 3, isStatic: false, share: 0.8, newShare: null, changeMs: 6000 },
  { name: "fixed", memberCount: 2, isStatic: true, share: 0.4, newShare: null, changeMs: 6000 },
];
/** Of seeds that have groups of KIP-848. */
export const newGroups: readonly GroupPlan[] = [
  { name: "settlers", memberCount: 4, isStatic: false, share: 0.7, newShare: 1, changeMs: 3000 },
  { name: "anchored", memberCount: 3, isStatic: true, share: 0.5, newShare: 1, changeMs: 3000 },
  { name: "movers", memberCount: 3, isStatic: false, share: 0.7, newShare: 0.5, changeMs: 3000 },
];
/** How classic members speak, by whether there may be members of KIP-848 in their group. */
export const classicWays = (topic: string, isMixed: boolean) =>
  isMixed
    ? { protocol: consumerProtocol(topic), rebalanceMs: LONG_REBALANCE_MS }
    : { protocol: plainProtocol, rebalanceMs: 1200 };
/** `__consumer_offsets` of a simulated cluster is small, so that much happens to each of its partitions. */
const OFFSETS_PARTITIONS = 1;

/** Consumer groups of a run, whose members come and go beside all faults. */
export class SimulatedGroups {
  readonly #cluster: SimulatedCluster;
  readonly #client: SimulatedClient;
  readonly #topic: TopicPlan;
  readonly #random: SeededRandom;
  readonly #plans: readonly GroupPlan[];
  /** Null: there are classic groups only. */
  #repeats: LateRepeats | null = null;
  readonly #members = new Map<GroupPlan, GroupMember[]>();
  #serial = 0;
  #isOver = false;
  #commits = true;

  constructor(
    cluster: SimulatedCluster,
    what: { client: SimulatedClient; topic: TopicPlan; plans: readonly GroupPlan[] },
    random: SeededRandom,
  ) {
    this.#cluster = cluster;
    this.#client = what.client;
    this.#topic = what.topic;
    this.#plans = what.plans;
    this.#random = random;
  }

  start(): void {
    if (this.#plans.some(({ newShare }) => newShare !== null)) {
      this.#repeats = new LateRepeats(this.#client.newClient("group-repeats", []), () => {
        this.#cluster.oracle.facts.counters.repeatedRequests++;
      });
    }
    for (const group of this.#plans) {
      if (!this.#random.chance(group.share)) continue;
      const members = Array.from({ length: group.memberCount }, (_, place) => this.#member(group, place));
      this.#members.set(group, members);
      this.#nextChange(group);
    }
  }

  /** Asks every broker for the offsets of the classic groups. */
  startProbes(): void {
    const { brokers, oracle } = this.#cluster;
    for (const { name: group } of classicGroups) {
      const client = this.#client.newClient(`probe-${group}`, []);
      const target = { group, topic: this.#topic.name, observer: oracle.groups };
      for (const { id: broker } of brokers) void probeOffsets(client, { ...target, broker });
    }
  }

  /** Nobody comes or goes any more. */
  stopChanges(): void {
    this.#isOver = true;
  }

  /** Members stay, but write nothing down any more. */
  stopCommits(): void {
    this.#commits = false;
    for (const member of this.#all()) member.stopCommitting();
  }

  /** Readers of everything that coordinators wrote down. */
  addAuditors(): SimulatedConsumer[] {
    if (this.#members.size === 0) return [];
    return this.#client.addConsumers({ name: OFFSETS_TOPIC, partitionCount: OFFSETS_PARTITIONS }, "auditor");
  }

  /** Which group is not as it should be, once all faults are over; null when all are. */
  notStable(): string | null {
    for (const [{ name, newShare }, members] of this.#members) {
      const present = members.filter(({ isOver }) => !isOver);
      const generation = this.#cluster.oracle.groups.generationOf(name);
      // Members of KIP-848 are each in an epoch of its own.
      const isThere = (member: GroupMember): boolean => newShare !== null || member.generation === generation;
      const apart = present.find((member) => !member.isStable || !isThere(member));
      if (apart !== undefined) return `${apart.name} is in generation ${apart.generation} of ${generation} of ${name}`;
      const owned = new Set(present.flatMap(({ positions }) => [...positions.keys()]));
      if (owned.size !== this.#topic.partitionCount) return `of group ${name} only ${owned.size} partitions are owned`;
    }
    return null;
  }

  #all(): GroupMember[] {
    return [...this.#members.values()].flat();
  }

  #member(group: GroupPlan, place: number): GroupMember {
    const { newShare } = group;
    const { oracle } = this.#cluster;
    const isMixed = newShare !== null;
    const isNew = isMixed && this.#random.chance(newShare);
    const name = `member-${group.name}-${place}-${this.#serial++}`;
    const isTopicCreated = (): boolean => oracle.facts.topics.values().some((one) => one.name === this.#topic.name);
    const member = new (isNew ? ConsumerMember : SimulatedMember)(name, this.#client.newClient(name, []), {
      group: group.name,
      instanceId: group.isStatic ? `${group.name}-${place}` : null,
      topic: this.#topic.name,
      partitionCount: this.#topic.partitionCount,
      observer: isMixed ? oracle.owners : oracle.groups,
      work: null,
      repeats: this.#repeats,
      ...classicWays(this.#topic.name, isMixed),
      ...(isMixed ? { isTopicCreated } : {}),
    });
    if (!this.#commits) member.stopCommitting();
    member.start();
    return member;
  }

  #nextChange(group: GroupPlan): void {
    const delayMs = group.changeMs * (0.1 - Math.log(1 - this.#random.next() * 0.999));
    this.#cluster.scheduler.after(delayMs * 1000, null, () => {
      if (this.#isOver) return;
      this.#change(group);
      this.#nextChange(group);
    });
  }

  /** One member goes, by itself or by a crash, and another takes its place: at once, or when its session is over. */
  #change(group: GroupPlan): void {
    const members = this.#members.get(group) ?? [];
    const place = this.#random.below(members.length);
    const old = members[place];
    const isCrash = this.#random.chance(0.5);
    this.#cluster.say(`${old?.name} ${isCrash ? "is killed" : "leaves"}`);
    if (isCrash) old?.kill();
    else old?.leave();
    const delayMs = this.#random.pick([20, 500, 3500]);
    this.#cluster.scheduler.after(delayMs * 1000, null, () => {
      if (members[place] === old) members[place] = this.#member(group, place);
    });
  }
}
