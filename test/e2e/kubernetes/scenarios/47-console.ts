import assert from "node:assert/strict";
import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { request } from "node:https";
import path from "node:path";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { NetworkingV1Api } from "@kubernetes/client-node";
import { SESSION_HEADER } from "../../../../console/api/api.ts";
import { customResource } from "../../../harness/custom-resource.ts";
import { run as runToEnd, until } from "../../../harness/kubernetes/shell.ts";
import type { Context } from "../context.ts";
import type { Kube } from "../kube.ts";
import { isIngressAllowed } from "../network-policy.ts";

export const name = "a secured Cluster serves schemas; a console is added, applies each user's ACLs, and is removed";

const NAMESPACE = "with-console";
const CLUSTER = { namespace: NAMESPACE, name: "shop" };
const CONSOLE = { namespace: NAMESPACE, name: "shop-console" };
const HOST = "tools.example.org";
const KINDS = "deployment,service,networkpolicy,secret,serviceaccount,pod";
const SELECTOR = "app.kubernetes.io/component=console";

const resource = (kind: string, name: string, spec: object): object =>
  customResource(kind, { namespace: NAMESPACE, name }, spec);

const kubectl = (kube: Kube, ...args: string[]): Promise<string> => kube.kubectl(["--namespace", NAMESPACE, ...args]);

function tidemark({ kubeconfigFile }: Kube, ...args: string[]): Promise<string> {
  const command = path.join(import.meta.dirname, "../../../../cli/main.ts");
  const cluster = ["--cluster", `${NAMESPACE}/${CLUSTER.name}`, "--kubeconfig", kubeconfigFile];
  return runToEnd(process.execPath, [command, ...args, ...cluster]);
}

const usersOf = (kube: Kube): Promise<string> => tidemark(kube, "users", "list");

/** The command finds the registry's port, its CA and the admin user's password by itself. */
async function checkSchemaRegistry(kube: Kube): Promise<void> {
  const file = path.join(import.meta.dirname, "../../../../examples/order.avsc");
  assert.match(await tidemark(kube, "schemas", "register", "orders-value", file), /orders-value version 1, id 1/);
  assert.match(await tidemark(kube, "schemas", "list"), /^orders-value\s+1\s+1\s+AVRO$/m);
}

async function secretText(kube: Kube, secret: string, key: string): Promise<string> {
  const { data } = await kube.core.readNamespacedSecret({ namespace: NAMESPACE, name: secret });
  return Buffer.from(data?.[key] ?? "", "base64").toString();
}

/** A browser that reaches the console's Service under the name HOST, and verifies its certificate. */
class Browser {
  readonly #target: { readonly host: string; readonly ca: string };
  #session: Record<string, string> = {};

  constructor(target: { readonly host: string; readonly ca: string }) {
    this.#target = target;
  }

  async post(route: string, input: object, host = HOST): Promise<IncomingMessage> {
    const headers = { host, origin: `https://${host}`, "content-type": "application/json", ...this.#session };
    const options = { port: 8443, servername: HOST, method: "POST", path: `/kafka/api/${route}`, headers };
    const sent = request({ ...this.#target, ...options, agent: false, signal: AbortSignal.timeout(60_000) });
    const [response] = (await once(sent.end(JSON.stringify(input)), "response")) as [IncomingMessage];
    return response;
  }

  /** Returns the status and the body. */
  async call(route: string, input: object, host = HOST): Promise<string> {
    const response = await this.post(route, input, host);
    return `${response.statusCode} ${await text(response)}`;
  }

  async logIn(username: string, password: string): Promise<void> {
    const response = await this.post("session.login", { kind: "password", username, password });
    const body = await text(response);
    assert.equal(response.statusCode, 200, `${username} cannot log in: ${body}`);
    const [cookie = ""] = response.headers["set-cookie"]?.[0]?.split(";") ?? [];
    this.#session = { cookie, [SESSION_HEADER]: (JSON.parse(body) as { secret: string }).secret };
  }

  /** The lines of the live stream, up to the first that names `topic`. */
  async watchUntil(topic: string): Promise<string> {
    const response = await this.post("live.follow", {});
    let seen = "";
    for await (const line of createInterface(response)) {
      seen += line;
      if (line.includes(`"${topic}"`)) break;
    }
    response.destroy();
    return seen;
  }
}

async function createCluster(kube: Kube): Promise<void> {
  await kube.makeNamespace(NAMESPACE);
  const clusterRef = { name: CLUSTER.name };
  const http = { schemaRegistry: {}, records: false };
  await kube.apply(
    resource("Cluster", CLUSTER.name, { replicas: 1, storage: { ephemeral: true }, security: "Secure", http }),
    resource("Topic", "orders", { clusterRef }),
    resource("Topic", "salaries", { clusterRef }),
    resource("User", "alice", { clusterRef, access: [{ topics: ["orders"], allow: ["Read"] }] }),
  );
  await kube.condition("Cluster", CLUSTER, { type: "Reconciled" });
  for (const topic of ["orders", "salaries"]) {
    await kube.condition("Topic", { namespace: NAMESPACE, name: topic }, { type: "Ready" });
  }
  await kube.condition("User", { namespace: NAMESPACE, name: "alice" }, { type: "Ready" });
}

async function checkSessions(kube: Kube): Promise<void> {
  const host = (await kube.core.readNamespacedService(CONSOLE)).spec?.clusterIP ?? "";
  const browser = new Browser({ host, ca: await secretText(kube, CONSOLE.name, "ca.crt") });
  const responds = async (): Promise<boolean> => (await browser.call("session.describe", {})).startsWith("200");
  await until("the Service has an endpoint", responds, { limitMs: 30_000 });
  const deletion = ["topics.delete", { name: "orders" }] as const;
  assert.match(await browser.call(...deletion), /^401/);
  assert.match(await browser.call("session.describe", {}, "other.example.org"), /^403/);
  assert.match(await browser.call("session.login", { kind: "anonymous" }), /^400/);
  assert.match(await browser.call("session.login", { kind: "password", username: "alice", password: "x" }), /^403/);
  await browser.logIn("alice", await secretText(kube, "alice-kafka", "password"));
  const seen = await browser.watchUntil("orders");
  assert(seen.includes('"orders"') && !seen.includes("salaries"), `alice must see only orders: ${seen}`);
  assert.match(await browser.call(...deletion), /^403 .*User:alice is not authorized/);
  // The sampler's password works, and allows no change.
  await browser.logIn("system:console", await secretText(kube, CONSOLE.name, "password"));
  assert.match(await browser.watchUntil("salaries"), /"salaries"/);
  assert.match(await browser.call(...deletion), /^403 .*User:system:console is not authorized/);
}

async function checkPod(kube: Kube): Promise<void> {
  const [pod, ...others] = await kube.pods(NAMESPACE, SELECTOR);
  assert(pod?.metadata?.name !== undefined && others.length === 0, "the console must have one pod");
  const log = await kubectl(kube, "logs", pod.metadata.name);
  const isSampling = log.lastIndexOf("history sampling failed") <= log.lastIndexOf("history sampling resumed");
  assert(isSampling && !log.includes('"level":"error"'), `the console has logged a failure: ${log}`);
  const script = `console.log(fs.globSync(["/etc/tidemark*/*", "/run/secrets/*", "/var/run/secrets/*"]).sort().join())`;
  const files = await kubectl(kube, "exec", pod.metadata.name, "--", "node", "-e", script);
  const own = ["ca.crt", "password", "tls.crt", "tls.key"].map((file) => `/etc/tidemark-console/${file}`);
  assert.equal(files.trim(), ["/etc/tidemark-ca/ca.crt", ...own].join(), `the console's pod has the files ${files}`);
  const { items: policies } = await kube.config.makeApiClient(NetworkingV1Api).listNamespacedNetworkPolicy(CLUSTER);
  const inNamespace = (labels: Record<string, string> = {}) => ({ namespace: NAMESPACE, labels, namespaceLabels: {} });
  const ofConsole = inNamespace(pod.metadata.labels);
  const broker = inNamespace((await kube.brokerPod(CLUSTER, 0)).metadata?.labels);
  const flows = [
    { source: ofConsole, target: broker, port: 9092 },
    { source: ofConsole, target: broker, port: 8081 },
    { source: inNamespace({ app: "ingress" }), target: ofConsole, port: 8443 },
    { source: inNamespace({ app: "other" }), target: ofConsole, port: 8443 },
  ];
  const allowed = flows.map((flow) => isIngressAllowed(policies, flow)).join();
  assert.equal(allowed, "true,false,true,false", `the NetworkPolicies allow ${allowed}`);
}

export async function run(context: Context): Promise<string> {
  const { kube } = context;
  const brokerUid = async (): Promise<string | undefined> => (await kube.brokerPod(CLUSTER, 0)).metadata?.uid;
  const setConsole = (spec: object | null) =>
    context.patch(`tmc/${CLUSTER.name}`, NAMESPACE, { spec: { console: spec } });
  await createCluster(kube);
  await context.admitScenarios(NAMESPACE);
  const before = await brokerUid();
  const startedMs = performance.now();
  const networkPolicyPeers = [{ podSelector: { matchLabels: { app: "ingress" } } }];
  await setConsole({ hosts: [HOST], basePath: "/kafka", networkPolicyPeers });
  const { status } = await kube.condition("Cluster", CLUSTER, { type: "ConsoleReady" });
  const readySeconds = (performance.now() - startedMs) / 1000;
  assert.deepEqual(status?.["console"], { url: `https://${CONSOLE.name}.${NAMESPACE}.svc:8443/kafka/` });
  await kube.condition("Cluster", CLUSTER, { type: "Secured" });
  await checkSessions(kube);
  await checkPod(kube);
  await checkSchemaRegistry(kube);
  assert.match(await usersOf(kube), /system:console/);
  await setConsole(null);
  const isGone = async (): Promise<boolean> => {
    const left = await kubectl(kube, "get", KINDS, `--selector=${SELECTOR}`, "--output=name");
    if (left.trim() !== "") throw new Error(`left: ${left.replaceAll("\n", " ")}`);
    return true;
  };
  await until("the console's objects are gone", isGone, { limitMs: 60_000, stepMs: 500 });
  const after = await kube.condition("Cluster", CLUSTER, { type: "Reconciled" });
  assert.doesNotMatch(JSON.stringify(after.status), /"console"|ConsoleReady/);
  assert.doesNotMatch(await usersOf(kube), /system:console/);
  assert.equal(await brokerUid(), before, "the broker was restarted");
  await kube.core.deleteNamespace({ name: NAMESPACE });
  return `ready in ${readySeconds.toFixed(0)} s, no broker restarted, nothing left`;
}
