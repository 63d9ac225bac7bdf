import { brokerId, controllerEpoch, type TopicId } from "#base/ids.ts";
import { encodeLine, LineDecoder } from "#base/json-lines.ts";
import { silent } from "#base/logging.ts";
import { FakeClock, settle } from "#base/testing/fake-clock.ts";
import { Broker } from "../broker.ts";
import type { BrokerPorts } from "../broker-setup.ts";
import type { Registration, ToBroker, ToController } from "#contract/control.ts";
import { PieceJoiner } from "#contract/row-pieces.ts";
import type { MetadataRows } from "#contract/rows.ts";
import type { ByteStream, ExchangeResult, Network } from "#ports/network.ts";
import { streamPair } from "#ports/testing/stream-pair.ts";
import { MemoryDisk } from "../storage/testing/memory-disk.ts";

export const EMPTY: MetadataRows = { brokers: [], topics: [], partitions: [], deletions: [], brokerConfigs: [] };
export const TOPIC = "0".repeat(31).concat("1") as TopicId;

/** Broker 1 on a disk in memory, with the test as its controller. */
export class PlayedController implements Network {
  readonly clock = new FakeClock();
  readonly disk = new MemoryDisk();
  readonly heard: ToController[] = [];
  readonly failures: { error: unknown; hasMark: boolean }[] = [];
  stream: ByteStream | null = null;
  dials = 0;
  #lives = 0;

  async exchange(): Promise<ExchangeResult> {
    this.dials++;
    const [near, far] = streamPair();
    const decoder = new LineDecoder(1e6);
    const joiner = new PieceJoiner();
    far.onData = (chunk) => this.heard.push(...joiner.push(decoder.push(chunk), (value) => value as ToController));
    this.stream = far;
    return { kind: "accepted", stream: near };
  }

  async probe(): Promise<never> {
    throw new Error("brokers do not send probes");
  }

  async post(): Promise<null> {
    return null;
  }

  async start(): Promise<Broker> {
    const life = ++this.#lives;
    let ids = 0;
    const random = { next: () => 0, id: () => `${life}${ids++}`.padStart(32, "0") };
    const ports: BrokerPorts = { clock: this.clock, random, disk: this.disk.mount(), network: this, logger: silent };
    const address = { host: "h", port: 1 };
    const broker = new Broker(
      ports,
      {
        brokerId: brokerId(1),
        clusterId: "c1",
        controller: address,
        endpoints: [],
        http: address,
        rack: null,
        host: { bootId: "boot", device: "disk", mountId: "mount" },
        config: {},
      },
      {
        onFailure: (error) => this.failures.push({ error, hasMark: this.disk.contentOf("io-error") !== null }),
        onRegistrationRejected() {},
      },
    );
    await broker.start();
    await settle();
    return broker;
  }

  say(message: ToBroker): void {
    this.stream?.write(encodeLine(message));
  }

  async register(snapshot: MetadataRows): Promise<void> {
    const version = { controllerEpoch: controllerEpoch(1), sequence: 1 };
    const epochs = { controllerEpoch: controllerEpoch(1), brokerEpoch: 7, sessionTimeoutMs: 4000 };
    const metadata = { version, writer: "w", since: version, snapshot };
    this.say({ type: "snapshot", version, rows: snapshot });
    this.say({ type: "registered", clusterId: "c1", ...epochs, ...metadata } as ToBroker);
    await this.clock.advance(100);
  }

  get registration(): Registration {
    return this.heard.findLast((message) => message.type === "register") as Registration;
  }
}

export const partition = (isr: readonly number[], topicId: TopicId): Record<string, unknown> => ({
  topicId,
  partition: 0,
  replicas: [1, 2],
  adding: [],
  removing: [],
  removed: [],
  leader: 2,
  leaderEpoch: 0,
  partitionEpoch: 0,
  isr,
  elr: [],
  lost: [],
  minIsr: 1,
  synced: false,
});

export const oneTopic = (topicId = TOPIC): MetadataRows => ({
  ...EMPTY,
  topics: [{ topicId, name: "orders", config: {}, partitionCount: 1 }],
  partitions: [partition([1, 2], topicId)] as unknown as MetadataRows["partitions"],
});
