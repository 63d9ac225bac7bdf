import { type BrokerId, brokerId, controllerEpoch, type LeaderEpoch, type PartitionEpoch } from "#base/ids.ts";
import { encodeLine, LineDecoder } from "#base/json-lines.ts";
import type { Logger } from "#base/logging.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import type { ToBroker, ToController } from "#contract/control.ts";
import { CONTROL_PATH } from "#contract/internal-routes.ts";
import type { RestoreRow } from "#contract/restore.ts";
import type { BrokerRow, DeletionRow, MetadataRows, PartitionRow, TopicRow } from "#contract/rows.ts";
import type { TopicTiering } from "#contract/tiering.ts";
import type { ByteStream, ExchangeResult, Network } from "#ports/network.ts";
import { MemoryObjectStore, type StoredObject } from "#ports/testing/memory-object-store.ts";
import { streamPair } from "#ports/testing/stream-pair.ts";
import { newRemoteServices, type RemoteServices, type RemoteServicesHost } from "../../remote-services.ts";
import { Broker } from "../../broker.ts";
import type { BrokerPorts } from "../../broker-setup.ts";
import { MemoryDisk } from "../../storage/testing/memory-disk.ts";
import { EMPTY, TOPIC } from "../../testing/played-controller.ts";
import { brokerRow, partitionRow } from "../../testing/test-broker.ts";
import { markerKeyOf } from "../../remote/store/marked-store.ts";

export interface PlayedOptions {
  readonly brokers?: readonly number[];
  readonly partitions?: number;
  readonly topic?: Readonly<Record<string, string>>;
  readonly config?: Readonly<Record<string, string>>;
  /** The bucket of another cluster. */
  readonly objects?: Map<string, StoredObject>;
}

export interface Process extends RemoteServices {
  readonly broker: Broker;
  readonly host: RemoteServicesHost;
  /** This broker's client of the bucket. */
  readonly store: MemoryObjectStore;
}

let ids = 0;

/** Real brokers with one tiered topic, on disks and an object store in memory. The test plays the controller. */
export class PlayedCluster {
  readonly clock = new FakeClock();
  /** For the test's own access. */
  readonly bucket: MemoryObjectStore;
  readonly disks = new Map<number, MemoryDisk>();
  readonly processes = new Map<number, Process>();
  readonly said: ToController[] = [];
  readonly lines: string[] = [];
  readonly failures: unknown[] = [];
  topic: TopicRow | null;
  rows: PartitionRow[];
  /** Brokers get it when they register. */
  protected restore: RestoreRow | null = null;
  /** They replace those of the one topic in the snapshot that brokers get when they register. */
  protected otherRows: Partial<MetadataRows> = {};
  #deletions: DeletionRow[] = [];
  readonly #config: Readonly<Record<string, string>>;
  readonly #brokers = new Map<number, BrokerRow>();
  readonly #sessions = new Map<number, ByteStream>();
  /** They hear of no change, and no other broker reaches them. They still reach the object store. */
  readonly #isolated = new Set<number>();
  readonly #streams: { readonly between: readonly number[]; readonly ends: readonly ByteStream[] }[] = [];
  #sequence = 0;

  constructor({ brokers = [1], partitions = 1, topic = {}, config = {}, objects }: PlayedOptions) {
    this.bucket = new MemoryObjectStore({ clock: this.clock, ...(objects && { objects }) });
    // A real controller enables tiering and backup only after a probe, which writes the marker.
    this.bucket.objects.set(markerKeyOf("c"), { bytes: new Uint8Array(1), modifiedMs: 0 });
    const { location } = this.bucket;
    const tiering: TopicTiering = { isEnabled: true, epoch: 0, location, generation: "a1", inherits: [], purges: [] };
    this.topic = { topicId: TOPIC, name: "orders", config: topic, partitionCount: partitions, tiering };
    const spec = { name: "orders", id: 1, replicas: brokers, row: { minIsr: 1, leaderEpoch: 1 as LeaderEpoch } };
    this.rows = Array.from({ length: partitions }, (_, partition) => partitionRow(spec, partition));
    this.#config = config;
    for (const id of brokers) this.disks.set(id, new MemoryDisk());
  }

  /** `prepare` runs before the broker's first request to the store. */
  async start(id: number, prepare?: (store: MemoryObjectStore) => void): Promise<void> {
    const { clock } = this;
    const store = new MemoryObjectStore({ clock, objects: this.bucket.objects });
    prepare?.(store);
    const random = { next: () => 0, id: () => (++ids).toString(16).padStart(32, "0") };
    const log = (message: string): void => void this.lines.push(message);
    const logger: Logger = { debug: () => {}, info: log, warn: log, error: log };
    const newServices = (host: RemoteServicesHost): RemoteServices => {
      const services = newRemoteServices(host, { backoff: { minMs: 50, maxMs: 200 }, failureMs: 1000 });
      this.processes.set(id, { ...services, broker, host, store });
      return services;
    };
    const disk = this.disks.get(id)!.mount();
    const { http, endpoints } = brokerRow(id);
    const host = { bootId: "boot", device: "disk", mountId: "mount" };
    const network = this.#network(id, () => this.processes.get(id)?.broker === broker);
    const broker: Broker = new Broker(
      this.portsOf({ clock, random, disk, network, logger, objectStore: store, newRemoteServices: newServices }),
      {
        brokerId: brokerId(id),
        clusterId: "c",
        controller: http,
        endpoints,
        http,
        rack: null,
        host,
        config: this.#config,
      },
      {
        onFailure: (error) => {
          if (this.processes.get(id)?.broker === broker) this.failures.push(error);
        },
        onRegistrationRejected() {},
      },
    );
    this.#isolated.delete(id);
    await broker.start();
    await clock.advance(50);
  }

  protected portsOf(ports: BrokerPorts): BrokerPorts {
    return ports;
  }

  /** Kills the process. Its disk keeps what was written. */
  kill(id: number): void {
    const { host, remote, tiering, backup } = this.processes.get(id)!;
    this.processes.delete(id);
    host.tasks.stop();
    backup.stop();
    tiering?.stop();
    remote.stop();
    this.isolate(id);
    this.dropSession(id);
    this.disks.get(id)!.crash({ losesPageCache: false });
    this.setBroker(id, { isFenced: true });
  }

  dropSession(id: number): void {
    this.#sessions.get(id)?.destroy();
    this.#sessions.delete(id);
  }

  isolate(id: number): void {
    this.#isolated.add(id);
    for (const { between, ends } of this.#streams) if (between.includes(id)) for (const end of ends) end.destroy();
  }

  setBroker(id: number, change: Partial<BrokerRow>): void {
    this.#brokers.set(id, { ...(this.#brokers.get(id) ?? brokerRow(id)), ...change });
    this.commit({ brokers: [this.#brokers.get(id)!] });
  }

  /** Changes the rows of all partitions. */
  async setRows(change: Partial<PartitionRow>): Promise<void> {
    this.rows = this.rows.map((row) => ({
      ...row,
      ...change,
      partitionEpoch: (row.partitionEpoch + 1) as PartitionEpoch,
    }));
    this.commit({ partitions: this.rows });
    await this.clock.advance(50);
  }

  elect(leader: number, isr: readonly number[], change: Partial<PartitionRow> = {}): Promise<void> {
    const leaderEpoch = (this.rows[0]!.leaderEpoch + 1) as LeaderEpoch;
    return this.setRows({ leader: leader as BrokerId, leaderEpoch, isr: isr as BrokerId[], ...change });
  }

  async setTopic(change: {
    config?: Record<string, string>;
    tiering?: Partial<TopicTiering>;
    fields?: Partial<TopicRow>;
  }): Promise<void> {
    const { config, tiering } = this.topic!;
    this.topic = {
      ...this.topic!,
      ...change.fields,
      config: { ...config, ...change.config },
      ...((tiering ?? change.tiering) && { tiering: { ...tiering!, ...change.tiering } }),
    };
    this.commit({ topics: [this.topic] });
    await this.clock.advance(50);
  }

  async deleteTopic(row: Pick<DeletionRow, "purges"> & { waitingFor: readonly number[] }): Promise<void> {
    this.topic = null;
    this.rows = [];
    this.#deletions = [{ topicId: TOPIC, name: "orders", ...row, waitingFor: row.waitingFor as BrokerId[] }];
    this.commit({ deletions: this.#deletions });
    await this.clock.advance(50);
  }

  reports<Type extends ToController["type"]>(type: Type): Extract<ToController, { type: Type }>[] {
    return this.said.filter((message): message is Extract<ToController, { type: Type }> => message.type === type);
  }

  protected commit(rows: Partial<MetadataRows>): void {
    const version = { controllerEpoch: controllerEpoch(1), sequence: ++this.#sequence };
    const delta = { type: "delta", version, rows: { ...EMPTY, ...rows } };
    for (const [id, stream] of this.#sessions) if (!this.#isolated.has(id)) stream.write(encodeLine(delta));
  }

  #register(id: number, stream: ByteStream): void {
    const epoch = (100 + this.#sequence) as BrokerRow["epoch"];
    this.#sessions.delete(id);
    this.setBroker(id, { epoch, isFenced: false });
    const snapshot: MetadataRows = {
      ...EMPTY,
      brokers: [...this.#brokers.values()],
      topics: this.topic === null ? [] : [this.topic],
      partitions: this.rows,
      deletions: this.#deletions,
      ...(this.restore && { restore: this.restore }),
      ...this.otherRows,
    };
    const version = { controllerEpoch: controllerEpoch(1), sequence: this.#sequence };
    const session = { controllerEpoch: controllerEpoch(1), brokerEpoch: epoch, sessionTimeoutMs: 1e9 };
    const metadata = { version, writer: "w", since: version, snapshot };
    stream.write(encodeLine({ type: "snapshot", version, rows: snapshot } satisfies ToBroker));
    stream.write(encodeLine({ type: "registered", clusterId: "c", ...session, ...metadata } as ToBroker));
    this.#sessions.set(id, stream);
  }

  #network(from: number, isAlive: () => boolean): Network {
    const exchange = async ({ port }: { port: number }, path: string): Promise<ExchangeResult> => {
      const to = port - brokerRow(0).http.port;
      let result: ExchangeResult = { kind: "unreachable", reason: "isolated" };
      if (!isAlive() || this.#isolated.has(from) || this.#isolated.has(to)) return result;
      const [near, far] = streamPair();
      if (path === CONTROL_PATH) {
        const decoder = new LineDecoder(1e6);
        far.onData = (chunk) => {
          for (const message of decoder.push(chunk) as ToController[]) {
            this.said.push(message);
            if (message.type === "register") this.#register(from, far);
          }
        };
        return { kind: "accepted", stream: near };
      }
      const accept = (): ByteStream => {
        this.#streams.push({ between: [from, to], ends: [near, far] });
        result = { kind: "accepted", stream: near };
        return far;
      };
      this.processes.get(to)?.broker.exchangeServer.onExchange(path, accept, () => {});
      return result;
    };
    return { exchange, probe: async () => ({ kind: "silent" }), post: async () => null };
  }
}
