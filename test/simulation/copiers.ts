import { OFFSETS_TOPIC, TRANSACTIONS_TOPIC } from "#contract/internal-topics.ts";
import { AssignedCopier } from "./clients/assigned-copier.ts";
import type { ClusterClient } from "./clients/cluster-client.ts";
import type { SimulatedConsumer } from "./clients/consumer.ts";
import { classicWays } from "./groups.ts";
import { LateRepeats } from "./clients/late-repeats.ts";
import { MemberCopier } from "./clients/member-copier.ts";
import { watchPosition } from "./clients/position-watcher.ts";
import { type Dialect, dialects } from "./clients/transactional-producer.ts";
import type { CopierPlan } from "./plan.ts";
import type { SimulatedClient, TopicPlan } from "./workload.ts";
import type { SimulatedCluster } from "./world/cluster.ts";
import type { SeededRandom } from "../harness/random.ts";

/** A transactional id, and who has it now. */
interface Lane {
  readonly transactionalId: string;
  readonly group: string;
  readonly dialect: Dialect;
  readonly isMember: boolean;
  copier: { readonly copier: AssignedCopier | MemberCopier; readonly client: ClusterClient } | null;
}

/** Mean time between two copiers that crash, or stand still while others take their places. */
const CHANGE_MS = 5000;
/** A partition's transaction is ended so soon once all is well: by its coordinator, after its time-out. */
const ORPHANED_MS = 18_000;

/** Copiers of a run, which crash, stand still and come back beside all faults, and readers of what they committed. */
export class SimulatedCopiers {
  readonly #cluster: SimulatedCluster;
  readonly #client: SimulatedClient;
  readonly #input: TopicPlan;
  readonly #plan: CopierPlan | null;
  readonly #random: SeededRandom;
  readonly #lanes: Lane[] = [];
  readonly #frozen = new Set<ClusterClient>();
  #repeats: LateRepeats | null = null;
  #verifiers: SimulatedConsumer[] = [];
  #serial = 0;
  #isOver = false;
  #isStopped = false;

  constructor(
    cluster: SimulatedCluster,
    what: { client: SimulatedClient; input: TopicPlan; plan: CopierPlan | null },
    random: SeededRandom,
  ) {
    this.#cluster = cluster;
    this.#client = what.client;
    this.#input = what.input;
    this.#plan = what.plan;
    this.#random = random;
  }

  start(): void {
    if (this.#plan === null) return;
    const { output, dialects: lonely, memberCount } = this.#plan;
    this.#repeats = new LateRepeats(this.#client.newClient("repeats", [output.name]), () => {
      this.#cluster.oracle.facts.counters.repeatedRequests++;
    });
    this.#client.addConsumers(output, "committed");
    lonely.forEach((dialect, place) => {
      this.#addLane({ transactionalId: `copier-${place}`, group: `copiers-${place}`, dialect, isMember: false });
    });
    for (let place = 0; place < memberCount; place++) {
      const transactionalId = `shared-${place}`;
      this.#addLane({ transactionalId, group: "sharers", dialect: dialects.java, isMember: true });
    }
    this.#watch("copiers-0");
    this.#nextChange();
  }

  #watch(group: string): void {
    const { name: topic } = this.#input;
    const client = this.#client.newClient("watcher", [topic]);
    const asking = () => this.#cluster.oracle.transactions.watching({ group, topic });
    for (const broker of this.#cluster.bootstrap) void watchPosition(client, { broker, group, topic, asking });
  }

  /** Nobody crashes or stands still any more. */
  stopChanges(): void {
    this.#isOver = true;
    for (const { process } of this.#frozen) process.resume();
    this.#frozen.clear();
  }

  /** Which input was not copied to its end, once nobody writes there any more; null when all was. */
  notIdle(): string | null {
    const { facts, transactions } = this.#cluster.oracle;
    const topic = [...facts.topics.values()].find(({ name }) => name === this.#input.name);
    for (const group of new Set(this.#lanes.map((lane) => lane.group))) {
      for (let index = 0; index < (topic?.partitionCount ?? 0); index++) {
        const partition = facts.partition(topic?.topicId ?? "", index);
        const end = partition.leaderEnd;
        const consumedTo = transactions.consumedTo(group, index);
        if (consumedTo < end) return `group ${group} has copied ${partition.name} up to ${consumedTo} of ${end}`;
      }
    }
    return null;
  }

  /** Copiers stay, but begin no transaction any more. */
  stop(): void {
    this.#isStopped = true;
    for (const { copier } of this.#lanes) copier?.copier.stop();
  }

  /** Readers of coordinators' logs of which nobody reads yet, and of everything that was committed by copiers. */
  addAuditors(hasGroups: boolean): SimulatedConsumer[] {
    if (this.#plan === null) return [];
    this.#verifiers = this.#client.addConsumers(this.#plan.output, "verifier");
    const { topics } = this.#cluster.oracle.facts;
    const logs = hasGroups ? [TRANSACTIONS_TOPIC] : [OFFSETS_TOPIC, TRANSACTIONS_TOPIC];
    return [...topics.values()]
      .filter(({ name }) => logs.includes(name))
      .flatMap((topic) => this.#client.addConsumers(topic, "auditor"));
  }

  /** What of the transactions is not as it should be, once all faults are over since `healedMs`. */
  notWhole(healedMs: number): string | null {
    if (this.#plan === null) return null;
    const { facts, transactions } = this.#cluster.oracle;
    transactions.checkNoOrphans({ sinceMs: healedMs, limitMs: ORPHANED_MS });
    const open = transactions.leftOpen();
    if (open !== null) return open;
    const topic = [...facts.topics.values()].find(({ name }) => name === this.#plan?.output.name);
    for (const [index, { name, position }] of this.#verifiers.entries()) {
      const partition = facts.partition(topic?.topicId ?? "", index);
      const end = partition.leaderEnd;
      if (position < end) return `${name} has read up to ${position} of ${end}`;
    }
    return null;
  }

  #addLane(lane: Omit<Lane, "copier">): void {
    const added: Lane = { ...lane, copier: null };
    this.#lanes.push(added);
    this.#fill(added);
  }

  /** Somebody new has the lane. */
  #fill(lane: Lane): void {
    const plan = this.#plan as CopierPlan;
    const { newShare } = plan;
    const { oracle } = this.#cluster;
    const { name: topic, partitionCount: outputPartitions, keys } = plan.output;
    const { name: input, partitionCount } = this.#input;
    const name = `${lane.transactionalId}-${this.#serial++}`;
    const client = this.#client.newClient(name, [input, topic]);
    const maySleep = (): boolean => !this.#isOver;
    const options = {
      group: lane.group,
      partitions: Array.from({ length: partitionCount }, (_, partition) => partition),
      partitionCount,
      producer: {
        transactionalId: lane.transactionalId,
        timeoutMs: plan.timeoutMs,
        dialect: lane.dialect,
        topic,
        compression: keys?.compression ?? "none",
        repeats: this.#repeats as LateRepeats,
        observer: oracle.transactions,
      },
      copier: { input, outputPartitions, keys, timeoutMs: plan.timeoutMs, observer: oracle.transactions, maySleep },
      observer: oracle.transactions,
      groups: newShare === 0 ? oracle.groups : oracle.owners,
      isNew: lane.isMember && newShare > 0 && this.#random.chance(newShare),
      classic: classicWays(input, newShare > 0),
      onOver: () => {
        this.#cluster.say(`${name} is over`);
        if (lane.copier?.client === client) this.#fillLater(lane);
      },
    };
    const copier = lane.isMember ? new MemberCopier(client, options) : new AssignedCopier(client, options);
    lane.copier = { copier, client };
    if (this.#isStopped) copier.stop();
    copier.start();
  }

  #fillLater(lane: Lane): void {
    lane.copier = null;
    this.#later(this.#random.pick([20, 500, 3000]), () => {
      if (lane.copier === null) this.#fill(lane);
    });
  }

  #later(delayMs: number, run: () => void): void {
    this.#cluster.scheduler.after(delayMs * 1000, null, run);
  }

  #nextChange(): void {
    this.#later(CHANGE_MS * (0.1 - Math.log(1 - this.#random.next() * 0.999)), () => {
      if (this.#isOver) return;
      this.#change(this.#random.pick(this.#lanes));
      this.#nextChange();
    });
  }

  #change(lane: Lane): void {
    const { copier: current } = lane;
    if (current === null) return;
    const { copier, client } = current;
    if (this.#random.chance(0.5)) {
      this.#cluster.say(`${copier.name} is killed`);
      copier.kill();
      return this.#fillLater(lane);
    }
    // Whoever replaces it fences it, and it knows of that only when it wakes up.
    this.#cluster.say(`${copier.name} stands still`);
    client.process.pause();
    this.#frozen.add(client);
    this.#fillLater(lane);
    this.#later(this.#random.between(300, 8000), () => {
      this.#frozen.delete(client);
      client.process.resume();
    });
  }
}
