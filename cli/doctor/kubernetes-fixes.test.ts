import { expect, test } from "@jest/globals";
import { configSources } from "#contract/config-description.ts";
import { addressedReport } from "./addressed-report.ts";
import type { Finding } from "./check.ts";
import { reportText } from "./report.ts";
import { type Changes, ORDERS, RELEASE, reportWith } from "./testing/example-report.ts";

const ZONE = "topology.kubernetes.io/zone";
const HELM = "helm upgrade logs ./tidemark-0.7.0.tgz -n system --reuse-values --wait --set";
const WAIT = "kubectl -n kafka wait tmc/production --for=condition=Reconciled --timeout=1h";
const patch = (spec: object, target = "tmc/production"): string =>
  `kubectl -n kafka patch ${target} --type=merge -p '${JSON.stringify({ spec })}'`;

const nodesIn = (...zones: (string | undefined)[]) =>
  zones.map((zone, index) => ({ metadata: { name: `node-${index}`, labels: { [ZONE]: zone } } }));
const THREE_NODES = nodesIn("a", "b", "c");
const volume = (spec: object) => ({
  "persistentvolumeclaims/data-production-broker-0": { spec: { volumeName: "first" } },
  "persistentvolumes/first": { metadata: {}, spec },
});
const LOCAL = volume({ local: { path: "/data" } });

/** The quickstart's layout: three brokers on three nodes, without racks. */
const quickstart = ({ spec, api, ...others }: Changes = {}): Changes => ({
  spec: {
    replicas: 3,
    brokersPerNode: undefined,
    rack: undefined,
    topologySpreadConstraints: undefined,
    storage: {},
    ...spec,
  },
  api: { "v1/nodes": THREE_NODES, ...LOCAL, ...api },
  ...others,
});

async function fixOf(check: string, changes: Changes): Promise<Finding & { commands: string[] }> {
  const [finding] = (await reportWith(changes)).checks.find(({ name }) => name === check)!.findings;
  return { ...finding!, commands: finding!.steps.flatMap(({ commands }) => commands) };
}

test("a fix grants the operator's permission before the change that needs it", async () => {
  expect(await fixOf("spare-broker", quickstart())).toMatchObject({
    commands: [`${HELM} rbac.lostVolumes=true`, patch({ storage: { replaceLostVolumes: true } })],
    clientEffect: { kind: "none" },
  });
  expect(await fixOf("zones", quickstart())).toMatchObject({
    commands: [`${HELM} rbac.nodes=true`, patch({ rack: { topologyKey: ZONE } }), WAIT],
    clientEffect: { kind: "rollingRestart" },
  });
  const denied = await fixOf("zones", { conditions: { RacksKnown: "False NodesNotReadable" } });
  expect(denied.commands).toEqual([`${HELM} rbac.nodes=true`]);
});

test("the step for a permission fits the roles that the chart has created", async () => {
  const role = (name: string) => [{ metadata: { name }, rules: [{ verbs: ["get"], resources: ["nodes"] }] }];
  const firstStep = async (api: object) => (await fixOf("zones", quickstart({ api: { ...api } }))).steps[0]!.text;
  expect(await firstStep({ "v1/clusterroles": role("tidemark-operator-system") })).toMatch(/^Set spec\.rack/);
  expect(await firstStep({ "v1/clusterroles": role("tidemark-operator-other") })).toContain("rbac.nodes: true");
  expect(await firstStep({ "v1/clusterroles": 403 })).toContain("rbac.nodes: true");
  expect(await firstStep({ "system/roles": [] })).toMatch(/^Allow the operator's ServiceAccount to get nodes/);
});

test.each([
  ["without a Helm release", { ...RELEASE, annotations: {} }],
  ["by Flux", { ...RELEASE, labels: { ...RELEASE.labels, "helm.toolkit.fluxcd.io/name": "logs" } }],
])("an installation %s gets the chart value, but no helm command", async (_, metadata) => {
  const { fix, commands } = await fixOf("flow-schema", { operator: { metadata }, api: { "v1/flowschemas": [] } });
  expect([fix, commands]).toEqual([expect.stringContaining("flowSchema.enabled: true"), []]);
});

test("a fourth broker is advised only with a fourth node that accepts it, and no broker is removed", async () => {
  const four = nodesIn("a", "b", "c", "c");
  const scale = "kubectl -n kafka scale tmc/production --current-replicas";
  expect((await fixOf("spare-broker", quickstart({ api: { "v1/nodes": four } }))).commands).toEqual([
    `${scale}=3 --replicas=4`,
    WAIT,
  ]);
  const nine = await fixOf("spare-broker", { spec: { storage: {} }, api: { "v1/nodes": four } });
  expect(nine.commands[0]).toBe(`${scale}=9 --replicas=12`);
  const cordoned = [...THREE_NODES, { ...four[3], spec: { unschedulable: true } }];
  const api = { "v1/nodes": cordoned, ...volume({ csi: { driver: "ebs.csi.aws.com" } }) };
  const { fix, commands } = await fixOf("spare-broker", quickstart({ api }));
  expect([fix, commands]).toEqual([expect.stringMatching(/^Add 1 node: /), []]);
  expect(fix).not.toContain("replaceLostVolumes");
});

test.each<[string, string, Changes, RegExp]>([
  ["zones", "nodes without zones", { api: { "v1/nodes": nodesIn("a", undefined, "c") } }, /^Not all nodes/],
  ["zones", "one zone", { api: { "v1/nodes": nodesIn("a", "a", "a") } }, /^All brokers are in one zone/],
  ["zones", "unreadable nodes", { api: { "v1/nodes": 403 } }, /^Continue only if .*rbac\.nodes.*spec\.rack/],
  ["spare-broker", "unreadable nodes", { api: { "v1/nodes": 403 } }, /^Make sure that 4 nodes .*rbac\.lostVolumes/],
  ["spare-broker", "pending brokers", { brokerPod: { nodeName: undefined } }, /^Some brokers have no node/],
  ["alerts", "no CRDs", { api: { "monitoring.coreos.com/v1": 404, "system/prometheusrules": 404 } }, /^Install the/],
  ["min-isr", "two replicas", { topic: { minIsr: 1, assignments: [[0, 1]] } }, /^Raise the replication factor to 3/],
])("%s has a precondition and no command with %s", async (check, _, changes, precondition) => {
  const { fix, commands } = await fixOf(check, quickstart(changes));
  expect([fix, commands]).toEqual([expect.stringMatching(precondition), []]);
});

test("the fix for zones moves the replicas that would otherwise fail the next check", async () => {
  const changes = quickstart({ spec: { replicas: 4 }, api: { "v1/nodes": nodesIn("a", "a", "b", "c") } });
  const { commands, clientEffect } = await fixOf("zones", changes);
  expect(commands.slice(2).join("\n")).toMatch(
    /wait .*\ntidemark reassign plan --file (\S+)\ntidemark reassign start \1 /,
  );
  expect(clientEffect.kind).toBe("dataMovement");
});

test("a fix with a rolling restart first names the topics that a restart interrupts", async () => {
  const changes = quickstart({ topic: { assignments: [[0]] } });
  expect((await fixOf("zones", changes)).fix).toMatch(/^First fix min-isr: .* interrupts orders\. Set the chart value/);
  expect((await fixOf("spare-broker", changes)).fix).not.toContain("min-isr");
});

test("a key is set where the operator does not revert it", async () => {
  const commandsWith = async (topics: object | number) =>
    (await fixOf("min-isr", { topic: { minIsr: 1 }, api: { "kafka/topics": topics } })).commands;
  const topic = (spec: object) => [
    { metadata: { namespace: "kafka", name: "other" }, spec: { ...ORDERS.spec, ...spec } },
  ];
  const direct = ["tidemark configs set --topic orders min.insync.replicas=2"];
  expect(await commandsWith(topic({ topicName: "orders" }))).toEqual([
    patch({ config: { "min.insync.replicas": "2" } }, "tmt/other"),
  ]);
  expect(await commandsWith(topic({}))).toEqual(direct);
  expect(await commandsWith(topic({ topicName: "orders", unmanagedConfig: ["min.insync.replicas"] }))).toEqual(direct);
  expect(await commandsWith(403)).toEqual([]);

  const key = "log.flush.interval.messages";
  const inSpec = { spec: { config: { [key]: 10 } }, topic: { unsyncedBy: [configSources.dynamicDefaultBroker] } };
  expect((await fixOf("syncing", inSpec)).commands).toEqual([patch({ config: { [key]: null } })]);
});

test("removing a CPU limit keeps the request that it implied", async () => {
  const firstWith = async (resources: object) => (await fixOf("resources", { spec: { resources } })).commands[0];
  const limits = { cpu: null };
  expect(await firstWith({ limits: { cpu: "2" } })).toBe(patch({ resources: { requests: { cpu: "2" }, limits } }));
  expect(await firstWith({ requests: { cpu: "1" }, limits: { cpu: "2" } })).toBe(patch({ resources: { limits } }));
});

async function securityOf(spec: object) {
  const finding = await fixOf("security", { spec, conditions: { Secured: "False" } });
  const operations = JSON.parse(/-p '(.*)'$/.exec(finding.commands[0] ?? "")?.[1] ?? "[]") as Record<string, unknown>[];
  return {
    ...finding,
    operations: operations.map(({ op, path, value }) => `${op} ${path} ${JSON.stringify(value) ?? ""}`.trim()),
  };
}

test("an open Cluster is secured in the steps for a live cluster, which keep its listeners at first", async () => {
  const first = await securityOf({ security: "Open", listeners: [{ port: 9093 }], http: {} });
  expect(first.clientEffect).toMatchObject({ kind: "disconnect", text: expect.stringContaining("alone disconnects") });
  expect(first.operations).toEqual([
    "test /spec/listeners/0/port 9093",
    'add /spec/listeners/0/security "Open"',
    'add /spec/listeners/- {"name":"secure","port":9094}',
    'add /spec/http/security "Open"',
    'add /spec/authorization {"mode":"Report"}',
    'add /spec/security "Secure"',
  ]);
  const open = (name: string, port: number) => ({ name, port, security: "Open" });
  const listeners = [open("a", 1), { name: "secure", port: 2 }, open("b", 3)];
  const last = await securityOf({ listeners, authorization: { mode: "Report", superUsers: ["User:ops"] } });
  expect(last.steps[0]).toEqual({ text: expect.stringMatching(/^Create a User for each/), commands: [] });
  expect(last.operations).toEqual([
    "test /spec/listeners/2/port 3",
    "remove /spec/listeners/2",
    "test /spec/listeners/0/port 1",
    "remove /spec/listeners/0",
    'add /spec/authorization/mode "Enforce"',
    'add /spec/security "Secure"',
  ]);
});

test("the fix for security never stops enforcing ACLs, and does not guess an external listener", async () => {
  const enforcing = await securityOf({
    security: "Open",
    authorization: {},
    listeners: [{ port: 1, authentication: {} }],
  });
  expect(enforcing.operations).toContain('add /spec/security "Secure"');
  expect(enforcing.fix).not.toContain("Report");
  const external = await securityOf({ security: "Open", listeners: [{ port: 1, type: "loadbalancer" }] });
  expect([external.fix, external.commands]).toEqual([expect.stringContaining("a secure counterpart"), []]);
  expect((await securityOf({ console: { plaintext: true } })).fix).toMatch(/^Remove from spec\.console: plaintext\./);
});

test.each([
  [[{ port: 1, authentication: { serviceAccounts: {} } }]],
  [[{ port: 1, advertisedHost: "{nodeIp}" }]],
  [[{ port: 1 }, { name: "cloud", port: 2, type: "loadbalancer", security: "Secure" }]],
])("no printed patch replaces %j, whose clients a password listener may not serve", async (listeners) => {
  const { fix, commands } = await securityOf({ security: "Open", listeners });
  expect([fix, commands]).toEqual([expect.stringContaining("a secure counterpart"), []]);
});

test("the Users of a listener without TLS must name the secure one", async () => {
  const { fix } = await securityOf({ security: "Open", listeners: [{ port: 1, authentication: {} }] });
  expect(fix).toContain("Set spec.listener of every User");
});

test("the printed commands reach the checked cluster, and each note is printed once", async () => {
  const report = addressedReport(await reportWith(quickstart()), { kubeconfig: "my config", context: "$(x)'" });
  const text = reportText(report);
  expect(text).toContain(`${HELM} rbac.nodes=true --kubeconfig 'my config' --kube-context '$(x)'\\'''\n`);
  expect(text).toContain(`${WAIT} --kubeconfig 'my config' --context '$(x)'\\'''\n`);
  expect(text.match(/^The helm commands need .*\.\/tidemark-0\.7\.0\.tgz/gm)).toHaveLength(1);
  expect(report.checks.find(({ name }) => name === "zones")?.findings[0]?.fix).toContain("--kube-context");
});
