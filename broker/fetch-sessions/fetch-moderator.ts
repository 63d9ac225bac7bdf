import type { Clock } from "#base/clock.ts";
import type { FetchedPartition, PartitionAnswer } from "./fetched-partition.ts";
import type { FetchingConnection } from "./last-fetch.ts";

const INTERVAL_MS_MAX = 8;
/** The interval grows while the event loop needs more than this share of a core, and shrinks otherwise. */
const SATURATED_SHARE = 0.8;
/** The change of the interval after a sample, for each core of difference from `SATURATED_SHARE`. */
const GAIN_MS = 20;
/** Waits for a CPU count up to this share of the CPU time. A broker with a small part of a core gains nothing. */
const CPU_WAIT_SHARE_MAX = 0.5;
const SAMPLE_MS = 100;
/** From this size on, a response's bytes cost much more than its request. */
const LARGE_RESPONSE_BYTES = 512 * 1024;
/** A consumer with a shorter max.wait asks for low latency, and is never delayed. */
const MAX_WAIT_MS_MIN = 100;

/** The total times for which the event loop's thread has run, and has waited for a CPU. */
export interface CpuDemand {
  readonly cpuMs: number;
  readonly cpuWaitMs: number;
}

const NO_DEMAND: CpuDemand = { cpuMs: 0, cpuWaitMs: 0 };

export interface SentFetch {
  readonly partitions: readonly FetchedPartition[];
  /** The responses for a prefix of `partitions`. */
  readonly answers: readonly PartitionAnswer[];
  readonly sizeBytes: number;
}

/**
 * Whether the consumer has caught up, with records of several partitions. An application that waits for each record
 * before it produces the next one gets a single partition, and a delay would only slow it down.
 */
function gainsFromDelay({ partitions, answers }: SentFetch): boolean {
  if (answers.length < partitions.length) return false;
  let partitionsWithRecords = 0;
  for (let at = 0; at < partitions.length; at++) {
    const answer = answers[at]!;
    if (!partitions[at]!.isCaughtUpAfter(answer)) return false;
    if (answer.records.length > 0) partitionsWithRecords++;
  }
  return partitionsWithRecords > 1;
}

/**
 * Spaces out the fetches of consumers at the log end while the broker is saturated (docs/adr/0086). Such a consumer
 * otherwise fetches after every commit, and takes CPU time for which producers are queueing.
 */
export class FetchModerator {
  readonly #clock: Clock;
  readonly #demand: () => CpuDemand;
  readonly #nextFetchAtMs = new WeakMap<FetchingConnection, number>();
  /** Fetches are not moderated below 1 ms, the resolution of timers. */
  #intervalMs = 0;
  #sampledAtMs: number;
  #sampledDemand: CpuDemand;

  constructor(clock: Clock, demand: () => CpuDemand = () => NO_DEMAND) {
    this.#clock = clock;
    this.#demand = demand;
    this.#sampledAtMs = clock.monotonic();
    this.#sampledDemand = demand();
  }

  /** Call it for a response with records, before their leases are released. */
  onResponse(connection: FetchingConnection, sent: SentFetch): void {
    if (sent.sizeBytes >= LARGE_RESPONSE_BYTES) return;
    const nowMs = this.#clock.monotonic();
    if (nowMs - this.#sampledAtMs >= SAMPLE_MS) this.#sample(nowMs);
    if (this.#intervalMs >= 1 && gainsFromDelay(sent)) this.#nextFetchAtMs.set(connection, nowMs + this.#intervalMs);
  }

  /** How long a request waits before its first poll. */
  delayMsOf(connection: FetchingConnection, { maxWaitMs }: { readonly maxWaitMs: number }): number {
    if (this.#intervalMs < 1 || maxWaitMs < MAX_WAIT_MS_MIN) return 0;
    const dueMs = this.#nextFetchAtMs.get(connection);
    return dueMs === undefined ? 0 : Math.max(0, Math.round(dueMs - this.#clock.monotonic()));
  }

  #sample(nowMs: number): void {
    const demand = this.#demand();
    const cpuMs = demand.cpuMs - this.#sampledDemand.cpuMs;
    const cpuWaitMs = Math.min(demand.cpuWaitMs - this.#sampledDemand.cpuWaitMs, CPU_WAIT_SHARE_MAX * cpuMs);
    const share = (cpuMs + cpuWaitMs) / (nowMs - this.#sampledAtMs);
    const changeMs = GAIN_MS * (share - SATURATED_SHARE);
    this.#intervalMs = Math.min(INTERVAL_MS_MAX, Math.max(0, this.#intervalMs + changeMs));
    this.#sampledAtMs = nowMs;
    this.#sampledDemand = demand;
  }
}
