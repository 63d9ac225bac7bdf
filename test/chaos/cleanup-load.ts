import { setTimeout as sleep } from "node:timers/promises";
import type { PartitionIndex } from "#base/ids.ts";
import type { Address } from "#ports/network.ts";
import { ask } from "../harness/protocol/ask.ts";
import { Connection } from "../harness/protocol/connection.ts";
import { makeTopic } from "../harness/systems/system.ts";
import { produce } from "#protocol/apis/00-produce.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import type { SeededRandom } from "../harness/random.ts";
import { UNSYNCED_TOPIC } from "../harness/unsynced.ts";
import { type CleanupHistory, compactionAnomalies, type KeyedRecord, retentionAnomalies } from "./cleanup-check.ts";
import type { ChaosCluster } from "./cluster.ts";
import { tieredTopicConfig } from "./tiering.ts";

const RETENTION_BYTES = 65_536;
/** A header pads each batch, which holds one record, to between these sizes. */
const BATCH_BYTES = { min: 400, max: 512 };
const KEYS = 200;
const TIMEOUT_MS = 3000;
const SEGMENT_BYTES = 16_384;
const SMALL_SEGMENTS = { "internal.segment.bytes": String(SEGMENT_BYTES), "file.delete.delay.ms": "1000" };

const TOPICS = {
  compacted: {
    config: { "cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0.1" },
    check: compactionAnomalies,
  },
  retained: {
    config: { "retention.bytes": String(RETENTION_BYTES), ...UNSYNCED_TOPIC },
    check: (history: CleanupHistory) => retentionAnomalies(history, RETENTION_BYTES / BATCH_BYTES.max),
  },
  /** Keeps every record on every replica, so that a run with tiered topics also compares whole logs. */
  untiered: {
    config: { "internal.segment.bytes": String(8 * SEGMENT_BYTES) },
    check: (history: CleanupHistory) => retentionAnomalies(history, Number.POSITIVE_INFINITY),
  },
};

/** Writes to a topic beside the history's, and checks that it keeps the records that its cleanup policy requires. */
export class CleanupLoad {
  readonly #cluster: ChaosCluster;
  readonly #topic: keyof typeof TOPICS;
  readonly #sent = new Map<string, string>();
  readonly #acknowledged: KeyedRecord[] = [];
  #isStopped = false;
  #running: Promise<void> = Promise.resolve();

  constructor(cluster: ChaosCluster, topic: keyof typeof TOPICS) {
    this.#cluster = cluster;
    this.#topic = topic;
  }

  async start(random: SeededRandom, pauseMs: number): Promise<void> {
    const isTiered = this.#cluster.options.store !== null && this.#topic !== "untiered";
    const tiering = isTiered ? tieredTopicConfig(SEGMENT_BYTES) : {};
    const config = { ...SMALL_SEGMENTS, ...tiering, ...TOPICS[this.#topic].config };
    await makeTopic(this.#cluster.addresses[0]!, { name: this.#topic, partitions: 1, config });
    this.#running = this.#run(random.split(this.#topic), pauseMs);
  }

  /** Tries the brokers round-robin, and stays with the one that acknowledges. A failed record is not retried. */
  async #run(random: SeededRandom, pauseMs: number): Promise<void> {
    const { addresses } = this.#cluster;
    for (let attempt = 0; !this.#isStopped; attempt++) {
      await this.#writeTo(addresses[attempt % addresses.length]!, () => `key-${random.below(KEYS)}`, pauseMs);
      await sleep(pauseMs);
    }
  }

  async #writeTo(address: Address, nextKey: () => string, pauseMs: number): Promise<void> {
    const connection = new Connection(address);
    while (!this.#isStopped && (await this.#send(connection, nextKey()))) await sleep(pauseMs);
    connection.close();
  }

  async #send(connection: Connection, key: string): Promise<boolean> {
    const value = String(this.#sent.size);
    this.#sent.set(value, key);
    const headers = [{ key: "padding", value: "-".repeat(BATCH_BYTES.min) }];
    const records = buildBatch([{ key, value, headers, timestamp: Date.now() }]);
    const topicData = [{ name: this.#topic, partitionData: [{ index: 0 as PartitionIndex, records }] }];
    const timer = setTimeout(() => connection.close(), TIMEOUT_MS);
    const response = await ask(connection, produce, 7, { acks: -1, timeoutMs: TIMEOUT_MS, topicData }).catch(
      () => null,
    );
    clearTimeout(timer);
    const result = response?.responses[0]?.partitionResponses[0];
    if (result?.errorCode === 0) this.#acknowledged.push({ offset: result.baseOffset, key, value });
    return result?.errorCode === 0;
  }

  /** Stops writing, reads the topic, and returns a summary and the anomalies. */
  async finish(): Promise<{ summary: string; anomalies: string[] }> {
    this.#isStopped = true;
    await this.#running;
    const finalRead = await this.#cluster.records(this.#topic);
    const acknowledged = this.#acknowledged;
    const anomalies = TOPICS[this.#topic].check({ sent: this.#sent, acknowledged, finalRead });
    if (acknowledged.length === 0) anomalies.push("no record was acknowledged");
    if (this.#topic !== "untiered" && finalRead.length >= acknowledged.length) {
      anomalies.push("no record was removed, so cleanup was not tested");
    }
    return {
      summary: `topic ${this.#topic}: ${acknowledged.length} records acknowledged, ${finalRead.length} kept`,
      anomalies: anomalies.map((text) => `topic ${this.#topic}: ${text}`),
    };
  }
}
