import type { Clock } from "#base/clock.ts";
import { isTidemarkError } from "#base/errors.ts";
import { type DegradedBrokers, NO_DEGRADED_BROKERS } from "#contract/degraded-brokers.ts";
import { metadata } from "#protocol/apis/03-metadata.ts";
import { describeCluster } from "#protocol/apis/60-describe-cluster.ts";
import { describeSchemas } from "#protocol/apis/32040-describe-schemas.ts";
import { topicDetails } from "../../../client/admin/cluster-events.ts";
import type { BrokerAccess } from "../../../client/access.ts";
import { readDegradedBrokers } from "../../../client/admin/demotion-status.ts";
import { readReport } from "../../../client/admin/mirror-reports.ts";
import { throwIfPermanent } from "../../../client/errors.ts";
import { type ClusterMetadata, KafkaClient } from "../../../client/kafka-client.ts";
import type { Connection } from "../../../client/network/connection.ts";
import { type Address, addressOf } from "../../../client/network/dial.ts";
import type { ClusterState } from "../../api/cluster-state.ts";
import { TOPIC_ORDER } from "../../api/cluster-update.ts";
import { BrokerSelector } from "./broker-selector.ts";
import { readGroups } from "./group-requests.ts";
import { keptList } from "./identity.ts";
import { lagQueriesOf, readBounds } from "./lag-requests.ts";
import { applyMirrors, readMirrors, shownReport } from "./mirror-requests.ts";
import { operationsOf } from "./operations.ts";
import {
  allPartitions,
  type LedPartitions,
  lacksReplicas,
  ledPartitionsOf,
  readDamage,
  readDetails,
  readMinIsr,
  readOffsets,
  applyWaits,
  readReassignments,
} from "./topic-requests.ts";
import type { ListedBroker } from "./tracked-brokers.ts";
import { type GroupReading, TrackedGroups } from "./tracked-groups.ts";
import { TrackedTopic, type TrackedTopics } from "./tracked-topic.ts";

export type PollerAccess = Pick<BrokerAccess, "brokers" | "dial" | "security">;

/** Runs requests on a connection to a broker. Resolves to null if the broker does not respond or rejects them. */
type Ask = <T>(broker: Address, lane: string, requests: (connection: Connection) => Promise<T>) => Promise<T | null>;

const CLIENT_OPTIONS = { clientId: "tidemark-console", requestTimeoutMs: 5000 };
const FENCED_BROKERS_SINCE = 2;
const IDLE_REPORT_MS = 30_000;
const ONLY_BROKERS = { topics: [], includeClusterAuthorizedOperations: false, includeTopicAuthorizedOperations: false };

/** Reads the cluster with one principal's credentials, and keeps the results. It has no timers of its own. */
export class ClusterPoller {
  readonly groups = new TrackedGroups();
  readonly #access: () => PollerAccess;
  readonly #clock: Clock;
  readonly #selector: BrokerSelector;
  #kafka: KafkaClient | null = null;
  #topics: TrackedTopics = new Map();
  #topicStates: ClusterState["topics"] = [];
  #brokers: readonly ListedBroker[] = [];
  #operations: ClusterState["operations"] = null;
  #unreachable: ReadonlySet<number> = new Set();
  #degraded: DegradedBrokers = NO_DEGRADED_BROKERS;
  #hasSchemas = false;
  #hasDamage = false;
  #mirrorReport: ClusterState["mirrorReport"] = null;
  #reportReadAtMs = -Infinity;
  /** The client opens no further connections, although those that it has may still work. */
  #isRefused = false;

  /** @param access  Is called for each new client, because credentials may be renewed. */
  constructor(access: () => PollerAccess, bootstrap: readonly string[], clock: Clock) {
    this.#access = access;
    this.#clock = clock;
    this.#selector = new BrokerSelector(bootstrap.map(addressOf), clock);
  }

  get topics(): TrackedTopics {
    return this.#topics;
  }

  get brokers(): readonly ListedBroker[] {
    return this.#brokers;
  }

  /** The ids of the live brokers that did not respond in the latest `measure`. */
  get unreachable(): ReadonlySet<number> {
    return this.#unreachable;
  }

  get degraded(): DegradedBrokers {
    return this.#degraded;
  }

  get operations(): ClusterState["operations"] {
    return this.#operations;
  }

  get mirrorReport(): ClusterState["mirrorReport"] {
    return this.#mirrorReport;
  }

  get hasSchemas(): boolean {
    return this.#hasSchemas;
  }

  /** By name. */
  topicStates(): ClusterState["topics"] {
    const states = Array.from(this.#topics.values(), (topic) => topic.state());
    this.#topicStates = keptList(this.#topicStates, states);
    return this.#topicStates;
  }

  /** Closes all connections. Requests in flight fail, and the next `pollMetadata` connects again. */
  disconnect(): void {
    this.#kafka?.close();
    this.#kafka = null;
    this.#isRefused = false;
  }

  /**
   * Reads brokers, topics and partitions from the first broker that responds.
   * @param also  Further requests for the same broker, whose result is returned.
   */
  async pollMetadata<T>(also: (connection: Connection) => Promise<T>): Promise<T> {
    if (this.#isRefused) this.disconnect();
    const kafka = (this.#kafka ??= new KafkaClient(this.#access(), CLIENT_OPTIONS));
    const asked = this.#selector.ask(async (address) => {
      const connection = await kafka.connection(address, "metadata");
      return Promise.all([
        connection.send(metadata, (version) => ({
          topics: null,
          allowAutoTopicCreation: false,
          includeClusterAuthorizedOperations: false,
          includeTopicAuthorizedOperations: version >= 8,
        })),
        connection.supports(describeCluster) ? described(connection) : null,
        also(connection),
        Promise.resolve(connection.supports(describeSchemas)),
      ]);
    });
    const [found, description, result, hasSchemas] = await asked.catch((error: unknown) => {
      // A client remembers that its credentials were rejected, and would never try again.
      if (this.#kafka === kafka) this.disconnect();
      throw error;
    });
    const live = found.brokers.map(({ nodeId: id, host, port, rack }) => ({ id, host, port, rack, isAlive: true }));
    const fenced = description?.brokers.filter(({ id }) => !live.some((broker) => broker.id === id)) ?? [];
    this.#selector.discover(live);
    this.#brokers = [...fenced.map((broker) => ({ ...broker, isAlive: false })), ...live];
    this.#operations = description?.operations ?? null;
    this.#hasSchemas = hasSchemas;
    this.#applyTopics(found.topics);
    return result;
  }

  #applyTopics(found: ClusterMetadata["topics"]): void {
    const topics = found.flatMap((one) => {
      if (one.name === null || one.partitions.length === 0) return [];
      const known = this.#topics.get(one.name);
      const topic = known?.id === one.topicId ? known : new TrackedTopic({ name: one.name, id: one.topicId });
      topic.applyMetadata(one);
      return [topic];
    });
    if (topics.length === this.#topics.size && topics.every((topic) => this.#topics.get(topic.name) === topic)) return;
    this.#topics = new Map(topics.sort(TOPIC_ORDER.compare).map((topic) => [topic.name, topic]));
  }

  /** For the end of a pause in polling: the next rates must not be averages over that pause. */
  forgetRates(): void {
    for (const partition of allPartitions(this.#topics)) partition.forgetRate();
  }

  /**
   * Reads offsets, sizes, settings and groups for the topics and brokers of the latest `pollMetadata`. A broker that
   * does not respond delays the end of the round, but only its own partitions and groups lack new figures.
   * @returns false if the poller is not connected, or was disconnected during the round.
   */
  async measure(): Promise<boolean> {
    const kafka = this.#kafka;
    if (kafka === null) return false;
    let isRefused = false;
    const refused = (error: unknown): null => {
      isRefused ||= isTidemarkError(error);
      return asUnknown(error);
    };
    const ask: Ask = (broker, lane, requests) =>
      kafka.connection(broker, lane).then((connection) => requests(connection).catch(asUnknown), refused);
    const live = this.#brokers.filter(({ isAlive }) => isAlive);
    const nowMs = this.#clock.monotonic();
    const [listings, views] = await Promise.all([
      Promise.all(live.map((to) => ask(to, "groups", (c) => readGroups(c, (all) => this.groups.due(all, nowMs))))),
      Promise.all(live.map((to) => ask(to, "", (connection) => connection.send(metadata, ONLY_BROKERS)))),
      this.#measureLeaders(ask, live),
      ask(this.#selector.current, "", (connection) => readMinIsr(connection, this.#topics, nowMs)),
      this.#findReassignments(ask),
      this.#findDegraded(ask),
      this.#measureMirrors(ask, live),
    ]);
    if (this.#kafka !== kafka) return false;
    const readings = listings.flatMap((listing) => listing ?? []);
    await this.#measureLag(ask, live, readings);
    if (this.#kafka !== kafka) return false;
    this.#isRefused = isRefused;
    this.#compareViews(live, views);
    const isComplete = !listings.includes(null);
    this.groups.apply(readings, { topics: this.#topics, isComplete, nowMs: this.#clock.monotonic() });
    return true;
  }

  get #mayDescribeCluster(): boolean {
    return this.#operations?.includes("DESCRIBE") ?? true;
  }

  async #measureLag(ask: Ask, live: readonly ListedBroker[], readings: readonly GroupReading[]): Promise<void> {
    for (const partition of allPartitions(this.#topics)) partition.lagBounds = null;
    const byLeader = Map.groupBy(lagQueriesOf(readings, this.#topics), ({ tracked }) => tracked.leader);
    const leaders = live.filter(({ id }) => byLeader.has(id));
    await Promise.all(leaders.map((to) => ask(to, "", (connection) => readBounds(connection, byLeader.get(to.id)!))));
  }

  async #measureLeaders(ask: Ask, live: readonly ListedBroker[]): Promise<void> {
    const topics = this.#topics;
    const byLeader = ledPartitionsOf(topics);
    const offline = [...(byLeader.get(-1)?.values() ?? [])].flatMap((partitions) => [...partitions.values()]);
    // Any broker reports what an offline partition waits for, but only a replica knows that it cannot open its log.
    const witnesses = new Set(offline.flatMap(({ replicas }) => [live[0]?.id, ...replicas]));
    for (const [leader, led] of byLeader) if (!live.some(({ id }) => id === leader)) forgetFigures(led);
    const measured = live.map(async (broker) => {
      const led = byLeader.get(broker.id);
      if (led === undefined) {
        return witnesses.has(broker.id) ? ask(broker, "", (connection) => topicDetails(connection, null)) : null;
      }
      const reported = await ask(broker, "", async (connection) => {
        await readOffsets(connection, led, this.#clock);
        return readDetails(connection, { topics, led, mayDescribeCluster: this.#mayDescribeCluster });
      });
      if (reported === null) forgetFigures(led);
      return reported;
    });
    const notable = measured.map(async (reported) =>
      ((await reported) ?? []).filter(({ waits, damagedPartitions }) => waits.length + damagedPartitions.length > 0),
    );
    const details = (await Promise.all(notable)).flat();
    if (offline.length > 0) applyWaits(details, topics);
    // Damage matters most where there is no leader.
    const mayHaveDamage = offline.length > 0 || details.some(({ damagedPartitions }) => damagedPartitions.length > 0);
    if (!mayHaveDamage && !this.#hasDamage) return;
    await ask(this.#selector.current, "", (connection) => readDamage(connection, topics));
    this.#hasDamage = allPartitions(topics).some(({ damaged }) => damaged.length > 0);
  }

  async #measureMirrors(ask: Ask, live: readonly ListedBroker[]): Promise<void> {
    const rows = await ask(this.#selector.current, "", readMirrors);
    const leaders = rows?.topics.some(({ mirror }) => mirror !== null) ? live : [];
    const responses = await Promise.all(leaders.map((to) => ask(to, "", readMirrors)));
    applyMirrors(
      this.#topics,
      rows,
      responses.flatMap((response) => response ?? []),
    );
    const nowMs = this.#clock.monotonic();
    // Without a mirrored topic, a mirror may still run, and fail to copy every topic.
    if (leaders.length === 0 && this.#mirrorReport === null && nowMs - this.#reportReadAtMs < IDLE_REPORT_MS) return;
    this.#reportReadAtMs = nowMs;
    const report = await ask(this.#selector.current, "controller", readReport);
    this.#mirrorReport = shownReport(this.#mirrorReport, { rows, report });
  }

  async #findDegraded(ask: Ask): Promise<void> {
    const found = await ask(this.#selector.current, "controller", (connection) => readDegradedBrokers(connection));
    this.#degraded = found ?? this.#degraded;
  }

  async #findReassignments(ask: Ask): Promise<void> {
    if (!this.#mayDescribeCluster || !allPartitions(this.#topics).some(lacksReplicas)) return;
    // The broker waits for the controller, which may be down.
    await ask(this.#selector.current, "controller", (connection) => readReassignments(connection, this.#topics));
  }

  /**
   * A broker that is cut off from the controller still responds, with metadata in which all is well. Each round
   * therefore asks every broker, and changes to one that has lost a broker which the polled one lists as alive.
   */
  #compareViews(live: readonly ListedBroker[], views: readonly (ClusterMetadata | null)[]): void {
    this.#unreachable = new Set(live.filter((_, index) => views[index] === null).map(({ id }) => id));
    const hasLostOne = (view: ClusterMetadata | null): boolean =>
      view !== null && !live.every(({ id }) => view.brokers.some(({ nodeId }) => nodeId === id));
    const witness = live[views.findIndex(hasLostOne)];
    if (witness !== undefined) this.#selector.prefer(witness);
  }
}

function forgetFigures(led: LedPartitions): void {
  for (const partitions of led.values()) for (const partition of partitions.values()) partition.forgetFigures();
}

async function described(connection: Connection) {
  const { errorCode, brokers, clusterAuthorizedOperations } = await connection.send(describeCluster, (version) => ({
    includeClusterAuthorizedOperations: true,
    includeFencedBrokers: version >= FENCED_BROKERS_SINCE,
  }));
  if (errorCode !== 0) return null;
  return {
    brokers: brokers.map(({ brokerId: id, host, port, rack }) => ({ id, host, port, rack })),
    operations: operationsOf(clusterAuthorizedOperations),
  };
}

/** Rethrows bugs. */
function asUnknown(error: unknown): null {
  if (!isTidemarkError(error)) throwIfPermanent(error);
  return null;
}
