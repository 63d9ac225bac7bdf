import { expect, test } from "@jest/globals";
import { configSources } from "#contract/config-description.ts";
import { unknownBrokerFacts } from "./broker-facts.ts";
import { Unknown } from "./check.ts";
import { KUBERNETES_CHECKS } from "./kubernetes-checks.ts";
import { LOCAL_CHECKS } from "./local-checks.ts";
import { type Report, reportText } from "./report.ts";
import { type Changes, CPU_LIMIT, EXAMPLE, notPassed, reportWith, textOf } from "./testing/example-report.ts";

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
const [OWN] = DELETABLE["billing/topics"];
const UNDELAYED = { "billing/topics": [{ ...OWN, spec: { ...OWN!.spec, skipDeletionDelay: true } }] };
const NOT_ALLOWED = { "billing/topics": [{ ...OWN, status: { conditions: [{ reason: "NamespaceNotAllowed" }] } }] };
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
  ["the same with skipDeletionDelay", { api: UNDELAYED, spec: { topicDeletionDelay: undefined } }, "deletion failed"],
  ["the same from a namespace that is not allowed", { api: NOT_ALLOWED }, ""],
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
  for (const { message, consequence, fix, clientEffect } of report.checks.flatMap(({ findings }) => findings)) {
    expect([message, consequence, fix].filter((text) => !/^[^\n]+$/.test(text))).toEqual([]);
    expect(fix).toContain(` Clients: ${clientEffect.text}`);
  }
});

const syncingWith = async (changes: Changes) =>
  (await reportWith(changes)).checks.find(({ name }) => name === "syncing");

test("each setting that keeps a topic unsynced gets its own fix", async () => {
  const { topic, dynamicDefaultBroker, staticBroker, default: old } = configSources;
  const check = await syncingWith({ topic: { unsyncedBy: [topic, dynamicDefaultBroker, staticBroker, old] } });
  expect(check?.findings.map(({ fix }) => fix)).toEqual([
    expect.stringContaining(`patch tmt/orders --type=merge -p '{"spec":{"config":{"flush.messages":"1"}}}'`),
    expect.stringContaining("configs unset --broker all log.flush.interval.messages`"),
    expect.stringContaining("Remove log.flush.interval.messages from the Cluster's spec.config."),
    expect.stringContaining("configs set --broker all log.flush.interval.messages=1`"),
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
