import type { Scope } from "./constraints.ts";
import type { BrokerDraft, Layout, PartitionDraft, Totals } from "./layout.ts";

/** Below these means for a broker, sizes and traffic are noise, and counts decide. */
const SIZE_BYTES_MIN = 2 ** 20;
const BYTES_PER_SECOND_MIN = 10 * 2 ** 10;
/** Moving load pays only between brokers that then still differ by half of this share of the mean. */
const COPY_PRICE = 0.1;
const TRAFFIC_PRICE = 0.04;
/** The weight of replica counts relative to load, and of leader counts relative to replica counts. */
const REPLICAS_WEIGHT = 0.05;
const LEADERS_WEIGHT = 0.05;
/** A large difference between two brokers, as a share of the mean. */
const COARSE_GAP = 0.08;

export interface Search {
  readonly layout: Layout;
  readonly objective: Objective;
  readonly scope: Scope;
}

export const searchOf = (layout: Layout, scope: Scope): Search => ({
  layout,
  objective: new Objective(layout.available),
  scope,
});

const sumOf = (brokers: readonly BrokerDraft[], value: (broker: BrokerDraft) => number): number =>
  brokers.reduce((sum, broker) => sum + value(broker), 0);

/** What balancing the totals minimizes: the brokers' squared deviations from the mean, plus a price for each move. */
export class Objective {
  readonly hasSizes: boolean;
  readonly hasTraffic: boolean;
  readonly #mean: Totals;
  readonly #weight: Totals;

  constructor(brokers: readonly BrokerDraft[]) {
    const count = Math.max(1, brokers.length);
    const mean = {
      replicas: sumOf(brokers, (one) => one.replicas) / count,
      leaders: sumOf(brokers, (one) => one.leaders) / count,
      sizeBytes: sumOf(brokers, (one) => one.sizeBytes) / count,
      bytesPerSecond: sumOf(brokers, (one) => one.bytesPerSecond) / count,
    };
    this.hasSizes = mean.sizeBytes >= SIZE_BYTES_MIN;
    this.hasTraffic = mean.bytesPerSecond >= BYTES_PER_SECOND_MIN;
    const replicas = REPLICAS_WEIGHT / Math.max(1, mean.replicas) ** 2;
    this.#mean = mean;
    this.#weight = {
      replicas,
      leaders: LEADERS_WEIGHT * replicas,
      sizeBytes: this.hasSizes ? mean.sizeBytes ** -2 : 0,
      bytesPerSecond: this.hasTraffic ? mean.bytesPerSecond ** -2 : 0,
    };
  }

  /** By how much the objective rises when a broker gains (1) or loses (-1) an amount. */
  change(broker: BrokerDraft, amount: Totals, sign: 1 | -1): number {
    const mean = this.#mean;
    const weight = this.#weight;
    const twice = 2 * sign;
    const traffic = twice * (broker.bytesPerSecond - mean.bytesPerSecond) + amount.bytesPerSecond;
    return (
      weight.replicas * amount.replicas * (twice * (broker.replicas - mean.replicas) + amount.replicas) +
      weight.leaders * amount.leaders * (twice * (broker.leaders - mean.leaders) + amount.leaders) +
      weight.sizeBytes * amount.sizeBytes * (twice * (broker.sizeBytes - mean.sizeBytes) + amount.sizeBytes) +
      weight.bytesPerSecond * amount.bytesPerSecond * traffic
    );
  }

  /** The gain of moving an amount between brokers that differ by `COARSE_GAP` in every total. */
  coarseGain(amount: Totals): number {
    const mean = this.#mean;
    const weight = this.#weight;
    const counts = weight.replicas * mean.replicas * amount.replicas + weight.leaders * mean.leaders * amount.leaders;
    const size = weight.sizeBytes * mean.sizeBytes * amount.sizeBytes;
    return 2 * COARSE_GAP * (counts + size + weight.bytesPerSecond * mean.bytesPerSecond * amount.bytesPerSecond);
  }

  /** The brokers from which moving an average replica, or leadership, to the emptiest broker has a coarse gain. */
  farAbove(brokers: readonly BrokerDraft[], of: "leaders" | "replicas"): BrokerDraft[] {
    const { replicas, sizeBytes, bytesPerSecond } = this.#mean;
    const amount: Totals = {
      replicas: Number(of === "replicas"),
      leaders: Number(of === "leaders"),
      sizeBytes: of === "replicas" ? sizeBytes / replicas : 0,
      bytesPerSecond: bytesPerSecond / replicas,
    };
    const burden = Math.min(...brokers.map((one) => this.change(one, amount, 1))) + this.coarseGain(amount);
    return brokers.filter((one) => this.change(one, amount, -1) + burden < 0);
  }

  /** The price of a new replica. Without load it is less than the gain of evening out a difference of two. */
  replicaPrice({ load }: PartitionDraft): number {
    const share = load.copyBytes / Math.max(1, this.#mean.sizeBytes);
    const copy = this.hasSizes ? COPY_PRICE * share : 0.5 * this.#weight.replicas * Math.min(1, share);
    return 0.5 * this.#weight.replicas + copy + this.#trafficPrice(load.followerBytesPerSecond);
  }

  /** The price of a new preferred leader. */
  leaderPrice({ load }: PartitionDraft): number {
    return 0.5 * this.#weight.leaders + this.#trafficPrice(load.leaderBytesPerSecond - load.followerBytesPerSecond);
  }

  /** Whether the partition's leader alone has more than a broker's even share of the traffic. */
  isHot({ load }: PartitionDraft): boolean {
    return this.hasTraffic && load.leaderBytesPerSecond > this.#mean.bytesPerSecond;
  }

  #trafficPrice(bytesPerSecond: number): number {
    return this.hasTraffic ? (TRAFFIC_PRICE * bytesPerSecond) / this.#mean.bytesPerSecond : 0;
  }
}

/** What the replica at a position adds to its broker. */
export const replicaAmount = ({ load }: PartitionDraft, at: number): Totals => ({
  replicas: 1,
  leaders: at === 0 ? 1 : 0,
  sizeBytes: load.sizeBytes,
  bytesPerSecond: at === 0 ? load.leaderBytesPerSecond : load.followerBytesPerSecond,
});

/** What leadership adds to a broker that has a replica. */
export const leaderAmount = ({ load }: PartitionDraft): Totals => ({
  replicas: 0,
  leaders: 1,
  sizeBytes: 0,
  bytesPerSecond: load.leaderBytesPerSecond - load.followerBytesPerSecond,
});
