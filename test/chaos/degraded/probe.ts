import { setTimeout as sleep } from "node:timers/promises";
import { Connection } from "../../harness/protocol/connection.ts";
import { metadata, produce, recordBatch } from "../../harness/protocol/requests.ts";
import { withConnection } from "../../harness/systems/system.ts";
import { type Interval, SLOW_MS } from "./evaluation.ts";
import { type Cluster, createTopic, type Topic } from "./systems.ts";

const WRITE_PAUSE_MS = 500;
const REFRESH_MS = 250;
const RETRY_MS = 100;
/** More than one packet. */
const VALUE_BYTES = 2000;

/**
 * Writes to every partition of a topic with acks=all. It leaves a leader as soon as the healthy broker 0 names another,
 * so it measures the cluster and not a client's timeouts.
 */
export class Probe {
  /** For each partition, the writes from their first attempt to their acknowledgement. A pending write has no end. */
  readonly writes: Interval[][];
  /** Every change of leaders or ISRs. */
  readonly layouts: { readonly atMs: number; readonly layout: string }[] = [];
  readonly #cluster: Cluster;
  readonly #topic: Topic;
  readonly #leaders: number[];
  readonly #connections = new Map<number, Connection>();

  constructor(cluster: Cluster, topic: Topic) {
    this.#cluster = cluster;
    this.#topic = topic;
    this.#leaders = [...topic.leaders];
    this.writes = topic.leaders.map(() => []);
  }

  /** The probe runs until the process exits. */
  async start(): Promise<void> {
    await createTopic(this.#cluster, this.#topic);
    if (this.#topic.replicas !== 1) void this.#followLeaders();
    for (const partition of this.#leaders.keys()) void this.#write(partition);
  }

  /** Whether every partition has acknowledged a write since then, and no write was slow. */
  isNormalSince(sinceMs: number): boolean {
    const isFast = ({ startMs, endMs }: Interval): boolean => Math.min(endMs, Date.now()) - startMs <= SLOW_MS;
    const recent = this.writes.map((writes) => writes.filter(({ endMs }) => endMs > sinceMs));
    return recent.every((writes) => writes.length > 1 && writes.every(isFast));
  }

  async #followLeaders(): Promise<never> {
    for (; ; await sleep(REFRESH_MS)) {
      await withConnection(this.#cluster.brokers[0]!, async (connection) => {
        for (; ; await sleep(REFRESH_MS)) await this.#refresh(connection);
      }).catch(() => {});
    }
  }

  async #refresh(connection: Connection): Promise<void> {
    const { partitions } = await metadata(connection, this.#topic.name);
    const states: string[] = [];
    for (const { partition, leader, isr } of partitions) {
      if (leader !== this.#leaders[partition]) this.#connections.get(partition)?.close();
      this.#leaders[partition] = leader;
      states[partition] = `${leader}/${isr.toSorted((a, b) => a - b).join("")}`;
    }
    const layout = states.join(" ");
    if (layout !== this.layouts.at(-1)?.layout) this.layouts.push({ atMs: Date.now(), layout });
  }

  async #write(partition: number): Promise<never> {
    for (; ; await sleep(WRITE_PAUSE_MS)) {
      const write = { startMs: Date.now(), endMs: Infinity };
      this.writes[partition]!.push(write);
      while (!(await this.#attempt(partition))) await sleep(RETRY_MS);
      write.endMs = Date.now();
    }
  }

  async #attempt(partition: number): Promise<boolean> {
    const leader = this.#cluster.brokers[this.#leaders[partition]!];
    if (leader === undefined) return false;
    if (this.#connections.get(partition)?.isOpen !== true) this.#connections.set(partition, new Connection(leader));
    const batch = recordBatch({ count: 1, valueBytes: VALUE_BYTES, timestampMs: Date.now() });
    const response = produce(this.#connections.get(partition)!, { topic: this.#topic.name, partition, batch });
    return (await response.catch(() => null)) === 0;
  }
}
