import { sleep } from "#base/clock.ts";
import { DEFAULT_BACKUP_SETTINGS } from "#contract/backup.ts";
import { TRANSACTIONS_TOPIC } from "#contract/internal-topics.ts";
import { parsePointId, BackupKeys } from "../../../broker/backup/format/backup-keys.ts";
import { createTopics } from "#protocol/apis/19-create-topics.ts";
import { LateRepeats } from "../clients/late-repeats.ts";
import { SimulatedProducer } from "../clients/producer.ts";
import { dialects, TransactionalProducer } from "../clients/transactional-producer.ts";
import { Facts } from "../oracle/facts.ts";
import { MetadataOracle } from "../oracle/metadata-oracle.ts";
import { SimulatedCluster } from "../world/cluster.ts";
import type { BrokerSlot } from "../world/hosts.ts";
import { SimulatedNetwork } from "../world/network.ts";
import { SimulatedObjectStore } from "../world/object-store.ts";
import { WALL_START_MS } from "../world/process.ts";
import { SeededRandom } from "../../harness/random.ts";
import { Scheduler } from "../world/scheduler.ts";
import { DrivenCluster } from "./driven-cluster.ts";
import { retried } from "./restored-reads.ts";

const TOPIC = "orders";
const PARTITIONS_PER_BROKER = 3;
const STORE_LATENCY_MS = 50;
const STEADY_MS = 30_000;
/** How long a pod takes to return. */
const DOWN_MS = 10_000;
const SAMPLE_MS = 500;

/** The highest values in one stage of a run. */
export interface AgeFigures {
  /** The time since the end offsets of the newest complete restore point in the store. */
  pointAgeMs: number;
  /** `tidemark_backup_age_seconds` on any broker. */
  metricAgeMs: number;
  points: number;
  puts: number;
  transactions: number;
}

const noFigures = (): AgeFigures => ({ pointAgeMs: 0, metricAgeMs: 0, points: 0, puts: 0, transactions: 0 });

/** A cluster without faults and with default settings, which is always written to, also in transactions. */
export class AgeRun extends DrivenCluster {
  #figures = noFigures();
  #newestMs: number | null = null;

  constructor({ seed, brokerCount }: { seed: number; brokerCount: number }) {
    const random = new SeededRandom(seed, "age");
    const scheduler = new Scheduler(random.split("scheduler"));
    const oracle = new MetadataOracle(new Facts(() => scheduler.nowUs / 1000), () => scheduler.nowUs);
    const network = new SimulatedNetwork(scheduler, random.split("network"));
    const plan = {
      brokerCount,
      machineOf: Array.from({ length: brokerCount }, (_, id) => id),
      config: { "min.insync.replicas": "2", "default.replication.factor": "3" },
      backup: { name: "aged", settings: DEFAULT_BACKUP_SETTINGS, restore: null },
      hasDefaultLimits: true,
    };
    super(new SimulatedCluster({ scheduler, network, oracle, random: random.split("cluster") }, plan), random);
    const listener = {
      sending: () => 0,
      stored: (_: number, key: string) => this.#stored(key),
      deleted() {},
      failed() {},
    };
    const store = new SimulatedObjectStore(scheduler, random.split("store"), { brokerCount, listener });
    for (const link of store.links) link.latencyMs = STORE_LATENCY_MS;
    this.cluster.objectStore = store;
  }

  /** Returns when the clients write, and a complete restore point exists. */
  start(): void {
    const { cluster } = this;
    cluster.startController(0);
    for (const slot of cluster.brokers) cluster.startBroker(slot);
    this.untilInSync();
    const partitionCount = PARTITIONS_PER_BROKER * cluster.brokers.length;
    const topics = [{ name: TOPIC, numPartitions: partitionCount, replicationFactor: 3, assignments: [], configs: [] }];
    this.withClient({ topics: [], state: () => "the topic is not created" }, (client) =>
      retried(client, async () => {
        const response = await (await client.anyConnection())?.ask(createTopics, 7, {
          topics,
          timeoutMs: 2000,
          validateOnly: false,
        });
        return this.topics.length > 0 ? response : null;
      }),
    );
    this.#produce(partitionCount);
    this.until(() => (this.#figures.transactions > 0 ? null : `no transaction commits in ${TRANSACTIONS_TOPIC}`));
    const startedMs = this.nowMs;
    this.until(() => ((this.#newestMs ?? 0) > startedMs ? null : "there is no complete restore point"));
    this.#sample();
  }

  steady(): AgeFigures {
    this.#figures = noFigures();
    this.#wait(STEADY_MS);
    return this.#figures;
  }

  /** Restarts the brokers with the lowest ids, as the operator does. Broker 0 is the backup coordinator. */
  roll(count: number): AgeFigures {
    this.#figures = noFigures();
    for (const slot of this.cluster.brokers.slice(0, count).toReversed()) this.#restart(slot);
    const rolledMs = this.nowMs;
    this.until(() => ((this.#newestMs ?? 0) > rolledMs ? null : "there is no complete restore point after the roll"));
    return this.#figures;
  }

  #restart(slot: BrokerSlot): void {
    this.cluster.stopBroker(slot, () => {});
    this.until(() => (slot.isUp ? `${slot.name} does not stop` : null));
    this.#wait(DOWN_MS);
    this.cluster.startBroker(slot);
    this.untilInSync();
  }

  #wait(durationMs: number): void {
    const untilMs = this.nowMs + durationMs;
    this.until(() => (this.nowMs < untilMs ? "time does not pass" : null));
  }

  #stored(key: string): void {
    const generation = this.cluster.store.state.backup?.generation ?? "";
    const keys = new BackupKeys({ clusterId: this.cluster.clusterId, generation });
    const point = key.startsWith(keys.pointsPrefix) ? parsePointId(keys.parsePoint(key) ?? "") : null;
    this.#figures.puts++;
    if (point === null || point.isPartial) return;
    this.#figures.points++;
    this.#noteAge();
    this.#newestMs = Math.max(this.#newestMs ?? 0, point.timeMs - WALL_START_MS);
  }

  #noteAge(): void {
    this.#figures.pointAgeMs = Math.max(this.#figures.pointAgeMs, this.nowMs - (this.#newestMs ?? this.nowMs));
  }

  #sample(): void {
    this.#noteAge();
    for (const { life } of this.cluster.brokers) {
      const family = life?.broker.metrics.read().find(({ name }) => name === "tidemark_backup_age_seconds");
      const values = Array.from(family?.samples ?? [], ({ value }) => value * 1000);
      this.#figures.metricAgeMs = Math.max(this.#figures.metricAgeMs, ...values);
    }
    this.cluster.scheduler.after(SAMPLE_MS * 1000, null, () => this.#sample());
  }

  #produce(partitionCount: number): void {
    const ignore = (): void => {};
    const misbehaved = (what: string): void => this.cluster.oracle.misbehaved(what);
    const observer = { acked: ignore, said: ignore, sequenceRefused: ignore, misbehaved };
    const options = {
      topic: TOPIC,
      partitionCount,
      acks: -1,
      isIdempotent: true,
      keys: null,
      intervalMs: 3000,
    } as const;
    new SimulatedProducer("producer", this.newClient([TOPIC]), { ...options, observer }).start();
    const client = this.newClient([TOPIC]);
    const producer = new TransactionalProducer(client, {
      ...{ transactionalId: "transactor", timeoutMs: 60_000, dialect: dialects.olderJava, topic: TOPIC },
      compression: "none",
      repeats: new LateRepeats(client, ignore),
      observer: { ...observer, refused: ignore, usedEpochs: ignore, toldEpoch: ignore },
    });
    const { clock } = client.process;
    const transact = async (): Promise<never> => {
      for (;;) {
        await producer.prepare();
        const written = await producer.write(client.random.below(partitionCount), [
          [{ value: "", timestamp: clock.now() }],
        ]);
        if ((await producer.end(written === "done")) === "done" && written === "done") this.#figures.transactions++;
        await sleep(clock, 100);
      }
    };
    clock.soon(() => void transact());
  }
}
