import { sleep } from "#base/clock.ts";
import { OFFSETS_TOPIC, SHARES_TOPIC } from "#contract/internal-topics.ts";
import { describeShareGroupOffsets } from "#protocol/apis/90-describe-share-group-offsets.ts";
import type { SimulatedConsumer } from "./clients/consumer.ts";
import { Routes } from "./clients/routes.ts";
import { ShareMember } from "./clients/share-member.ts";
import type { DeadLetterPlan } from "./dead-letter-plan.ts";
import { DeadLetters } from "./oracle/invariant-45-dead-letters.ts";
import { type Leadership, SharedRecords } from "./oracle/invariant-16-shared-records.ts";
import type { SimulatedClient, TopicPlan } from "./workload.ts";
import type { SimulatedCluster } from "./world/cluster.ts";
import type { SeededRandom } from "../harness/random.ts";

/** Coordinators' topics of a simulated cluster are small. */
const LOG_PARTITIONS = 1;
export const SHARE_GROUP = "sharers-of-all";
const LOOK_MS = 500;
const MEMBERS = 3;
const DEFAULT_DELIVERY_COUNT_LIMIT = 5;
/** Mean time between two members that die. */
const CHANGE_MS = 4000;

/** A share group of a run, whose members die and are replaced beside all faults. */
export class SimulatedSharers {
  readonly #cluster: SimulatedCluster;
  readonly #client: SimulatedClient;
  readonly #topic: TopicPlan;
  readonly #random: SeededRandom;
  readonly #records: SharedRecords;
  readonly #groupConfig: DeadLetterPlan["groupConfig"] | undefined;
  /** Null without a dead-letter topic. */
  readonly #letters: DeadLetters | null;
  readonly #members: ShareMember[] = [];
  /** By partition: every record below has ended. */
  readonly #starts = new Map<number, number>();
  #serial = 0;
  #isOver = false;

  constructor(
    cluster: SimulatedCluster,
    what: { client: SimulatedClient; topic: TopicPlan; deadLetters: DeadLetterPlan | undefined },
    random: SeededRandom,
  ) {
    this.#cluster = cluster;
    this.#client = what.client;
    this.#topic = what.topic;
    this.#random = random;
    const { oracle } = cluster;
    const misbehaved = (text: string): void => oracle.misbehaved(text);
    const leadershipOf = (partition: number): Leadership | null => this.#leadershipOf(partition);
    const isStaleLeader = (partition: number, broker: number): boolean => this.#isStaleLeader(partition, broker);
    const topic = what.topic.name;
    this.#groupConfig = what.deadLetters?.groupConfig;
    this.#letters =
      what.deadLetters === undefined ? null : new DeadLetters(oracle.facts, { group: SHARE_GROUP, topic });
    this.#records = new SharedRecords(oracle.facts, {
      group: SHARE_GROUP,
      topic,
      deliveryCountLimit: Number(this.#groupConfig?.["share.delivery.count.limit"] ?? DEFAULT_DELIVERY_COUNT_LIMIT),
      misbehaved,
      leadershipOf,
      isStaleLeader,
    });
  }

  #isStaleLeader(partition: number, broker: number): boolean {
    const { brokers, oracle } = this.#cluster;
    const replica = brokers[broker]?.life?.broker.gateway?.broker.replicas.getByName(this.#topic.name, partition);
    const topic = [...oracle.facts.topics.values()].findLast(({ name }) => name === this.#topic.name);
    if (replica?.role !== "leader" || topic === undefined) return false;
    return replica.leaderEpoch < (oracle.facts.partition(topic.topicId, partition).row?.leaderEpoch ?? -1);
  }

  #leadershipOf(partition: number): Leadership | null {
    const leaders = this.#cluster.brokers.flatMap(({ life }) => {
      const replica = life?.broker.gateway?.broker.replicas.getByName(this.#topic.name, partition);
      if (replica?.role !== "leader") return [];
      return [{ name: `${life?.broker.incarnation} ${replica.leaderEpoch}`, leaderEpoch: replica.leaderEpoch }];
    });
    return leaders.length === 1 ? leaders[0]! : null;
  }

  /** No member dies any more, and an administrator watches how far the group is. */
  stopChanges(): void {
    this.#isOver = true;
    void this.#watch();
  }

  async #watch(): Promise<never> {
    const client = this.#client.newClient("share-admin", [this.#topic.name]);
    const [routes, place] = [new Routes(client), { kind: "group", key: SHARE_GROUP } as const];
    const request = { groups: [{ groupId: SHARE_GROUP, topics: null }] };
    for (;;) {
      const told = (await (await routes.to(place))?.ask(describeShareGroupOffsets, 1, request))?.groups[0];
      if (told?.errorCode !== 0) routes.forget(place);
      for (const { partitionIndex, startOffset, errorCode } of told?.topics[0]?.partitions ?? []) {
        if (errorCode === 0) this.#starts.set(partitionIndex, startOffset);
      }
      await sleep(client.process.clock, LOOK_MS);
    }
  }

  /** After producers have stopped: where records are not yet accepted, rejected or archived. Null if nowhere. */
  notIdle(): string | null {
    const { facts } = this.#cluster.oracle;
    const topic = [...facts.topics.values()].find(({ name }) => name === this.#topic.name);
    for (let index = 0; index < (topic?.partitionCount ?? 0); index++) {
      const { name, leaderEnd } = facts.partition(topic?.topicId ?? "", index);
      const start = this.#starts.get(index) ?? -1;
      if (start >= leaderEnd) continue;
      return `the share group is through with ${name} up to ${start} of ${leaderEnd}`;
    }
    return null;
  }

  /** Must be called after every event. */
  poll(): void {
    this.#letters?.poll();
  }

  /** The members start once every broker knows the group's dead-letter topic. */
  start(): void {
    const { brokers, scheduler } = this.#cluster;
    const topics = brokers.map(
      ({ life }) => life?.broker.gateway?.broker.groupConfig(SHARE_GROUP).shareDeadLetterTopic,
    );
    if (this.#groupConfig === undefined || topics.every(Boolean)) return this.#startMembers();
    const changes = Object.entries(this.#groupConfig).map(
      ([key, value]) => ({ key, operation: "set", value }) as const,
    );
    const resources = [{ kind: "group", name: SHARE_GROUP, changes }] as const;
    this.#client.admin({ kind: "alterConfigs", resources, validateOnly: false });
    scheduler.after(LOOK_MS * 1000, null, () => this.start());
  }

  #startMembers(): void {
    for (let place = 0; place < MEMBERS; place++) this.#members[place] = this.#member();
    this.#nextChange();
  }

  /** All members die. */
  stop(): void {
    for (const member of this.#members) member.kill();
  }

  /** Starts consumers for the coordinators' internal topics that no other auditor reads. */
  addAuditors(hasGroups: boolean): SimulatedConsumer[] {
    const logs = hasGroups ? [SHARES_TOPIC] : [OFFSETS_TOPIC, SHARES_TOPIC];
    return logs.flatMap((name) => this.#client.addConsumers({ name, partitionCount: LOG_PARTITIONS }, "auditor"));
  }

  #member(): ShareMember {
    const name = `sharer-${this.#serial++}`;
    const { name: topic } = this.#topic;
    const options = { group: SHARE_GROUP, topic, memberId: name, observer: this.#records, letters: this.#letters };
    const member = new ShareMember(name, this.#client.newClient(name, [topic]), options);
    member.start();
    return member;
  }

  #nextChange(): void {
    const delayMs = CHANGE_MS * (0.1 - Math.log(1 - this.#random.next() * 0.999));
    this.#cluster.scheduler.after(delayMs * 1000, null, () => {
      if (this.#isOver) return;
      const place = this.#random.below(MEMBERS);
      this.#members[place]?.kill();
      this.#members[place] = this.#member();
      this.#nextChange();
    });
  }
}
