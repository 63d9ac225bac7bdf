import { FakeClock } from "#base/testing/fake-clock.ts";
import type {
  BrokerEpoch,
  BrokerId,
  ControllerEpoch,
  Incarnation,
  LeaderEpoch,
  PartitionEpoch,
  PartitionIndex,
  TopicId,
} from "#base/ids.ts";
import type { Logger } from "#base/logging.ts";
import { Metrics } from "#base/metrics.ts";
import type { Random } from "#base/random.ts";
import type { SlabPool } from "#base/slab-pool.ts";
import { ABILITIES } from "#contract/abilities.ts";
import type { AdminRequest, AdminResponse } from "#contract/admin-calls.ts";
import { FEATURES } from "#contract/features.ts";
import type { BrokerRow, MetadataRows, PartitionRow, TopicRow } from "#contract/rows.ts";
import { StateMemory } from "../client-state/state-memory.ts";
import { MetadataImage } from "../control/metadata-image.ts";
import { ReceivedEvents } from "../control/received-events.ts";
import type { BrokerParts } from "../context/broker-parts.ts";
import { BrokerContext } from "../context/context.ts";
import { EffectiveConfig } from "../context/effective-config.ts";
import { DeadLetterWriter } from "../dead-letters/dead-letter-writer.ts";
import type { CpuDemand } from "../fetch-sessions/fetch-moderator.ts";
import type { Handler } from "../handlers/handler.ts";
import type { Replicas } from "../replication/hosted-replica.ts";
import type { ShareStateStore } from "../groups/share/delivery/share-state-store.ts";
import { streamPair } from "#ports/testing/stream-pair.ts";
import { Deadlines } from "../replication/deadlines.ts";
import type { ConnectionLimits } from "../server/connection-shared.ts";
import { AccessControl, type AuthorizationRules } from "../security/access-control.ts";
import { Authentication, namingOf, type ListenerLogins } from "../security/authentication.ts";
import { KafkaServer } from "../server/kafka-server.ts";
import type { AskBroker } from "#protocol/question.ts";
import { FakeReplica } from "./fake-replica.ts";
import { TestClient } from "./test-client.ts";

export const LISTENER = "PLAINTEXT";
/** Its clients log in. */
export const SASL_LISTENER = "SASL";
export const CLUSTER = "test-cluster";

const NO_ROWS: MetadataRows = { brokers: [], topics: [], partitions: [], deletions: [], brokerConfigs: [] };

/** 32 hexadecimal digits that end in `number`. */
export const idOf = (number: number): TopicId => number.toString(16).padStart(32, "0") as TopicId;

export const brokerRow = (id: number, changes: Partial<BrokerRow> = {}): BrokerRow => ({
  id: id as BrokerId,
  incarnation: `incarnation-${id}` as Incarnation,
  epoch: id as BrokerEpoch,
  endpoints: [{ listener: LISTENER, host: `host-${id}`, port: 9000 + id }],
  http: { host: `host-${id}`, port: 8000 + id },
  rack: null,
  isFenced: false,
  isShuttingDown: false,
  abilities: ABILITIES,
  ...changes,
});

export interface TopicSpec {
  readonly name: string;
  readonly id: number;
  readonly partitions?: number;
  readonly leader?: number;
  readonly replicas?: readonly number[];
  readonly config?: Readonly<Record<string, string>>;
  readonly row?: Partial<PartitionRow>;
}

interface TestBrokerOptions {
  config?: Record<string, string>;
  /** The heap from which the limits of client state follow. Omitted: there are no limits. */
  heapBytes?: number;
  handlers?: readonly Handler[];
  limits?: Partial<ConnectionLimits>;
  heapLimitBytes?: number;
  slabs?: SlabPool;
  eventLoopDemand?: () => CpuDemand;
  /** If omitted, the broker checks no ACLs. */
  authorization?: AuthorizationRules;
  /** How clients of listener SASL log in. */
  logins?: Partial<ListenerLogins>;
  /** Stand in for partitions that the test moves. */
  replicas?: Replicas;
  /** Where share groups keep their state. If omitted, the test simulates the coordinators. */
  shareStore?: ShareStateStore;
}

interface Line {
  readonly level: string;
  readonly message: string;
  readonly fields: Record<string, unknown> | undefined;
}

/**
 * Broker 1 of a cluster of three: its Kafka port with real handlers over metadata that the test writes, partitions
 * that the test moves, and a controller that answers what the test says.
 */
export class TestBroker {
  readonly clock = new FakeClock();
  readonly image = new MetadataImage();
  readonly deadlines = new Deadlines(this.clock);
  readonly metrics = new Metrics();
  readonly lines: Line[] = [];
  readonly asked: AdminRequest[] = [];
  readonly bugs: unknown[] = [];
  readonly memory: StateMemory;
  readonly context: BrokerContext;
  readonly server: KafkaServer;
  /** Null until the broker has loaded it. */
  letterWriter: DeadLetterWriter | null = null;
  admin: (request: AdminRequest) => Promise<AdminResponse> = async () => ({
    kind: "failed",
    errorCode: 41,
    errorMessage: "no controller is reachable; retry the request",
  });
  controllerFeatures: readonly string[] = FEATURES;
  /** What becomes of requests to brokers, this one too. */
  ask: AskBroker = async () => ({ kind: "unsent" });
  readonly #replicas = new Map<string, FakeReplica>();
  #sequence = 0;

  #ids = 0;
  readonly #random: Random = { next: () => 0.5, id: () => (++this.#ids).toString(16).padStart(32, "0") };

  constructor(options: TestBrokerOptions = {}) {
    const { clock, image } = this;
    const logger = this.#logger();
    this.memory = new StateMemory({ clock, logger }, options.heapBytes ?? Number.POSITIVE_INFINITY);
    const parts: BrokerParts = {
      stateMemory: this.memory,
      brokerId: 1 as BrokerId,
      clusterId: () => CLUSTER,
      clock,
      random: this.#random,
      logger,
      image,
      events: new ReceivedEvents(),
      replicas: options.replicas ?? {
        get: (topicId, partition) => this.#replicas.get(`${topicId} ${partition}`),
        getByName: (name, partition) => {
          const topic = image.topicByName(name);
          return topic === undefined ? undefined : this.#replicas.get(`${topic.topicId} ${partition}`);
        },
      },
      controller: {
        admin: (request) => {
          this.asked.push(request);
          return this.admin(request);
        },
      },
      controllerHas: (feature) => this.controllerFeatures.includes(feature),
      ask: (broker, question) => this.ask(broker, question),
      keepsFirstUser: true,
      heapLimitBytes: options.heapLimitBytes,
      slabs: options.slabs,
      eventLoopDemand: options.eventLoopDemand,
      ...(options.shareStore === undefined ? {} : { shareStore: options.shareStore }),
      config: new EffectiveConfig(1 as BrokerId, image, options.config ?? {}),
      access: this.#newAccess(options, logger),
    };
    this.context = new BrokerContext(parts, {
      loadLetterWriter: async (broker) =>
        (this.letterWriter = new DeadLetterWriter(broker, (error) => this.bugs.push(error))),
    });
    this.server = new KafkaServer(
      { clock, logger },
      {
        broker: this.context,
        metrics: this.metrics,
        authentication: new Authentication(
          { clock, random: this.#random, logger },
          {
            logins: new Map([
              [SASL_LISTENER, { mechanisms: ["SCRAM-SHA-256", "PLAIN"], issuers: [], ...options.logins }],
            ]),
            security: () => image.security,
            lifetimeMs: () => this.context.config().connectionsMaxReauthMs,
          },
        ),
        onBug: (error) => this.bugs.push(error),
        ...(options.handlers === undefined ? {} : { handlers: options.handlers }),
        ...(options.limits === undefined ? {} : { limits: options.limits }),
      },
    );
    this.apply({ brokers: [brokerRow(1), brokerRow(2, { rack: "r2" }), brokerRow(3)] });
  }

  #newAccess({ authorization, logins }: TestBrokerOptions, logger: Logger): AccessControl | null {
    if (authorization === undefined) return null;
    const naming = namingOf([{ mechanisms: [], issuers: [], ...logins }]);
    const security = (): MetadataImage["security"] => this.image.security;
    return new AccessControl(
      { logger, metrics: this.metrics },
      { ...authorization, naming, security, topicByName: (name) => this.image.topicByName(name) },
    );
  }

  apply(rows: Partial<MetadataRows>): void {
    const version = { controllerEpoch: 1 as ControllerEpoch, sequence: ++this.#sequence };
    this.image.applyDelta({ ...NO_ROWS, ...rows }, version);
    this.context.recentlyCrashed.observe(rows.brokers ?? []);
  }

  /** Puts a topic into the metadata, and its partitions onto this broker if it is one of the replicas. */
  addTopic(spec: TopicSpec): FakeReplica[] {
    const { name, config = {}, partitions: partitionCount = 1 } = spec;
    const topicId = idOf(spec.id);
    const topic: TopicRow = { topicId, name, config, partitionCount };
    const rows = Array.from({ length: partitionCount }, (_, partition) => partitionRow(spec, partition));
    this.apply({ topics: [topic], partitions: rows });
    return rows.flatMap((row) => {
      if (!row.replicas.includes(1 as BrokerId)) return [];
      const replica = new FakeReplica(this.deadlines);
      replica.leaderEpoch = row.leaderEpoch;
      replica.role = row.leader === 1 ? "leader" : "follower";
      this.#replicas.set(`${topicId} ${row.partition}`, replica);
      return [replica];
    });
  }

  connect(listener = LISTENER): TestClient {
    const [near, far] = streamPair();
    this.server.accept(far, listener);
    return new TestClient(near);
  }

  #logger(): Logger {
    const at = (level: string) => (message: string, fields?: Record<string, unknown>) =>
      void this.lines.push({ level, message, fields });
    return { debug: at("debug"), info: at("info"), warn: at("warn"), error: at("error") };
  }
}

export function partitionRow(spec: TopicSpec, partition: number): PartitionRow {
  const { leader = 1, replicas = [1, 2, 3] } = spec;
  return {
    topicId: idOf(spec.id),
    partition: partition as PartitionIndex,
    replicas: replicas as BrokerId[],
    adding: [],
    removing: [],
    removed: [],
    leader: leader as BrokerId,
    leaderEpoch: 5 as LeaderEpoch,
    partitionEpoch: 7 as PartitionEpoch,
    isr: replicas as BrokerId[],
    elr: [],
    lost: [],
    minIsr: 2,
    synced: false,
    ...spec.row,
  };
}
