import type { BrokerId } from "../base/ids.ts";
import type { MoveCause } from "../contract/balancing.ts";
import type {
  ClusterModel,
  PartitionLoad,
  PlannedMove,
  PlannerBroker,
  PlannerPartition,
  Planning,
  TopicModel,
} from "./model.ts";

export const NO_LOAD: PartitionLoad = {
  sizeBytes: 0,
  copyBytes: 0,
  leaderBytesPerSecond: 0,
  followerBytesPerSecond: 0,
};

/** Work between two yields, in units of about one comparison of two brokers. */
const STEP_WORK = 4000;
/** Smaller topics are counted on demand: a table for each of 100,000 topics would take too much memory. */
const TABLE_PARTITIONS_MIN = 4;

export interface Totals {
  replicas: number;
  leaders: number;
  sizeBytes: number;
  bytesPerSecond: number;
}

/** A broker with the totals that it has in the plan so far. */
export interface BrokerDraft extends Totals {
  readonly source: PlannerBroker;
  readonly id: BrokerId;
  readonly index: number;
  readonly isAvailable: boolean;
  /** Equal numbers mean the same rack, or the same node. Negative if unknown. */
  readonly rack: number;
  readonly node: number;
  /** The sizes of the replicas that the plan adds and removes. */
  addedBytes: number;
  removedBytes: number;
}

export interface PartitionDraft<P extends PlannerPartition = PlannerPartition> {
  readonly source: P;
  readonly topic: TopicDraft;
  /** Integers, so that reverting a change restores every total exactly. */
  readonly load: PartitionLoad;
  readonly replicas: BrokerDraft[];
  /** The replicas before the plan. The same array as `replicas` until the first change. */
  original: readonly BrokerDraft[];
  isMovable: boolean;
  /** The cause of the first change. */
  cause: MoveCause | null;
}

/** Whether the broker had the replica before the plan. */
export const isOriginal = ({ original }: PartitionDraft, broker: BrokerDraft): boolean => original.includes(broker);

/** A topic's replicas and preferred leaders by broker. */
export class TopicDraft {
  readonly partitions: PartitionDraft[] = [];
  #table: Int32Array | null = null;

  add(partition: PartitionDraft, brokerCount: number): void {
    if (this.partitions.length + 1 === TABLE_PARTITIONS_MIN) {
      this.#table = new Int32Array(2 * brokerCount);
      for (const { replicas } of this.partitions) for (const [at, one] of replicas.entries()) this.count(one, at, 1);
    }
    this.partitions.push(partition);
  }

  count({ index }: BrokerDraft, at: number, step: 1 | -1): void {
    if (this.#table === null) return;
    this.#table[2 * index]! += step;
    if (at === 0) this.#table[2 * index + 1]! += step;
  }

  replicasOn(broker: BrokerDraft): number {
    if (this.#table !== null) return this.#table[2 * broker.index]!;
    let count = 0;
    for (const { replicas } of this.partitions) if (replicas.includes(broker)) count++;
    return count;
  }

  leadersOn(broker: BrokerDraft): number {
    if (this.#table !== null) return this.#table[2 * broker.index + 1]!;
    let count = 0;
    for (const { replicas } of this.partitions) if (replicas[0] === broker) count++;
    return count;
  }
}

/** The assignments while a plan is computed. Every change updates the totals of brokers and topics. */
export class Layout<P extends PlannerPartition = PlannerPartition> {
  /** The listed brokers, by id. */
  readonly brokers: readonly BrokerDraft[];
  readonly available: readonly BrokerDraft[];
  /** The available brokers by rack. Those without a rack are one group. */
  readonly racks: readonly (readonly BrokerDraft[])[];
  readonly partitions: PartitionDraft<P>[] = [];
  /** The size of one replica of every partition. */
  dataBytes = 0;
  readonly #byId = new Map<BrokerId, BrokerDraft>();
  readonly #topics = new Map<string, TopicDraft>();
  readonly #domains = new Map<string, number>();
  #work = 0;

  constructor(brokers: readonly PlannerBroker[]) {
    this.brokers = brokers.toSorted((a, b) => a.id - b.id).map((broker, index) => this.#register(broker, index));
    this.available = this.brokers.filter(({ isAvailable }) => isAvailable);
    this.racks = [...Map.groupBy(this.available, ({ source }) => source.rack).values()];
  }

  /** Unlisted brokers share one column of the topics' tables, which no decision reads. */
  broker(id: BrokerId): BrokerDraft {
    return this.#byId.get(id) ?? this.#register({ id, rack: null, state: "draining" }, this.brokers.length);
  }

  /** Records work, and says whether the caller must yield now. */
  mustYield(work: number): boolean {
    this.#work += work;
    if (this.#work < STEP_WORK) return false;
    this.#work = 0;
    return true;
  }

  add(source: P): PartitionDraft<P> {
    const topic = this.#topics.getOrInsertComputed(source.topic, () => new TopicDraft());
    const replicas = source.replicas.map((id) => this.broker(id));
    const load = source.load === undefined ? NO_LOAD : rounded(source.load);
    const partition = {
      source,
      topic,
      load,
      replicas,
      original: replicas,
      isMovable: source.isImmovable !== true,
      cause: null,
    };
    topic.add(partition, this.brokers.length + 1);
    this.partitions.push(partition);
    this.dataBytes += load.sizeBytes;
    for (let at = 0; at < replicas.length; at++) count(partition, at, 1);
    return partition;
  }

  *moves(partitions: readonly PartitionDraft<P>[]): Planning<PlannedMove<P>[]> {
    const moves: PlannedMove<P>[] = [];
    for (const partition of partitions) {
      if (this.mustYield(10)) yield;
      const { source, replicas, cause } = partition;
      if (cause === null) continue;
      let copies = 0;
      for (const broker of replicas) if (!isOriginal(partition, broker)) copies++;
      if (copies === 0 && replicas.length === source.replicas.length && replicas[0]?.id === source.replicas[0])
        continue;
      const copyBytes = copies > 0 && source.load === undefined ? null : copies * partition.load.copyBytes;
      moves.push({ partition: source, target: replicas.map(({ id }) => id), cause, copyBytes });
    }
    return moves;
  }

  #register(source: PlannerBroker, index: number): BrokerDraft {
    const broker: BrokerDraft = {
      source,
      id: source.id,
      index,
      isAvailable: source.state === "available",
      rack: this.#domain(source.rack ?? undefined),
      node: this.#domain(source.node),
      replicas: 0,
      leaders: 0,
      sizeBytes: 0,
      bytesPerSecond: 0,
      addedBytes: 0,
      removedBytes: 0,
    };
    this.#byId.set(source.id, broker);
    return broker;
  }

  #domain(name: string | undefined): number {
    if (name === undefined) return -1 - this.#byId.size;
    if (!this.#domains.has(name)) this.#domains.set(name, this.#domains.size);
    return this.#domains.get(name)!;
  }
}

export function* layoutOf<P extends PlannerPartition>(model: ClusterModel<P>): Planning<Layout<P>> {
  const layout = new Layout<P>(model.brokers);
  for (const partition of model.partitions) {
    layout.add(partition);
    if (layout.mustYield(20)) yield;
  }
  return layout;
}

export function topicLayoutOf<P extends PlannerPartition>(model: TopicModel<P>): Layout<P> {
  const layout = new Layout<P>(model.brokers);
  for (const partition of model.partitions) layout.add(partition);
  for (const broker of layout.brokers) {
    broker.replicas = model.replicas.get(broker.id) ?? 0;
    broker.leaders = model.leaders.get(broker.id) ?? 0;
  }
  return layout;
}

const natural = (value: number): number => (Number.isFinite(value) && value > 0 ? Math.round(value) : 0);

const rounded = (load: PartitionLoad): PartitionLoad => ({
  sizeBytes: natural(load.sizeBytes),
  copyBytes: natural(load.copyBytes),
  leaderBytesPerSecond: Math.max(natural(load.leaderBytesPerSecond), natural(load.followerBytesPerSecond)),
  followerBytesPerSecond: natural(load.followerBytesPerSecond),
});

function count({ replicas, topic, load }: PartitionDraft, at: number, step: 1 | -1): void {
  const broker = replicas[at]!;
  topic.count(broker, at, step);
  broker.replicas += step;
  if (at === 0) broker.leaders += step;
  broker.sizeBytes += step * load.sizeBytes;
  broker.bytesPerSecond += step * (at === 0 ? load.leaderBytesPerSecond : load.followerBytesPerSecond);
}

function countChange(partition: PartitionDraft, at: number, step: 1 | -1): void {
  count(partition, at, step);
  const broker = partition.replicas[at]!;
  if (isOriginal(partition, broker)) broker.removedBytes -= step * partition.load.sizeBytes;
  else broker.addedBytes += step * partition.load.sizeBytes;
}

function keepOriginal(partition: PartitionDraft): void {
  if (partition.original === partition.replicas) partition.original = partition.replicas.slice();
}

/** Puts the replica at a position on another broker. The position after the last one adds a replica. */
export function assign(partition: PartitionDraft, at: number, to: BrokerDraft): void {
  keepOriginal(partition);
  if (at < partition.replicas.length) countChange(partition, at, -1);
  partition.replicas[at] = to;
  countChange(partition, at, 1);
}

/** Makes a replica the preferred leader, by exchanging its position with the first. */
export function promote(partition: PartitionDraft, to: BrokerDraft): void {
  assign(partition, partition.replicas.indexOf(to), partition.replicas[0]!);
  assign(partition, 0, to);
}

export function remove(partition: PartitionDraft, at: number): void {
  keepOriginal(partition);
  const { replicas } = partition;
  for (let next = at + 1; next < replicas.length; next++) assign(partition, next - 1, replicas[next]!);
  countChange(partition, replicas.length - 1, -1);
  replicas.pop();
}

/** The first of the lowest items; undefined if there are no items. */
export function lowest<T>(items: readonly T[], compare: (a: T, b: T) => number): T | undefined {
  let best = items[0];
  for (let index = 1; index < items.length; index++) if (compare(items[index]!, best!) < 0) best = items[index];
  return best;
}
