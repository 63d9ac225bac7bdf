import type { Clock } from "#base/clock.ts";
import type { BrokerId, TopicId } from "#base/ids.ts";
import { addCount } from "#base/maps.ts";
import type { BalancingOptions, BrokerLoad } from "#contract/balancing.ts";
import type { PartitionName } from "#contract/control.ts";
import type { BrokerSample, CopySpaceSample, LoadReport, Loads, PartitionLoad } from "#contract/load.ts";
import type { BrokerRecord, State } from "../machine/state.ts";

const WINDOW_MS_MIN = 2000;
const WINDOW_MS_MAX = 300_000;
/** Rates are exponential moving averages. With this many time constants, the window has 86 % of the weight. */
const TIME_CONSTANTS_PER_WINDOW = 2;

/** A tenant's average throttle time is forgotten below this value. */
const THROTTLE_MS_PER_SECOND_MIN = 0.001;

/** The time over which rates are averaged. It fits into the cool-down, so a plan sees the last plan's effect. */
export const windowMsOf = ({ cooldownMs }: BalancingOptions): number =>
  Math.min(WINDOW_MS_MAX, Math.max(WINDOW_MS_MIN, cooldownMs / 2));

/** Outside Linux, every process has its own boot id. Brokers on a loopback address share a machine there too. */
const diskIdOf = ({ bootId, device, http }: BrokerRecord): string =>
  `${["127.0.0.1", "::1", "localhost"].includes(http.host) ? "localhost" : bootId}/${device}`;

/** Moving averages in bytes per second, which started at zero. */
interface Averages {
  bytesIn: number;
  bytesOut: number;
  atMs: number;
}

interface PartitionEntry extends Averages {
  sizeBytes: number;
  copyBytes: number;
  reporter: BrokerId;
}

interface BrokerEntry extends Averages {
  sample: BrokerSample;
  busyMsPerSecond: number;
  /** By namespace. */
  readonly throttleMsPerSecond: ReadonlyMap<string, number>;
  /** The weight of all samples of this session, 0 to 1. */
  weight: number;
  readonly sinceMs: number;
}

export interface LoadTableLinks {
  state(): State;
  windowMs(): number;
}

/** The load that brokers report. It exists only in memory, so a new controller starts to measure again. */
export class LoadTable implements Loads {
  readonly #clock: Clock;
  readonly #links: LoadTableLinks;
  readonly #partitions = new Map<TopicId, (PartitionEntry | undefined)[]>();
  readonly #brokers = new Map<BrokerId, BrokerEntry>();
  /** The rates of partitions include only reports after this time. */
  #sinceMs: number | null = null;

  constructor(clock: Clock, links: LoadTableLinks) {
    this.#clock = clock;
    this.#links = links;
  }

  partition({ topicId, partition }: PartitionName): PartitionLoad | null {
    const entry = this.#partitions.get(topicId)?.[partition];
    if (entry === undefined) return null;
    // A leader omits idle partitions, so each of its later reports is a sample of zero.
    const asOfMs = Math.max(entry.atMs, this.#brokers.get(entry.reporter)?.atMs ?? 0);
    const weight = 1 - this.#decay(asOfMs - (this.#sinceMs ?? asOfMs));
    const scale = weight === 0 || entry.atMs <= this.#sinceMs! ? 0 : this.#decay(asOfMs - entry.atMs) / weight;
    return {
      sizeBytes: entry.sizeBytes,
      copyBytes: entry.copyBytes,
      bytesInPerSecond: Math.round(entry.bytesIn * scale),
      bytesOutPerSecond: Math.round(entry.bytesOut * scale),
    };
  }

  broker(broker: BrokerId): BrokerLoad | null {
    const entry = this.#brokers.get(broker);
    const record = this.#links.state().brokers.get(broker);
    if (entry === undefined || record === undefined || record.isFenced) return null;
    const { sizeBytes, disk } = entry.sample;
    const scale = entry.weight === 0 ? 0 : 1 / entry.weight;
    const id = diskIdOf(record);
    return {
      broker,
      sizeBytes,
      disk: disk && { id, totalBytes: disk.totalBytes, usedBytes: Math.min(disk.usedBytes, disk.totalBytes) },
      bytesInPerSecond: Math.round(entry.bytesIn * scale),
      bytesOutPerSecond: Math.round(entry.bytesOut * scale),
      eventLoopUtilization: Math.min(1, Math.round(entry.busyMsPerSecond * scale) / 1000),
    };
  }

  /** Null unless the broker is alive and knows its disk's size. */
  copySpace(broker: BrokerId): CopySpaceSample | null {
    const { disk } = this.broker(broker) ?? {};
    if (disk === undefined || disk === null) return null;
    // A broker that reports no limit copies until its disk is full.
    const unguarded = { availableBytes: disk.totalBytes - disk.usedBytes, isPaused: false };
    return this.#brokers.get(broker)?.sample.copySpace ?? unguarded;
  }

  /** See `ControllerView.tenantThrottleMs`. It is the sum over all clients and brokers, so it can exceed 1000. */
  tenantThrottleMs(): ReadonlyMap<string, number> {
    const { brokers } = this.#links.state();
    const sums = new Map<string, number>();
    for (const [broker, { throttleMsPerSecond, weight }] of this.#brokers) {
      if (brokers.get(broker)?.isFenced !== false) continue;
      for (const [namespace, average] of throttleMsPerSecond) addCount(sums, namespace, average / weight);
    }
    return new Map(
      Array.from(sums, ([namespace, sum]) => [namespace, Math.round(sum)] as const).filter(([, sum]) => sum > 0),
    );
  }

  /** Whether the reports of the broker's current session cover a whole window. */
  hasFullWindow(broker: BrokerId): boolean {
    const entry = this.#brokers.get(broker);
    return entry !== undefined && entry.atMs - entry.sinceMs >= this.#links.windowMs();
  }

  /** The new session may belong to a process with another disk. */
  onRegistered(broker: BrokerId): void {
    this.#brokers.delete(broker);
  }

  onReport(reporter: BrokerId, { periodMs, topics, broker }: LoadReport): void {
    const atMs = this.#clock.monotonic();
    this.#sinceMs ??= atMs;
    const perByte = this.#perUnit(periodMs);
    for (const { topicId, partitions } of topics) {
      const rows = this.#links.state().partitions.get(topicId);
      if (rows === undefined) continue;
      const entries = this.#partitions.get(topicId) ?? new Array<PartitionEntry | undefined>(rows.length);
      this.#partitions.set(topicId, entries);
      for (const [partition, sizeBytes, copyBytes, bytesIn, bytesOut] of partitions) {
        // A previous leader reports the traffic from before the leadership transfer.
        if (rows[partition]?.replicas.includes(reporter) !== true) continue;
        entries[partition] ??= { sizeBytes, copyBytes, reporter, bytesIn: 0, bytesOut: 0, atMs };
        const entry = entries[partition];
        const decay = entry.atMs <= this.#sinceMs ? 0 : this.#decay(atMs - entry.atMs);
        entry.bytesIn = entry.bytesIn * decay + bytesIn * perByte;
        entry.bytesOut = entry.bytesOut * decay + bytesOut * perByte;
        entry.atMs = atMs;
        if (rows[partition].leader !== reporter) continue;
        entry.sizeBytes = sizeBytes;
        entry.copyBytes = copyBytes;
        entry.reporter = reporter;
      }
    }
    if (broker !== undefined) this.#onBrokerSample(reporter, broker, periodMs);
  }

  /** Starts the partitions' averages again. A large burst would otherwise dominate them for several windows. */
  resetRates(): void {
    this.#sinceMs = this.#clock.monotonic();
  }

  /** Forgets deleted topics and removed brokers. */
  prune(): void {
    const { topics, brokers } = this.#links.state();
    for (const topicId of this.#partitions.keys()) if (!topics.has(topicId)) this.#partitions.delete(topicId);
    for (const broker of this.#brokers.keys()) if (!brokers.has(broker)) this.#brokers.delete(broker);
  }

  #onBrokerSample(broker: BrokerId, sample: BrokerSample, periodMs: number): void {
    const atMs = this.#clock.monotonic();
    const before = this.#brokers.get(broker);
    const decay = this.#decay(periodMs);
    const perUnit = this.#perUnit(periodMs);
    const throttles = new Map<string, number>();
    for (const [namespace, average] of before?.throttleMsPerSecond ?? []) throttles.set(namespace, average * decay);
    for (const one of sample.tenantThrottles ?? []) addCount(throttles, one.namespace, one.throttleMs * perUnit);
    this.#brokers.set(broker, {
      sample,
      throttleMsPerSecond: new Map(throttles.entries().filter(([, average]) => average >= THROTTLE_MS_PER_SECOND_MIN)),
      bytesIn: (before?.bytesIn ?? 0) * decay + sample.bytesIn * perUnit,
      bytesOut: (before?.bytesOut ?? 0) * decay + sample.bytesOut * perUnit,
      busyMsPerSecond: (before?.busyMsPerSecond ?? 0) * decay + sample.busyMs * perUnit,
      weight: (before?.weight ?? 0) * decay + (1 - decay),
      sinceMs: before?.sinceMs ?? atMs,
      atMs,
    });
  }

  /** What one byte or millisecond of a sample adds to an average per second. */
  #perUnit(periodMs: number): number {
    return periodMs === 0 ? 0 : ((1 - this.#decay(periodMs)) * 1000) / periodMs;
  }

  #decay(ageMs: number): number {
    return Math.exp((-ageMs * TIME_CONSTANTS_PER_WINDOW) / this.#links.windowMs());
  }
}
