import { readFileSync } from "node:fs";
import path from "node:path";
import { expect, test } from "@jest/globals";
import { parseAllDocuments } from "yaml";
import { configSources } from "#contract/config-description.ts";
import type { ClusterResource, TopicResource } from "../../operator/specs/custom-resources.ts";
import { type BrokerFacts, type TopicFacts, unknownBrokerFacts } from "./broker-facts.ts";
import { resultsOf, Unknown } from "./check.ts";
import { KUBERNETES_CHECKS } from "./kubernetes-checks.ts";
import { readResourceFacts } from "./kubernetes-facts.ts";
import { LOCAL_CHECKS } from "./local-checks.ts";
import { type Report, reportOf, reportText } from "./report.ts";

const textOf = (file: string): string => readFileSync(path.join(import.meta.dirname, "../..", file), "utf8");
const documentsOf = (file: string): unknown[] => parseAllDocuments(textOf(file)).map((one) => one.toJS());
const [EXAMPLE, ORDERS] = documentsOf("examples/production.yaml") as [ClusterResource, TopicResource];
const { objectStore, backup } = (documentsOf("examples/backup.yaml")[0] as ClusterResource).spec;

const HEALTHY = {
  ...Object.fromEntries(
    ["Ready", "Reconciled", "RacksKnown", "Secured", "CertificatesValid", "BackupReady"].map((type) => [type, "True"]),
  ),
  Degraded: "False",
};
const CPU_LIMIT = { containers: [{ resources: { limits: { cpu: "1" } } }] };

/** How a running cluster differs from the example with a backup. */
interface Changes {
  readonly spec?: object;
  readonly status?: object;
  readonly conditions?: Readonly<Record<string, string>>;
  readonly topic?: Partial<TopicFacts>;
  readonly brokers?: Partial<BrokerFacts>;
  readonly brokerPod?: object;
  readonly operator?: object;
  /** By the end of a collection's path: its items, or an HTTP status. */
  readonly api?: Readonly<Record<string, readonly object[] | number | "silent">>;
}

function clusterOf({ spec, status, conditions }: Changes): ClusterResource {
  const listed = Object.entries({ ...HEALTHY, ...conditions }).map(([type, value]) => {
    return { type, status: value, reason: "Reason", message: "Message." };
  });
  return {
    metadata: { name: "production", namespace: "kafka", generation: 1 },
    spec: { ...EXAMPLE.spec, objectStore, backup, ...spec },
    status: { conditions: listed, observedGeneration: 1, lastHeartbeatTime: new Date().toISOString(), ...status },
  } as unknown as ClusterResource;
}

/** Each node is in its own zone. */
async function reportWith(changes: Changes): Promise<Report> {
  const resource = clusterOf(changes);
  const { replicas, brokersPerNode = 1 } = resource.spec;
  const nodes = Array.from({ length: replicas }, (_, broker) => `node-${Math.floor(broker / brokersPerNode)}`);
  const pod = { priorityClassName: "system-cluster-critical", containers: [{}] };
  const operator = { spec: { replicas: 2, template: { spec: pod } }, status: { readyReplicas: 2 } };
  const collections: NonNullable<Changes["api"]> = {
    "kafka/pods": nodes.map((nodeName, id) => ({
      metadata: { name: `production-broker-${id}` },
      spec: { nodeName, containers: [{}], ...changes.brokerPod },
    })),
    "kafka/topics": [{ ...ORDERS, metadata: { ...ORDERS.metadata, namespace: "kafka" } }],
    "v1/deployments": [{ metadata: { namespace: "system" }, ...operator, ...changes.operator }],
    "v1/flowschemas": [{}],
    "system/prometheusrules": [{}],
    ...changes.api,
  };
  const deadline = new AbortController();
  const ask = async (target: string) => {
    const found = collections[target.split("?")[0]!.split("/").slice(-2).join("/")] ?? [];
    if (found === "silent") return await new Promise<never>(() => setImmediate(() => deadline.abort()));
    if (typeof found === "number") return { status: found, body: {}, message: "forbidden" };
    return { status: 200, body: { items: found }, message: "" };
  };
  const config = new Map(Object.entries(resource.spec.config ?? {}).map(([key, value]) => [key, String(value)]));
  const orders: TopicFacts = {
    name: "orders",
    assignments: [Array.from({ length: ORDERS.spec.replicationFactor! }, (_, index) => index * brokersPerNode)],
    minIsr: Number(ORDERS.spec.config?.["min.insync.replicas"]),
    unsyncedBy: [],
    allowsUncleanElection: false,
  };
  const facts = {
    ...(await readResourceFacts({ place: { namespace: "kafka", name: "production" }, resource, ask }, deadline.signal)),
    racks: new Map(nodes.entries()),
    topics: [{ ...orders, ...changes.topic }],
    config,
    disks: nodes.map((_, broker) => ({ broker, totalBytes: 100, freeBytes: 50 })),
    ...changes.brokers,
  };
  return reportOf("kafka/production", resultsOf(KUBERNETES_CHECKS, facts));
}

const notPassed = ({ checks }: Report): string =>
  checks.flatMap(({ name, result }) => (result === "passed" ? [] : `${name} ${result}`)).join(", ");

test("examples/production.yaml passes every check once it has a backup", async () => {
  const report = await reportWith({});
  expect([report.result, notPassed(report)]).toEqual(["passed", ""]);
  const without = await reportWith({ spec: { backup: undefined } });
  expect([without.result, notPassed(without)]).toEqual(["failed", "backup failed"]);
  expect(reportText(without)).toMatch(/\nFAILED +backup +Backup is off\.\n +A deleted topic .*\n +Fix: Set spec\./);
});

const storage = (fields: object): Changes => ({ spec: { storage: { ...EXAMPLE.spec.storage, ...fields } } });
const tenant = (clusterRef: object) => ({ metadata: { namespace: "billing", name: "t" }, spec: { clusterRef } });
const DELETABLE = { "billing/topics": [tenant({ namespace: "kafka", name: "production" })] };
const UNSYNCED = { unsyncedBy: [configSources.topic] };

test.each<[string, Changes, string]>([
  ["a degraded cluster", { conditions: { Degraded: "True", Reconciled: "False" } }, "health failed"],
  ["nine brokers on three nodes", storage({ replaceLostVolumes: false }), "spare-broker failed"],
  ["a fourth node", { spec: { replicas: 12, storage: {} } }, ""],
  [
    "four replicas on four nodes",
    { spec: { replicas: 12, storage: {} }, status: { minimumReplicas: 4 } },
    "spare-broker failed",
  ],
  [
    "no healing",
    { spec: { config: { ...EXAMPLE.spec.config, "replica.reassign.after.ms": -1 } } },
    "spare-broker warning",
  ],
  ["no racks", { spec: { rack: undefined } }, "zones warning"],
  ["unknown racks", { conditions: { RacksKnown: "False" } }, "zones failed"],
  ["replicas on one node", { conditions: { ReplicasSpread: "False" } }, "zones failed"],
  ["a topic from before the racks", { topic: { assignments: [[0, 1, 3]] } }, "zones failed"],
  ["no follower fetching", { spec: { config: {} } }, "follower-fetching warning"],
  ["no syncing in three zones", { topic: UNSYNCED }, "syncing warning"],
  ["no syncing in one zone", { topic: { assignments: [[0, 1, 2]], ...UNSYNCED } }, "zones failed, syncing failed"],
  ["no syncing in unknown zones", { spec: { rack: undefined }, topic: UNSYNCED }, "zones warning, syncing warning"],
  [
    "no syncing in racks that are nodes",
    { spec: { rack: { topologyKey: "kubernetes.io/hostname" } }, topic: UNSYNCED },
    "zones warning, syncing warning",
  ],
  [
    "racks that the operator could not read",
    { conditions: { RacksKnown: "False" }, brokers: { racks: new Map([[0, null]]) } },
    "zones failed, follower-fetching notChecked",
  ],
  ["min ISR 1", { topic: { minIsr: 1 } }, "min-isr failed"],
  ["min ISR 3", { topic: { minIsr: 3 } }, "min-isr failed"],
  ["unclean elections", { topic: { allowsUncleanElection: true } }, "min-isr warning"],
  ["an open listener", { conditions: { Secured: "False" } }, "security failed"],
  ["an expiring certificate", { conditions: { CertificatesValid: "False" } }, "certificates failed"],
  ["a late backup", { conditions: { BackupReady: "False" } }, "backup failed"],
  ["a backup of unknown age", { conditions: { BackupReady: "Unknown" } }, "backup notChecked"],
  ["no automatic restore", { spec: { backup: {} } }, "backup warning"],
  ["volumes that are deleted", storage({ deletionPolicy: "Delete" }), "deletion failed"],
  ["a tenant's deletable Topic", { api: DELETABLE }, "deletion warning"],
  ["the same with the default delay", { api: DELETABLE, spec: { topicDeletionDelay: undefined } }, "deletion warning"],
  ["the same without a delay", { api: DELETABLE, spec: { topicDeletionDelay: "0s" } }, "deletion failed"],
  ["another Cluster's deletable Topic", { api: { "billing/topics": [tenant({ name: "production" })] } }, ""],
  ["a CPU limit", { spec: { resources: { limits: { cpu: "2" } } } }, "resources failed"],
  ["a CPU limit from a LimitRange", { brokerPod: CPU_LIMIT }, "resources failed"],
  ["a filling disk", { brokers: { disks: [{ broker: 0, totalBytes: 100, freeBytes: 14 }] } }, "disk failed"],
  [
    "disks that are not reported",
    { brokers: { disks: [{ broker: 0, totalBytes: 9, freeBytes: 9 }] } },
    "disk notChecked",
  ],
  ["one ready operator", { operator: { status: { readyReplicas: 1 } } }, "operator failed"],
  ["an operator without priority", { operator: { spec: { replicas: 2, template: {} } } }, "operator warning"],
  ["no FlowSchema", { api: { "v1/flowschemas": [] } }, "flow-schema warning"],
  ["no Prometheus operator", { api: { "system/prometheusrules": 404 } }, "alerts warning"],
  ["a forbidden namespace", { api: { "billing/topics": 403 } }, "deletion notChecked"],
  ["a request without a response", { api: { "v1/flowschemas": "silent" } }, "flow-schema notChecked"],
])("%s", async (_, changes, expected) => {
  const report = await reportWith(changes);
  expect(notPassed(report)).toBe(expected);
  const isComplete = (finding: object): boolean => Object.values(finding).every((text) => /^[^\n]+$/.test(text));
  expect(report.checks.flatMap(({ findings }) => findings).filter((one) => !isComplete(one))).toEqual([]);
});

const syncingWith = async (changes: Changes) =>
  (await reportWith(changes)).checks.find(({ name }) => name === "syncing");

test("each setting that keeps a topic unsynced gets its own fix", async () => {
  const { topic, dynamicDefaultBroker, staticBroker, default: old } = configSources;
  const check = await syncingWith({ topic: { unsyncedBy: [topic, dynamicDefaultBroker, staticBroker, old] } });
  expect(check?.findings.map(({ fix }) => fix)).toEqual([
    expect.stringMatching(/the Topic's spec\.config.*configs unset --topic NAME flush\.messages`/),
    expect.stringContaining("configs unset --broker all log.flush.interval.messages`"),
    "Remove log.flush.interval.messages from the Cluster's spec.config.",
    expect.stringMatching(/^Upgrade or remove .*configs set --broker all log\.flush\.interval\.messages=1`/),
  ]);
});

test("an unsynced topic is named also while the zone of one of its brokers is unknown", async () => {
  expect(await syncingWith({ topic: UNSYNCED, brokers: { racks: new Map([[0, "a"]]) } })).toMatchObject({
    findings: [{ severity: "warning", message: expect.stringContaining("in orders: the topic sets") }],
    notChecked: "the zone of broker 3 is unknown while it is down",
  });
});

const passed = ({ checks }: Report): string[] =>
  checks.flatMap(({ name, result }) => (result === "passed" ? name : []));

test("a user who may read only the Cluster passes only the checks that need nothing else", async () => {
  const api = { "kafka/pods": 403, "kafka/topics": 403, "kafka/deployments": 403 };
  const report = await reportWith({ api, brokers: unknownBrokerFacts(new Unknown("forbidden")) });
  expect([report.result, ...passed(report)]).toEqual(["incomplete", "health", "security", "certificates", "backup"]);
});

test("resources does not pass without a broker pod to inspect", async () => {
  expect(notPassed(await reportWith({ api: { "kafka/pods": [] } }))).toContain("resources notChecked");
});

test("health does not pass without the conditions that it reports", async () => {
  const report = await reportWith({ status: { conditions: [{ type: "Ready", status: "True" }] } });
  expect(passed(report)).not.toContain("health");
});

test.each([
  ["stale", { lastHeartbeatTime: "2020-01-01T00:00:00Z" }, "failed"],
  ["missing", { conditions: [] }, "failed"],
  ["for an earlier spec", { observedGeneration: 0 }, "incomplete"],
])("no check passes on a status that is %s", async (_, status, result) => {
  const report = await reportWith({ status });
  expect(report.result).toBe(result);
  expect(passed(report).filter((name) => /health|security|certificates|backup|zones/.test(name))).toEqual([]);
});

test("docs/reference/doctor.md lists every check, and marks those that only Kubernetes has", () => {
  const [firstSection = ""] = textOf("docs/reference/doctor.md").split("\n## ");
  const listed = firstSection.match(/(?<=^\| `)[a-z-]+`( ☸)?/gm);
  expect(listed).toEqual(Object.keys(KUBERNETES_CHECKS).map((name) => `${name}\`${name in LOCAL_CHECKS ? "" : " ☸"}`));
});
