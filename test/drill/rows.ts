import { brokerId } from "#base/ids.ts";
import { REASSIGN_AFTER_KEY } from "#contract/healing.ts";
import { FOLLOWER_RATE_KEY } from "#contract/throttles.ts";
import { topicObject } from "../../operator/reconcilers/testing/world.ts";
import type { ClusterSpec } from "../../operator/resources/cluster.ts";
import type { TopicSpec } from "../../operator/resources/topic.ts";
import type { RunbookSteps } from "./advice.ts";
import { MISSING_IMAGE, type Site } from "./site.ts";
import type { Writer } from "./writer.ts";

/** By default, Cluster `shop` has three brokers, and Topic `orders` has four partitions with three replicas. */
export interface Setup {
  readonly name: string;
  readonly cluster?: Partial<ClusterSpec>;
  readonly topics?: Readonly<Record<string, Partial<TopicSpec>>>;
}

export interface Symptoms {
  /** Each pattern matches a line `KIND NAME TYPE=STATUS REASON: MESSAGE`. */
  readonly conditions: readonly RegExp[];
  /** Each pattern matches the output of `tidemark status` during the incident, and not before or after it. */
  readonly status: readonly RegExp[];
}

/**
 * The symptoms appear within a minute of the cause. The advised commands succeed. After them and the remedy, the
 * conditions are healthy, no alert fires, and no acknowledged record is lost.
 */
export interface Incident extends Setup, Symptoms, RunbookSteps {
  cause(site: Site, writer: Writer): void;
  /** The Cluster's `Ready` is `True` at all times, and writes succeed. */
  readonly staysReady: boolean;
  /** The symptoms after `alertsInMinutes`, if they differ from those after one minute. */
  readonly later?: Symptoms;
  /** These alerts fire after `alertsInMinutes`, and no other alert has fired until then. */
  readonly alerts: readonly string[];
  readonly alertsInMinutes: number;
  remedy(site: Site): void;
  /** The alerts that fire after the remedy, and the steps of their runbooks. */
  readonly afterRemedy?: RunbookSteps & { readonly alerts: readonly string[]; readonly clearsInMinutes: number };
}

/** The Cluster stays `Ready`, no Warning is emitted, no alert fires, and no acknowledged record is lost. */
export interface Operation extends Setup {
  operate(site: Site): void;
  /** How many brokers have replicas afterwards. */
  readonly brokers: number;
}

export type Row = Incident | Operation;

function setRecoveryThrottle(site: Site, value: string): void {
  const changes = [{ key: FOLLOWER_RATE_KEY, operation: "set", value } as const];
  site.admin({ kind: "alterConfigs", resources: [{ kind: "broker", name: "", changes }], validateOnly: false });
}

function restartOperator(site: Site): void {
  site.stopOperator();
  site.pass(2000);
  site.startOperator();
}

const crash =
  (...brokers: number[]) =>
  (site: Site): void =>
    brokers.forEach((id) => site.crash(id));
const repair =
  (...brokers: number[]) =>
  (site: Site): void =>
    brokers.forEach((id) => site.repair(id));

/** Writes megabytes, which a throttled replica needs many minutes to copy. */
function fill(writer: Writer): void {
  for (let round = 0; round < 3; round++) writer.write(900_000);
}

const BROKER_1_DOWN = /^Cluster shop Degraded=True BrokerUnreachable: Broker 1 .*shop-broker-1.*CrashLoopBackOff/m;
const BROKER_1_AWAY = /^1 +away /m;
const BROKER_DOWN_ALERTS = ["TidemarkBrokerLost", "TidemarkScrapeFails"];

const PAIRS = { partitions: 1, replicationFactor: 2 };

function reassignPairs(
  site: Site,
  brokers: readonly number[],
  options: { throttleBytesPerSecond?: number } = {},
): void {
  const partitions = [{ topic: "pairs", partition: 0, replicas: brokers.map(brokerId) }];
  site.admin({ kind: "alterReassignments", partitions, mayChangeReplicationFactor: false, ...options });
  site.pass(10_000);
}

const DAMAGE_AND_LOST_BROKER: Omit<Incident, "name"> = {
  topics: { pairs: PAIRS },
  cause(site, writer) {
    reassignPairs(site, [0, 1]);
    writer.write();
    writer.write();
    site.pass(60_000);
    site.crash(1);
    site.pass(5000);
    // The middle of the file is in the second of three batches. The scrub of the next process finds the damage.
    const { volume } = site.volumeOf(0);
    const file = volume.file(`pairs-0/${"0".repeat(20)}.log`)!;
    volume.damage(file, file.content.with(file.content.length >> 1, 0xff));
    volume.replace("scrub-checkpoint", null);
    site.brokers.get(0)!.stop();
    site.pass(120_000);
  },
  staysReady: false,
  conditions: [/^Topic pairs ReplicasIntact=False NoIntactCopy: .*Start broker 1.*--offsets 1 --declare-lost 1/m],
  status: [/skip-damaged pairs --partition 0 --offsets 1 --declare-lost 1/],
  alerts: [...BROKER_DOWN_ALERTS, "TidemarkNoIntactCopy", "TidemarkPartitionsUnderMinIsr"],
  alertsInMinutes: 7,
  mitigations: [/--declare-lost/],
  values: { TOPIC: "pairs", OFFSETS: "1", BROKER: "1" },
  transcript: [/^ {2}tidemark topics skip-damaged .* --declare-lost 1/m, /^pairs-0: skipped offsets 1$/m],
  remedy(site) {
    site.pass(30_000);
    site.repair(1);
  },
  afterRemedy: {
    alerts: ["TidemarkRecordsSetAside"],
    mitigations: [/set-aside export/, /produce/, /set-aside release/],
    values: { TOPIC: "pairs", ID: /^[0-9a-f]{8}/m },
    transcript: [/exported 1 record; omitted 2 that the topic has not lost/],
    clearsInMinutes: 3,
  },
};

export const incidents: readonly Incident[] = [
  {
    name: "a dead broker",
    cause: crash(1),
    staysReady: true,
    conditions: [BROKER_1_DOWN, /^Cluster shop Healing=False WaitingForReturn/m, /^Topic orders Ready=True/m],
    status: [BROKER_1_AWAY, /^orders .* 4 under-replicated/m, /healing is due in/],
    later: {
      conditions: [BROKER_1_DOWN, /^Cluster shop Healing=False NoSpareBroker: .*Add a broker/m],
      status: [BROKER_1_AWAY, /healing is blocked \(NoSpareBroker\)/],
    },
    alerts: [...BROKER_DOWN_ALERTS, "TidemarkPartitionsUnderReplicated", "TidemarkHealingBlocked"],
    alertsInMinutes: 22,
    remedy: repair(1),
  },
  {
    name: "two dead brokers",
    topics: { logs: { partitions: 3, replicationFactor: 1 } },
    cause: crash(1, 2),
    staysReady: false,
    conditions: [
      /^Cluster shop Ready=False PartitionsOffline: Waiting for broker 1, 2/m,
      /^Topic logs Ready=False PartitionsOffline/m,
      /^Topic orders Ready=False BelowMinIsr/m,
    ],
    status: [/^logs .* 2 offline/m, /^orders .* 4 below min ISR/m, /Waiting for broker 1, 2 to return/],
    alerts: [...BROKER_DOWN_ALERTS, "TidemarkPartitionsOffline", "TidemarkPartitionsUnderMinIsr"],
    alertsInMinutes: 7,
    mitigations: [/configs set/],
    remedy: repair(1, 2),
  },
  {
    name: "offline partitions with and without a running replica",
    topics: {
      logs: { partitions: 3, replicationFactor: 1 },
      pairs: { ...PAIRS, config: { "min.insync.replicas": "1" } },
    },
    cause(site) {
      reassignPairs(site, [1, 2]);
      for (const step of [crash(2), crash(1), repair(2)]) {
        step(site);
        site.pass(10_000);
      }
    },
    staysReady: false,
    conditions: [
      /^Cluster shop Ready=False PartitionsOffline: .*elect --unclean --topic pairs --partition \d+ --cluster/m,
    ],
    status: [/^logs .* 1 offline/m, /elect --unclean --topic pairs --partition \d+ --data/],
    alerts: [...BROKER_DOWN_ALERTS, "TidemarkPartitionsOffline"],
    alertsInMinutes: 7,
    mitigations: [/reassign elect/],
    values: { TOPIC: "pairs" },
    transcript: [/^pairs-0 has a leader/m],
    remedy: repair(1),
  },
  {
    name: "a reassignment to a broker that dies",
    cluster: { config: { [REASSIGN_AFTER_KEY]: "60000" } },
    topics: { pairs: PAIRS },
    cause(site, writer) {
      reassignPairs(site, [0, 2]);
      fill(writer);
      reassignPairs(site, [0, 1], { throttleBytesPerSecond: 1024 });
      site.crash(1);
    },
    staysReady: true,
    conditions: [BROKER_1_DOWN],
    status: [/TargetDown.*cancel the reassignment/],
    alerts: [...BROKER_DOWN_ALERTS, "TidemarkPartitionsUnderReplicated", "TidemarkHealingBlocked"],
    alertsInMinutes: 13,
    mitigations: [/reassign cancel/],
    values: { TOPIC: "pairs" },
    remedy: repair(1),
  },
  { ...DAMAGE_AND_LOST_BROKER, name: "a damaged batch and a lost broker that returns as a replica" },
  {
    ...DAMAGE_AND_LOST_BROKER,
    name: "a damaged batch and a lost broker that returns after healing",
    cluster: { config: { [REASSIGN_AFTER_KEY]: "60000" } },
    later: { conditions: [/^Topic pairs .*`tidemark topics show /m], status: [/RecordsDamaged/] },
  },
  {
    name: "a dead broker, then an operator restart and a short API server stall",
    cause(site) {
      site.crash(1);
      site.pass(30_000);
      restartOperator(site);
      site.pass(30_000);
      site.setApiServer("down");
      site.pass(20_000);
      site.setApiServer("up");
    },
    staysReady: true,
    conditions: [BROKER_1_DOWN],
    status: [BROKER_1_AWAY],
    alerts: BROKER_DOWN_ALERTS,
    alertsInMinutes: 7,
    remedy: repair(1),
  },
  {
    // No process is left that could write conditions or respond to `tidemark status`.
    name: "no operator",
    cause: (site) => site.stopOperator(),
    staysReady: true,
    conditions: [],
    status: [],
    alerts: ["TidemarkOperatorInactive", "TidemarkControllerMissing"],
    alertsInMinutes: 4,
    remedy: (site) => site.startOperator(),
  },
  {
    // Conditions cannot be written.
    name: "no API server when a broker dies",
    cause(site, writer) {
      site.setApiServer("down");
      site.crash(1);
      // A partition counts as stalled only while it has uncommitted records.
      writer.write();
    },
    staysReady: false,
    conditions: [],
    status: [/the controller is storeUnreachable/],
    alerts: ["TidemarkStoreUnreachable", "TidemarkOperatorInactive", "TidemarkPartitionsStalled"],
    alertsInMinutes: 4,
    remedy(site) {
      site.setApiServer("up");
      site.repair(1);
    },
  },
  {
    name: "a full disk",
    cause: (site) => site.volumeOf(1).setFreeBytes(2 ** 20),
    staysReady: false,
    conditions: [/^Cluster shop Stalled=True DiskFull: The disk of broker 1 .*Raise spec.storage.size/m],
    status: [/^1 +disk full /m, /^orders .* 4 rejecting writes \(disk full\)$/m],
    alerts: ["TidemarkDiskFull", "TidemarkDiskFilling"],
    alertsInMinutes: 7,
    mitigations: [/configs set/, /reassign start/],
    values: { MILLISECONDS: "3600000", "ID,ID,ID": "0,2" },
    remedy: (site) => site.volumeOf(1).setFreeBytes(2 ** 33),
  },
  {
    name: "a scale-down below the replication factor",
    cause: (site) => site.edit({ replicas: 2 }),
    staysReady: true,
    conditions: [/^Cluster shop Stalled=True ScaleDownRefused: .*replication factor 3.*set spec.replicas to 3/m],
    status: [],
    alerts: ["TidemarkResourceStalled"],
    alertsInMinutes: 17,
    remedy: (site) => site.edit({ replicas: 3 }),
  },
  {
    name: "a drain whose only target is dead",
    cluster: { replicas: 4, config: { [REASSIGN_AFTER_KEY]: "60000" } },
    cause(site) {
      site.crash(1);
      site.pass(120_000);
      site.edit({ replicas: 3 });
    },
    staysReady: true,
    conditions: [BROKER_1_DOWN, /^Cluster shop Stalled=True ScaleDownBlocked: .*roker 1.*set spec.replicas to 4/m],
    status: [/^3 +draining /m, /^drain is blocked \(NoSpareBroker\): .*roker 1/m],
    alerts: [...BROKER_DOWN_ALERTS, "TidemarkResourceStalled"],
    alertsInMinutes: 17,
    remedy: repair(1),
  },
  {
    name: "a drain whose only target has a full disk",
    cluster: { replicas: 4 },
    cause(site, writer) {
      fill(writer);
      site.volumeOf(1).setFreeBytes(2 ** 20);
      site.pass(10_000);
      site.edit({ replicas: 3 });
    },
    staysReady: false,
    conditions: [/^Cluster shop Progressing=False ScaleDownBlocked: .*disk/m, /^Cluster shop Stalled=True/m],
    status: [/^1 +disk full /m, /^drain is blocked \(NoDiskSpace\)/m],
    alerts: ["TidemarkDiskFull", "TidemarkDiskFilling"],
    alertsInMinutes: 7,
    remedy: (site) => site.volumeOf(1).setFreeBytes(2 ** 33),
  },
  {
    name: "a throttled recovery",
    cause(site, writer) {
      setRecoveryThrottle(site, "1024");
      site.crash(1);
      site.pass(5000);
      fill(writer);
      // A replica is throttled only once its lag exceeds replica.lag.time.max.ms.
      site.pass(60_000);
      site.repair(1);
    },
    staysReady: true,
    conditions: [/^Cluster shop Degraded=True .*throttled.rate=1024 is delaying .* on broker 1.*configs unset/m],
    status: [/throttled.rate=1024 is delaying .* on broker 1.*configs unset/],
    alerts: ["TidemarkPartitionsUnderReplicated"],
    alertsInMinutes: 12,
    // The printed command has removed the throttle.
    remedy: () => {},
  },
  {
    name: "an upgrade during a forgotten demotion",
    cause(site) {
      site.edit({ demotedBrokers: [1] });
      site.pass(5000);
      site.edit({ image: "tidemark:2" });
    },
    staysReady: true,
    conditions: [
      /Degraded=True DemotionRequested: Broker 1 .* It is in no ISR/,
      /Progressing=False WaitingForBroker: .* remove 1 from spec.demotedBrokers/,
    ],
    status: [/demoted/],
    alerts: ["TidemarkBrokerDemoted", "TidemarkPartitionsUnderReplicated", "TidemarkResourceStalled"],
    alertsInMinutes: 25,
    remedy: (site) => site.edit({ demotedBrokers: [] }),
  },
  {
    name: "a renamed Topic",
    cause: (site) => void site.kubernetes.put(topicObject({ topicName: "orders" }, { name: "renamed" })),
    staysReady: true,
    conditions: [/^Topic renamed Stalled=True ResourceConflict: Topic apps\/orders .*with its records/m],
    status: [],
    alerts: ["TidemarkResourceStalled"],
    alertsInMinutes: 17,
    remedy: (site) => site.kubernetes.remove({ kind: "Topic", namespace: "apps", name: "orders" }),
  },
  {
    name: "an image that cannot be pulled",
    cause: (site) => site.edit({ image: MISSING_IMAGE }),
    staysReady: true,
    conditions: [/^Cluster shop Degraded=True BrokerCannotStart: Broker \d .*ImagePullBackOff/m],
    status: [/^\d +away /m],
    later: {
      conditions: [/^Cluster shop Stalled=True RollFailed: .*ImagePullBackOff/m, /^Cluster shop Degraded=False/m],
      status: [],
    },
    alerts: ["TidemarkRollFailed"],
    alertsInMinutes: 8,
    remedy: (site) => site.edit({ image: "tidemark:2" }),
  },
];

export const operations: readonly Operation[] = [
  { name: "a scale-up", operate: (site) => site.edit({ replicas: 5 }), brokers: 5 },
  {
    name: "a scale-up from one broker",
    cluster: { replicas: 1 },
    operate: (site) => site.edit({ replicas: 2 }),
    brokers: 2,
  },
  { name: "a scale-down", cluster: { replicas: 5 }, operate: (site) => site.edit({ replicas: 3 }), brokers: 3 },
  { name: "a rolling upgrade", operate: (site) => site.edit({ image: "tidemark:2" }), brokers: 3 },
  { name: "an operator restart", operate: restartOperator, brokers: 3 },
];
