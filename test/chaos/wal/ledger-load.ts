import { readFileSync } from "node:fs";
import path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Kafka, logLevel, Partitioners } from "kafkajs";
import type { ChaosCluster } from "../cluster.ts";
import { segmentsIn } from "../stored-replicas.ts";

export const BUSY_TOPIC = "busy";
export const BUSY_PARTITIONS = 32;

const PRODUCERS = 3;
const PADDING = ".".repeat(1000);
const RECORD_NAME = /record-\d+-\d+/g;
const RETRY_MS = 200;

const partitions = Array.from({ length: BUSY_PARTITIONS }, (_, partition) => partition);
const placeOf = (at: { partition: number; offset: number | string }): string => `${at.partition}@${at.offset}`;

/** Writes small records to all partitions of one topic at once, and remembers each acknowledgement. */
export class LedgerLoad {
  /** The place of each acknowledged record, by its name. */
  readonly acknowledged = new Map<string, string>();
  readonly #cluster: ChaosCluster;
  #requestCount = 0;

  constructor(cluster: ChaosCluster) {
    this.#cluster = cluster;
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

  async #produce(signal: AbortSignal): Promise<void> {
    const brokers = this.#cluster.bootstrap.split(",");
    const kafka = new Kafka({ brokers, logLevel: logLevel.NOTHING, retry: { retries: 0 } });
    while (!signal.aborted) {
      const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
      try {
        await producer.connect();
        while (!signal.aborted) {
          const prefix = `record-${++this.#requestCount}-`;
          const messages = partitions.map((partition) => ({ partition, value: `${prefix}${partition}${PADDING}` }));
          for (const { partition, baseOffset } of await producer.send({ topic: BUSY_TOPIC, acks: -1, messages })) {
            this.acknowledged.set(`${prefix}${partition}`, placeOf({ partition, offset: baseOffset! }));
          }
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
      partitions.map((partition) => path.join(options.directory, `${BUSY_TOPIC}-${partition}`)),
    );
    const segments = directories.flatMap(segmentsIn);
    const stored = new Set(segments.flatMap(({ file }) => readFileSync(file, "latin1").match(RECORD_NAME) ?? []));
    return [...this.acknowledged.keys()].filter((name) => !stored.has(name));
  }

  /** The acknowledged records that a consumer does not get at their offsets. */
  async unreadable(): Promise<string[]> {
    const records = await this.#cluster.records(BUSY_TOPIC);
    const values = new Map(records.map((record) => [placeOf(record), record.value]));
    return [...this.acknowledged].flatMap(([name, place]) => (values.get(place) === name + PADDING ? [] : name));
  }
}
