import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { type Admin, type IHeaders, Kafka, logLevel, type Producer } from "kafkajs";
import { brokerId } from "#base/ids.ts";
import type { PartitionStatus } from "#contract/controller-status.ts";
import { batchPositions } from "#protocol/records/record-batch.ts";
import type { Run } from "#testing/tidemark.ts";
import { until } from "#testing/until.ts";
import { LiveSite } from "../live-site.ts";
import { topicOffsets } from "./admin-offsets.ts";
import { controllerAdmin } from "../../../cli/local/controller-client.ts";
import { controllerOf } from "../../../cli/client/running.ts";
import { type Access, type Logins, loginsIn, resourcesFor, type Subject } from "./access.ts";
import type { Pair } from "./driver.ts";

/** A record, as `tidemark consume --json` prints it. */
interface JsonRecord {
  readonly partition: number;
  readonly offset: number;
  readonly key: string;
  readonly value: string | null;
}

export const BROKERS = [0, 1, 2] as const;

/** Instead of 15 s, which every cell of a compacted topic would wait. */
const CLEANER_BACKOFF_MS = 500;

/** What kafkajs needs to log in. */
export const securityOf = ({ authorities, username, password }: Access) => ({
  ssl: { ca: [readFileSync(authorities)] },
  sasl: { mechanism: "scram-sha-512", username, password } as const,
});

/** Three brokers as `tidemark up` starts them, seen with the project's own eyes: what a client says is checked here. */
export class Cluster {
  readonly #site = new LiveSite();
  readonly #users: readonly Subject[];
  #kafka: Kafka | undefined;
  #admin: Admin | undefined;
  #producer: Producer | undefined;
  #supervisor: Run | undefined;

  /** @param users  Clients that must authenticate, over TLS. If it is empty, authentication is disabled. */
  constructor(users: readonly Subject[]) {
    this.#users = users;
  }

  /**
   * Resolves once it is ready. Started by `tidemark up`, which also starts again whatever is killed.
   * @param config  settings of the brokers.
   * @param flags  further arguments of `tidemark up`.
   */
  async start(config: Readonly<Record<string, string>> = {}, flags: readonly string[] = []): Promise<void> {
    const file = path.join(this.#site.folder, "conformance.yaml");
    writeFileSync(file, resourcesFor(this.#users, config));
    this.#supervisor = this.#site.up("-f", file, ...flags, ...(this.#users.length === 0 ? [] : ["--secure"]));
    await this.#supervisor.ready();
    const brokers = this.bootstrap.split(",");
    const [first] = this.#users;
    const security = first === undefined ? {} : securityOf(loginsIn(this.#site.folder, first).admin);
    this.#kafka = new Kafka({ brokers, logLevel: logLevel.NOTHING, retry: { retries: 20 }, ...security });
    this.#admin = this.#kafka.admin();
    this.#producer = this.#kafka.producer({ idempotent: true });
    await Promise.all([this.#admin.connect(), this.#producer.connect()]);
    await this.command("configs", "set", `log.cleaner.backoff.ms=${CLEANER_BACKOFF_MS}`, "--broker", "all");
  }

  /** Null if the cluster requires no authentication. */
  loginsOf(subject: Subject): Logins | null {
    return this.#users.length === 0 ? null : loginsIn(this.#site.folder, subject);
  }

  get bootstrap(): string {
    return this.#site.clusterFile().bootstrap;
  }

  /** The base URL of the schema registry on a broker. */
  registryUrl(broker: number): string {
    const url = this.#site.clusterFile().brokers[broker]?.api;
    if (url === undefined) throw new Error("the cluster has no HTTP API");
    return url;
  }

  /** A client that is none of those under test; it may do everything. */
  get kafka(): Kafka {
    if (this.#kafka === undefined) throw new Error("the cluster is not started");
    return this.#kafka;
  }

  get admin(): Admin {
    if (this.#admin === undefined) throw new Error("the cluster is not started");
    return this.#admin;
  }

  /** Three replicas each; resolves once all are in sync. */
  async makeTopic(topic: string, options: { partitions: number; config?: Record<string, string> }): Promise<void> {
    const configEntries = Object.entries(options.config ?? {}).map(([name, value]) => ({ name, value }));
    const numPartitions = options.partitions;
    await this.admin.createTopics({ topics: [{ topic, numPartitions, replicationFactor: 3, configEntries }] });
    await until(`${topic} is fully replicated`, () => this.isWhole(topic));
  }

  /** Sets the brokers' racks, as the operator does. A broker learns of them before any topic that is created later. */
  async setRacks(rackOf: (broker: number) => string | null): Promise<void> {
    const racks = BROKERS.map((id) => ({ broker: brokerId(id), rack: rackOf(id) }));
    await controllerAdmin(controllerOf(this.#site.folder), { kind: "setRacks", racks });
  }

  /** The bytes of a topic's records that a broker has sent to consumers since it started. */
  async bytesOut(broker: number, topic: string): Promise<number> {
    const response = await fetch(`${this.#site.clusterFile().brokers[broker]?.http}/metrics`);
    const series = (await response.text()).match(/^tidemark_topic_bytes_out_total\{.*$/gm) ?? [];
    const line = series.find((one) => one.includes(`topic="${topic}"`));
    return Number(line?.split(" ").at(-1) ?? 0);
  }

  /** Without a topic: of all topics. */
  async #rows(topic?: string): Promise<readonly PartitionStatus[]> {
    const status = await this.#site.status();
    if (topic === undefined) return status.partitions;
    const topicId = status.topics.find(({ name }) => name === topic)?.topicId;
    return status.partitions.filter((row) => row.topicId === topicId);
  }

  /** How many partitions the topic has; 0 when there is none. */
  async partitionsOf(topic: string): Promise<number> {
    return (await this.#rows(topic)).length;
  }

  async isWhole(topic: string): Promise<boolean> {
    const rows = await this.#rows(topic);
    return rows.length > 0 && rows.every(({ leader, isr }) => leader >= 0 && isr.length === 3);
  }

  async replicasOf(topic: string): Promise<readonly number[]> {
    return (await this.#rows(topic)).find(({ partition }) => partition === 0)?.replicas ?? [];
  }

  /** Waits until partition 0 has a leader. */
  leaderOf(topic: string): Promise<number> {
    return this.#site.leaderOf(topic);
  }

  /**
   * Values to partitions in turn, each there once; resolves once every one is acknowledged. A send is of one partition:
   * the library repeats one of several whole when a single leader has moved.
   */
  async write(
    topic: string,
    options: { values: readonly (string | Buffer)[]; partitions: number; headers?: IHeaders },
  ): Promise<void> {
    const { headers = {} } = options;
    for (let partition = 0; partition < options.partitions; partition++) {
      const values = options.values.filter((_, n) => n % options.partitions === partition);
      await this.#producer?.send({ topic, acks: -1, messages: values.map((value) => ({ partition, value, headers })) });
    }
  }

  /** kill -9 of the broker that leads partition 0; returns its id once another leads. The supervisor restarts it. */
  async killLeader(topic: string): Promise<number> {
    const killed = await this.leaderOf(topic);
    this.signal(killed, "SIGKILL");
    await until("another broker leads", async () => (await this.leaderOf(topic)) !== killed);
    return killed;
  }

  /** kill -9 of a broker, whatever it leads and coordinates; resolves once it is back and in sync. */
  async killBroker(broker: number): Promise<void> {
    const epochs = async (): Promise<number> => (await this.#rows()).reduce((sum, row) => sum + row.partitionEpoch, 0);
    const before = await epochs();
    this.signal(broker, "SIGKILL");
    await until(`broker ${broker} is missed`, async () => (await epochs()) > before);
    await this.untilInSync();
  }

  /** Resolves once every partition has a leader, and all its replicas are in sync. */
  async untilInSync(): Promise<void> {
    await until("every replica is in sync", async () => {
      const rows = await this.#rows();
      return rows.length > 0 && rows.every(({ leader, isr, replicas }) => leader >= 0 && isr.length >= replicas.length);
    });
  }

  /** Sends nothing to a process that is down. */
  signal(to: number | "controller", signal: NodeJS.Signals): void {
    const { controller, brokers } = this.#site.clusterFile();
    const pid = (to === "controller" ? controller : brokers[to])?.pid ?? null;
    try {
      if (pid !== null) process.kill(pid, signal);
    } catch {
      // ESRCH: the supervisor has not noted its end yet.
    }
  }

  /** kill -9 of every process; `dispose` then deletes every disk. */
  crash(): void {
    this.#supervisor?.process.kill("SIGKILL");
    for (const one of [...BROKERS, "controller"] as const) this.signal(one, "SIGKILL");
  }

  /** Commits the end of every partition for a group that has no members. */
  async commitEnds(topic: string, groupId: string): Promise<void> {
    const ends = await topicOffsets(this.admin, topic);
    const partitions = ends.map(({ partition, high }) => ({ partition, offset: high }));
    await this.admin.setOffsets({ groupId, topic, partitions });
  }

  /** Starts a `tidemark` command for this cluster, as its administrator. */
  run(...args: readonly string[]): Run {
    return this.#site.run([...args, "--data", this.#site.folder]);
  }

  /** Runs the project's own command to its good end; answers the lines that it printed. */
  command(...args: readonly string[]): Promise<string[]> {
    return this.run(...args).lines();
  }

  /** Imports another registry into the built-in one. */
  async copySchemasFrom(url: string): Promise<void> {
    await this.command("schemas", "copy", "--from", url);
  }

  /** Every value of a topic, partition by partition. */
  values(topic: string, ...options: readonly string[]): Promise<string[]> {
    return this.command("consume", topic, ...options);
  }

  /** Keys and values of a topic; null of a tombstone. */
  async pairs(topic: string): Promise<Pair[]> {
    return (await this.records(topic)).map(({ key, value }) => [key, value]);
  }

  /** The committed records of a topic, up to the first transaction that is open. */
  async records(topic: string): Promise<JsonRecord[]> {
    return (await this.command("consume", topic, "--json")).map((line) => JSON.parse(line) as JsonRecord);
  }

  /** Of every batch of partition 0 as it lies on the disk of its first replica, what `look` makes of it. */
  async batches<T>(topic: string, look: (bytes: Uint8Array, at: number) => T): Promise<T[]> {
    const [replica] = await this.replicasOf(topic);
    const folder = path.join(this.#site.folder, `broker-${replica}`, `${topic}-0`);
    const files = readdirSync(folder).filter((file) => file.endsWith(".log"));
    return files.sort().flatMap((file) => {
      const bytes = readFileSync(path.join(folder, file));
      return Array.from(batchPositions(bytes), (at) => look(bytes, at));
    });
  }

  /** Ends every process of it, without waiting: for a run that is broken off. */
  abandon(): void {
    this.#supervisor?.process.kill("SIGTERM");
  }

  async dispose(): Promise<void> {
    await Promise.all([this.#admin?.disconnect(), this.#producer?.disconnect()]);
    await this.#site.dispose();
  }
}
