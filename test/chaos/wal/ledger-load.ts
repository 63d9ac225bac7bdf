import { readFileSync } from "node:fs";
import path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Kafka, logLevel, Partitioners } from "kafkajs";
import { until } from "#testing/until.ts";
import { LIVENESS } from "../../harness/histories/workload.ts";
import type { ChaosCluster } from "../cluster.ts";
import { segmentsIn } from "../stored-replicas.ts";

export const BUSY_TOPIC = "busy";
export const BUSY_PARTITIONS = 32;

const PRODUCERS = 3;
const PADDING = ".".repeat(1000);
const RECORD_NAME = /record-\d+-\d+/g;
const RETRY_MS = 200;

const partitions = Array.from({ length: BUSY_PARTITIONS }, (_, partition) => partition);
export const partitionOf = (record: string): string => record.split("-").at(-1)!;
const placeOf = (at: { partition: number; offset: number | string }): string => `${at.partition}@${at.offset}`;

export interface LedgerOptions {
  /** It has `BUSY_PARTITIONS`. Default: `BUSY_TOPIC`. */
  readonly topic?: string;
  /** After each request of a producer. Default: none. */
  readonly pauseMs?: number;
}

/** Writes small records to all partitions of one topic at once, and remembers each acknowledgement. */
export class LedgerLoad {
  /** The place of each acknowledged record, by its name. */
  readonly acknowledged = new Map<string, string>();
  /** The longest time from a request to the producer's next acknowledgement, with retries. A caller may reset it. */
  latencyMsMax = 0;
  readonly #cluster: ChaosCluster;
  readonly #topic: string;
  readonly #pauseMs: number;
  #requestCount = 0;

  constructor(cluster: ChaosCluster, { topic = BUSY_TOPIC, pauseMs = 0 }: LedgerOptions = {}) {
    this.#cluster = cluster;
    this.#topic = topic;
    this.#pauseMs = pauseMs;
  }

  async during<T>(work: () => Promise<T>): Promise<T> {
    const stop = new AbortController();
    const producers = Array.from({ length: PRODUCERS }, () => this.#produce(stop.signal));
    try {
      return await work();
    } finally {
      stop.abort();
      await Promise.all(producers);
    }
  }

  /** The load must be running. */
  async untilAcknowledged(moreRecords: number): Promise<void> {
    const count = this.acknowledged.size + moreRecords;
    await until("records are acknowledged", () => this.acknowledged.size >= count, LIVENESS);
  }

  async #produce(signal: AbortSignal): Promise<void> {
    const brokers = this.#cluster.bootstrap.split(",");
    const kafka = new Kafka({ brokers, logLevel: logLevel.NOTHING, retry: { retries: 0 } });
    let sinceMs = performance.now();
    while (!signal.aborted) {
      const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
      try {
        await producer.connect();
        while (!signal.aborted) {
          const prefix = `record-${++this.#requestCount}-`;
          const messages = partitions.map((partition) => ({ partition, value: `${prefix}${partition}${PADDING}` }));
          for (const { partition, baseOffset } of await producer.send({ topic: this.#topic, acks: -1, messages })) {
            this.acknowledged.set(`${prefix}${partition}`, placeOf({ partition, offset: baseOffset! }));
          }
          this.latencyMsMax = Math.max(this.latencyMsMax, performance.now() - sinceMs);
          if (this.#pauseMs > 0) await sleep(this.#pauseMs);
          sinceMs = performance.now();
        }
      } catch {
        await sleep(RETRY_MS);
      }
      await producer.disconnect();
    }
  }

  /** The acknowledged records that are in no segment of any broker. The brokers must be down. */
  absentFromSegments(): string[] {
    const directories = this.#cluster.brokers.flatMap(({ options }) =>
      partitions.map((partition) => path.join(options.directory, `${this.#topic}-${partition}`)),
    );
    const segments = directories.flatMap(segmentsIn);
    const stored = new Set(segments.flatMap(({ file }) => readFileSync(file, "latin1").match(RECORD_NAME) ?? []));
    return [...this.acknowledged.keys()].filter((name) => !stored.has(name));
  }

  /** The acknowledged records that a consumer does not get at their offsets. */
  async unreadable(): Promise<string[]> {
    const records = await this.#cluster.records(this.#topic);
    const values = new Map(records.map((record) => [placeOf(record), record.value]));
    return [...this.acknowledged].flatMap(([name, place]) => (values.get(place) === name + PADDING ? [] : name));
  }
}
