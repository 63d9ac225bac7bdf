import { deleteTopic } from "../../test/harness/protocol/requests.ts";
import { end, makeTopic, type Running, until, withConnection } from "../../test/harness/systems/system.ts";
import type { SlowVolume } from "../slow-disk/slow-volume.ts";
import { Driver, type Offer } from "./driver.ts";
import { driverProgram } from "./driver-build.ts";
import { type Subject, type SystemName, variantOf } from "./result.ts";

/** Bounds a long run. Smaller segments would roll on all partitions at once in many rounds. */
const RETENTION = { "segment.bytes": `${48 * 2 ** 20}`, "retention.bytes": `${4 * 2 ** 20}` };
const SYNCED = { "flush.messages": "1" };
/** Records per second to the synced topic beside an unsynced one. */
const NEIGHBOUR_RATE = 1000;
/** The images are in memory, so a topic is replaced before retention limits it. */
const VOLUME_BYTES_MAX = 768 * 2 ** 20;

interface Stream {
  readonly topic: string;
  readonly driver: Driver;
}

/** The client, and in the variant of `system` the kind of its topics. */
export type Workload = Omit<Subject, "brokers">;

interface Session {
  readonly workload: Workload;
  /** The measured stream, and in a mixed cluster its synced neighbour. */
  readonly streams: readonly Stream[];
}

/** A running cluster, with one workload at a time: idle partitions would slow down Kafka's followers. */
export class Cluster {
  readonly system: SystemName;
  readonly running: Running;
  /** Empty if the brokers share the machine's disk. */
  readonly volumes: readonly SlowVolume[];
  readonly #partitions: number;
  #session: Session | undefined;
  #topics = 0;

  constructor(system: SystemName, running: Running, layout: { partitions: number; volumes: readonly SlowVolume[] }) {
    this.system = system;
    this.running = running;
    this.volumes = layout.volumes;
    this.#partitions = layout.partitions;
  }

  get brokers(): number {
    return this.running.brokers.length;
  }

  get clientPids(): number[] {
    return this.#session?.streams.map(({ driver }) => driver.pid) ?? [];
  }

  /** Includes the client. */
  get pids(): number[] {
    return [...this.running.pids, ...this.clientPids];
  }

  /** See {@link Driver.round}. */
  async round(offer: Offer): Promise<Uint32Array[]> {
    const beside = { rate: NEIGHBOUR_RATE, durationMs: offer.durationMs };
    const rounds = this.#session!.streams.map(({ driver }, index) => driver.round(index === 0 ? offer : beside));
    return (await Promise.all(rounds))[0]!;
  }

  /** Replaces another workload, and deletes its topics. Resolves to false if `workload` was connected already. */
  async connect(workload: Workload): Promise<boolean> {
    const { system, client } = workload;
    if (this.#session?.workload.system === system && this.#session.workload.client === client) return false;
    await this.#disconnect();
    const variant = variantOf(system);
    const streams = [await this.#openStream(client, variant === "synced" || variant === "no-wal" ? SYNCED : {})];
    if (variant === "mixed") streams.push(await this.#openStream(client, SYNCED));
    this.#session = { workload, streams };
    // This round writes to every partition, and ends only after both groups have joined.
    await this.round({ rate: 2000, durationMs: this.#partitions });
    return true;
  }

  /** Replaces the topics if the volumes take too much memory. */
  async freeVolumes(): Promise<void> {
    const hasSpace = (): boolean => this.volumes.every((volume) => volume.usedBytes() <= VOLUME_BYTES_MAX);
    if (hasSpace()) return;
    const { workload } = this.#session!;
    await this.#disconnect();
    await until("the deletion of the topics", hasSpace, { limitMs: 120_000 });
    await this.connect(workload);
    for (const volume of this.volumes) volume.trim();
  }

  async stop(): Promise<void> {
    for (const { driver } of this.#session?.streams ?? []) driver[Symbol.dispose]();
    // A clean shutdown would sync records that are deleted next.
    await end(this.running.pids, 0);
    await this.running.stop({ keepsData: this.volumes.length > 0 });
  }

  async #openStream(client: Workload["client"], durability: Record<string, string>): Promise<Stream> {
    const [topic, partitions] = [`capacity-${++this.#topics}`, this.#partitions];
    const config = { ...RETENTION, ...durability };
    await makeTopic(this.running.brokers[0]!, { name: topic, partitions, replicas: this.brokers, config });
    return { topic, driver: new Driver(await driverProgram(client), this.running, topic, partitions) };
  }

  async #disconnect(): Promise<void> {
    const streams = this.#session?.streams ?? [];
    this.#session = undefined;
    for (const { topic, driver } of streams) {
      driver[Symbol.dispose]();
      await withConnection(this.running.brokers[0]!, (connection) => deleteTopic(connection, topic));
    }
  }
}
