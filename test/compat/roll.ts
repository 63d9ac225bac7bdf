import { isDeepStrictEqual, parseArgs } from "node:util";
import type { Admin } from "kafkajs";
import { until } from "#testing/until.ts";
import { Kafka, logLevel } from "../harness/clients/kafkajs.ts";
import { Lane, patientProducer } from "../harness/clients/lane.ts";
import { releasedCheckout } from "#testing/checkout.ts";
import { cleanUpAtExit } from "../harness/exit.ts";
import { churn, CHURN_CONFIG } from "./churn.ts";
import { commitAsMember } from "./classic-member.ts";
import { GroupMember } from "./group-member.ts";
import { IdleShareGroup } from "./idle-share-group.ts";
import { MigrationLoad } from "./migration-load.ts";
import { refusalOfPodOptions } from "./pods.ts";
import { NEWEST_RELEASE } from "../harness/releases.ts";
import { RollingCluster } from "./rolling-cluster.ts";
import { finishTieredLoad, STORE_CONFIG, startTieredLoad } from "./tiered-load.ts";

/*
 * `make compat-roll`: a cluster of released processes becomes one of today's, process by process, while idempotent
 * clients write. After each step, clients create and delete topics, delete records and commit offsets, while a leader,
 * its followers and the controller may run different versions. Transactions, KIP-848 groups and share groups work
 * at every step. At the end everything acknowledged is there once and in order, and no process has reported damage.
 *
 * It starts from the newest release, or from `--from COMMIT`. `--order NAME` runs a single order.
 */

const TOPIC = "written";
const LANES = [0, 1, 2];
const ACKS_PER_STEP = 20;
/** By default, the classic group would wait three seconds for more members at every step. */
const GROUP_CONFIG = { "group.initial.rebalance.delay.ms": "0" };
/** By default, KafkaJS waits 300 ms before a retry and doubles that wait, although leaders move within milliseconds. */
const RETRY = { initialRetryTime: 50, maxRetryTime: 500, retries: 240 };

type Step = readonly [who: "supervisor" | "controller" | number, by: "today's" | "the released", signal?: "SIGKILL"];

interface Order {
  readonly steps: readonly Step[];
  /** Today's processes speak TLS with each other. At the end plaintext is refused. */
  readonly speaksTls?: boolean;
  /** Retention and compaction rewrite files after the steps with these indexes. */
  readonly churnsAfter?: readonly number[];
  /** The cluster has a tiered topic and a backup. */
  readonly usesStore?: boolean;
  /** The cluster has schemas, a mirrored topic and a promoted topic. */
  readonly usesMigration?: boolean;
}

const EVERYBODY: readonly Step[0][] = [0, 1, 2, "controller"];
const today = (...who: readonly Step[0][]): readonly Step[] => who.map((one) => [one, "today's"]);
const back = (...who: readonly Step[0][]): readonly Step[] => who.map((one) => [one, "the released"]);

/** Some have a broker that goes back: a roll that fails is taken back, over data that today's code wrote. */
const orders: Readonly<Record<string, Order>> = {
  "brokers first": { steps: today("supervisor", 0, 1, 2, "controller") },
  "controller first, and a broker back": { steps: [...today("controller", 2, 1, 0), [2, "the released"]] },
  "all of it, all back, and all again": {
    steps: [
      ...today(...EVERYBODY),
      ...back("controller", 2),
      [1, "the released", "SIGKILL"],
      ...back(0),
      [0, "today's", "SIGKILL"],
      ...today(1, 2, "controller"),
    ],
    churnsAfter: [3, 7, 11],
    usesStore: true,
    usesMigration: true,
  },
  "brokers first, to TLS": { speaksTls: true, steps: today(0, 1, 2, "controller") },
  "controller first, to TLS, and a broker back on the way": {
    speaksTls: true,
    steps: [...today("controller", 0, 1), [0, "the released"], ...today(2, 0)],
  },
};

function check(what: string, found: unknown, wanted: unknown): void {
  if (isDeepStrictEqual(found, wanted)) return;
  throw new Error(`${what}: ${JSON.stringify(found)?.slice(0, 200)}, not ${JSON.stringify(wanted)?.slice(0, 200)}`);
}

async function advanced(lanes: readonly Lane[]): Promise<void> {
  const from = lanes.map(({ acked }) => acked);
  await until("every producer goes on", () => {
    const fault = lanes.find((lane) => lane.fault !== "")?.fault;
    if (fault !== undefined) throw new Error(`a producer gave up: ${fault}`);
    return lanes.every(({ acked }, at) => acked >= (from[at] ?? 0) + ACKS_PER_STEP);
  });
}

/** Unusual values, which a broker of one version receives from a controller of the other. */
const TOPIC_CONFIG = {
  "cleanup.policy": "",
  "compression.lz4.level": "12",
  "follower.replication.throttled.replicas": "0:1",
  "leader.replication.throttled.replicas": "*",
  "remote.storage.enable": "false",
  "retention.ms": "3600000",
  "segment.index.bytes": "4",
  "segment.jitter.ms": "1000",
};

interface Clients {
  readonly admin: Admin;
  /** KafkaJS retries DeleteRecords on the same broker, so this client has few retries, and then reloads metadata. */
  readonly deleter: Admin;
}

/** What needs every broker and the controller to understand each other. */
async function use(clients: Clients, step: number): Promise<void> {
  const { admin, deleter } = clients;
  const made = `made-${step}`;
  const configEntries = Object.entries(TOPIC_CONFIG).map(([name, value]) => ({ name, value }));
  await admin.createTopics({ waitForLeaders: true, topics: [{ topic: made, replicationFactor: 3, configEntries }] });
  if (step > 0) await admin.deleteTopics({ topics: [`made-${step - 1}`] });
  const partitions = [{ partition: 0, offset: String(step + 1) }];
  await again(async () => {
    // The client knows only the leaders of topics that it was asked about.
    await deleter.fetchTopicOffsets(TOPIC);
    await deleter.deleteTopicRecords({ topic: TOPIC, partitions });
  });
}

/** A classic group commits the offset that `use` has made the log start. */
async function expectClassicGroup(kafka: Kafka, admin: Admin, step: number): Promise<void> {
  const partitions = [{ partition: 0, offset: String(step + 1) }];
  await again(() => commitAsMember(kafka, { groupId: "shop", topic: TOPIC, partitions }));
  await expectOffset(admin, "shop", step + 1);
}

/** Leaders move while brokers are replaced; the client's admin functions ask the old one some times, and give up. */
const again = (act: () => Promise<unknown>): Promise<true> =>
  until("the client's request is taken", async () => {
    try {
      await act();
      return true;
    } catch (error) {
      const { name, retriable, cause } = error as {
        name?: string;
        retriable?: boolean;
        cause?: { retriable?: boolean };
      };
      if ((cause?.retriable ?? false) || retriable === true || name === "KafkaJSNumberOfRetriesExceeded") return false;
      throw error;
    }
  });

/** The controller has made the processes refuse plaintext from each other. */
async function expectTlsAlone(cluster: RollingCluster): Promise<void> {
  await until("plaintext is refused", async () => {
    const settings = await cluster.told("configs", "show", "--broker", "all", "--output", "json");
    return settings.includes('"SSL"');
  });
}

const FEATURES = ["transaction.version", "group.version", "share.version"];
/** Where a share group begins, set in the first step. */
const SHARES_FROM = 7;

const expectFeatures = (cluster: RollingCluster): Promise<true> =>
  until("every broker advertises all features", async () =>
    (await cluster.toldFeatures()).every((told) => FEATURES.every((feature) => told.includes(feature))),
  );

/** A consumer group of KIP-848 over a whole upgrade: it has its partitions, and goes on where it was. */
async function expectGroup(admin: Admin, member: GroupMember, offset: number): Promise<void> {
  await until("the member has all partitions", async () => (await member.beat()) === LANES.length);
  await until("the member's offset is taken", () => member.commit(offset));
  await expectOffset(admin, "modern", offset);
}

/** A share group keeps its start offset, whichever version has its coordinator. */
async function expectShares(shares: IdleShareGroup, isFirst: boolean): Promise<void> {
  if (isFirst) await until("the share group has begun", () => shares.begin(SHARES_FROM));
  await until("the share group is where it was", async () => (await shares.start()) === SHARES_FROM);
}

const expectOffset = (admin: Admin, groupId: string, offset: number): Promise<true> =>
  again(async () => {
    const [committed] = await admin.fetchOffsets({ groupId, topics: [TOPIC] });
    const found = committed?.partitions.find(({ partition }) => partition === 0)?.offset;
    check(`the offset of group ${groupId}`, found, String(offset));
  });

/** An aborted and a committed transaction, whichever version has the coordinator and the leader. */
async function expectTransactions(kafka: Kafka, cluster: RollingCluster, step: number): Promise<void> {
  const topic = `made-${step}`;
  // KafkaJS does not retry EndTxn when the coordinator moves. The outcome of such a commit is unknown.
  const commits: string[] = [];
  await again(async () => {
    const producer = kafka.producer({ transactionalId: "roll", maxInFlightRequests: 1, idempotent: true });
    try {
      await producer.connect();
      for (const end of ["abort", "commit"] as const) {
        const transaction = await producer.transaction();
        const value = `${end} ${commits.length}`;
        await transaction.send({ topic, messages: [{ value }] });
        if (end === "commit") commits.push(value);
        await transaction[end]();
      }
    } finally {
      await producer.disconnect();
    }
  });
  await until("only the committed record is read", async () => {
    const read = commits
      .slice(0, -1)
      .reduce((rest, unknown) => rest.replace(`${unknown}\n`, ""), await cluster.told("consume", topic));
    return read === `${commits.at(-1)}\n`;
  });
}

/** Every acknowledged record is there once and in order, and the changes of the last step apply. */
async function expectFinalState(
  { cluster, admin, lanes }: { cluster: RollingCluster; admin: Admin; lanes: readonly Lane[] },
  stepCount: number,
): Promise<void> {
  for (const { partition, written } of lanes) {
    const lines = (await cluster.told("consume", TOPIC, "--partition", String(partition))).split("\n").slice(0, -1);
    check(`partition ${partition}`, lines, partition === 0 ? written.slice(stepCount) : written);
  }
  await expectOffset(admin, "shop", stepCount);
  const topics = (await admin.listTopics()).filter((topic) => topic.startsWith("made-"));
  check("topics that were made and not deleted", topics, [`made-${stepCount - 1}`]);
  check("damage that was reported", cluster.damageLines, []);
}

const configOf = ({ steps, churnsAfter = [], usesStore = false }: Order): Record<string, string> => ({
  // Today's `up` adopts a cluster without its resource file, so that cluster must have the default config.
  ...(steps.some(([who]) => who === "supervisor") ? {} : GROUP_CONFIG),
  ...(usesStore ? STORE_CONFIG : {}),
  ...(churnsAfter.length > 0 ? CHURN_CONFIG : {}),
});

async function roll(released: string, options: Order): Promise<number> {
  const { steps: order, speaksTls = false, churnsAfter = [], usesStore = false, usesMigration = false } = options;
  const cluster = new RollingCluster(released, { speaksTls });
  const onExit = (): void => {
    for (const exit of cluster.exits) process.stdout.write(`roll: ${exit}\n`);
    cluster.dispose();
  };
  process.once("exit", onExit);
  await cluster.start(configOf(options), { hasStore: usesStore, hasRegistry: usesMigration });
  const { bootstrap } = cluster;
  const kafka = new Kafka({ brokers: bootstrap.split(","), logLevel: logLevel.NOTHING, retry: RETRY });
  const admin = kafka.admin();
  const deleter = kafka.admin({ retry: { initialRetryTime: 50, retries: 2 } });
  for (const one of [admin, deleter]) await one.connect();
  await admin.createTopics({ topics: [{ topic: TOPIC, numPartitions: LANES.length, replicationFactor: 3 }] });
  await until("the topic is whole", () => cluster.isWhole());
  const tiered = usesStore ? await startTieredLoad(admin, cluster) : null;
  const migration = usesMigration ? new MigrationLoad(cluster, kafka) : null;
  await migration?.start();
  const lanes = LANES.map((partition) => new Lane(patientProducer(bootstrap), { topic: TOPIC, partition }));
  for (const lane of lanes) await lane.start();
  await advanced(lanes);
  const member = new GroupMember({ bootstrap, group: "modern", topic: TOPIC });
  const shares = new IdleShareGroup({ bootstrap, groupId: "shared", topic: TOPIC });
  const todays = new Set<Step[0]>();
  for (const [step, [who, by, signal]] of order.entries()) {
    if (who === "supervisor") await cluster.adopt();
    else await cluster.replace(who, by, signal);
    if (by === "today's") todays.add(who);
    else todays.delete(who);
    const isUpgraded = EVERYBODY.every((one) => todays.has(one));
    await expectFeatures(cluster);
    await use({ admin, deleter }, step);
    // These are independent, and mostly wait: for a coordinator, a rebalance or an fsync.
    await Promise.all([
      expectClassicGroup(kafka, admin, step),
      expectTransactions(kafka, cluster, step),
      migration?.step({ mayPromote: isUpgraded }),
    ]);
    await expectShares(shares, step === 0);
    await expectGroup(admin, member, step);
    if (churnsAfter.includes(step)) await churn(kafka, cluster);
    await advanced(lanes);
  }
  if (speaksTls) {
    await expectTlsAlone(cluster);
    await advanced(lanes);
    await until("the topic is whole", () => cluster.isWhole());
  }
  for (const lane of lanes) await lane.stop();
  if (tiered !== null) await finishTieredLoad(tiered, cluster);
  await migration?.finish();
  await expectFinalState({ cluster, admin, lanes }, order.length);
  for (const one of [admin, deleter]) await one.disconnect();
  process.off("exit", onExit);
  cluster.dispose();
  return lanes.reduce((sum, { acked }) => sum + acked, 0);
}

cleanUpAtExit();
try {
  const { from, order: only } = parseArgs({ options: { from: { type: "string" }, order: { type: "string" } } }).values;
  if (only !== undefined && !(only in orders)) throw new Error(`unknown order "${only}"`);
  const released = releasedCheckout(from ?? NEWEST_RELEASE);
  const refusal = refusalOfPodOptions(released);
  if (refusal !== null) throw new Error(`a released broker refuses what today's operator tells its pod: ${refusal}`);
  for (const [name, order] of Object.entries(orders)) {
    if (only !== undefined && name !== only) continue;
    const startMs = performance.now();
    const records = await roll(released, order);
    const seconds = ((performance.now() - startMs) / 1000).toFixed(0);
    process.stdout.write(
      `roll: ${name}: ${records} acknowledged records are there, once and in order (${seconds} s)\n`,
    );
  }
} catch (error) {
  process.stdout.write(`roll: ${Error.isError(error) ? error.stack : String(error)}\n`);
  process.exit(1);
}
