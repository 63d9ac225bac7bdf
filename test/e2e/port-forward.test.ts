import { once } from "node:events";
import { existsSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import path from "node:path";
import { connect as connectTls, rootCertificates } from "node:tls";
import { afterAll, beforeAll, beforeEach, expect, test } from "@jest/globals";
import { metadata } from "#protocol/apis/03-metadata.ts";
import { saslHandshake } from "#protocol/apis/17-sasl-handshake.ts";
import { decodeResponse, encodeRequest, joined, SIZE_BYTES } from "#protocol/frame.ts";
import { type CommandResult, Run } from "#testing/tidemark.ts";
import { until } from "#testing/until.ts";
import { caCertificatesOf } from "../../cli/local/tls-files.ts";
import { KafkaClient } from "../../client/kafka-client.ts";
import { addressOf, directDial } from "../../client/network/dial.ts";
import { authenticate } from "../../client/network/sasl.ts";
import { FakeApiServer } from "../../operator/adapters/kubernetes/testing/fake-api-server.ts";
import { linesOf, LiveSite } from "../harness/live-site.ts";

const CLUSTER_PATH = "/apis/tidemark.dev/v1alpha1/namespaces/n/clusters/shop";
const CA_PATH = "/api/v1/namespaces/n/configmaps/shop-ca";
const ADMIN_SECRET_PATH = "/api/v1/namespaces/n/secrets/shop-admin";
const MANIFESTS = `apiVersion: tidemark.dev/v1alpha1
kind: Cluster
metadata: {name: shop}
spec: {replicas: 2, security: Secure}
---
apiVersion: tidemark.dev/v1alpha1
kind: Topic
metadata: {name: orders}
spec: {clusterRef: {name: shop}, partitions: 2, replicationFactor: 1}
---
apiVersion: tidemark.dev/v1alpha1
kind: User
metadata: {name: app}
spec: {clusterRef: {name: shop}, username: team.app, access: [{topics: [orders], roles: [Consumer]}]}
`;
const PASSWORD = "the-password";
const LISTENERS = [
  { name: "mtls", port: 9093, authentication: { certificates: {} } },
  { name: "sasl", port: 9092 },
];

const site = new LiveSite();
const api = new FakeApiServer();
const inSite = (file: string): string => path.join(site.folder, file);
let proxy: Run;
let bootstrap: string;

function portForward(...args: string[]): Run {
  const port = args.includes("--port") ? [] : ["--port", "0"];
  return site.run(["port-forward", "--cluster", "n/shop", "--kubeconfig", inSite("kubeconfig"), ...port, ...args]);
}

const throughProxy = (args: readonly string[], input?: string): Promise<CommandResult> =>
  site.run([...args, "--command-config", inSite("laptop.properties")], input).told();
const publishCa = (ca: unknown): unknown => api.answers.set(CA_PATH, { status: 200, body: { data: { "ca.crt": ca } } });

const publishPassword = (secretPath: string, password: string): unknown =>
  api.answers.set(secretPath, { status: 200, body: { data: { password: btoa(password) } } });

function publishUser(name: string, spec: object = {}): void {
  const clusterRef = { namespace: "n", name: "shop" };
  const body = { metadata: { namespace: "team", name }, spec: { clusterRef, ...spec } };
  api.answers.set(`/apis/tidemark.dev/v1alpha1/namespaces/team/users/${name}`, { status: 200, body });
}

async function withClientFiles(...args: string[]): Promise<{ run: Run; java: string; kcat: string }> {
  const run = portForward(...args);
  await run.says("forwarding to");
  const [java = "", kcat = ""] = [/--command-config (\S+)/, /kcat -F (\S+)/].map((file) => file.exec(run.err)?.[1]);
  return { run, java, kcat };
}

function resetApiServer(): void {
  api.answers.delete(ADMIN_SECRET_PATH);
  // The command must learn of the second broker from responses, as after a scale-up.
  const spec = { replicas: 1, security: "Secure", listeners: LISTENERS };
  api.answers.set(CLUSTER_PATH, { status: 200, body: { kind: "Cluster", metadata: { name: "shop" }, spec } });
  publishCa(caCertificatesOf(site.folder));
  for (const { id, kafka } of site.clusterFile().brokers) api.pods.set(`shop-broker-${id}`, addressOf(kafka).port);
  api.refusal = null;
}

async function brokerPorts({ at = bootstrap, password = PASSWORD } = {}): Promise<number[]> {
  const security = { sasl: { mechanism: "SCRAM-SHA-256", username: "admin", password } } as const;
  const timeouts = { connectTimeoutMs: 30_000, requestTimeoutMs: 30_000 };
  const client = new KafkaClient({ brokers: [at], dial: directDial, security }, { clientId: "app", ...timeouts });
  const { brokers } = await client.metadata([]).finally(() => client.close());
  return brokers.toSorted((a, b) => a.nodeId - b.nodeId).map(({ port }) => port);
}

async function failureOf(...args: string[]): Promise<string> {
  const { code, out, err } = await portForward(...args).told();
  expect({ code, out }).toEqual({ code: 1, out: "" });
  expect(err).toMatch(/^tidemark: [^\n]+\n$/);
  return err;
}

beforeAll(async () => {
  writeFileSync(inSite("cluster.yaml"), MANIFESTS);
  writeFileSync(inSite("admin-password"), PASSWORD);
  await site.started("-f", inSite("cluster.yaml"));
  const kubeconfig = {
    "current-context": "c",
    clusters: [{ name: "c", cluster: { server: await api.listen(), "insecure-skip-tls-verify": true } }],
    users: [{ name: "u", user: { token: "t" } }],
    contexts: [{ name: "c", context: { cluster: "c", user: "u" } }],
  };
  writeFileSync(inSite("kubeconfig"), JSON.stringify(kubeconfig));
  resetApiServer();
  proxy = portForward("--no-user");
  await proxy.says("security.protocol=SASL_PLAINTEXT");
  bootstrap = /^bootstrap.servers=(.*)/.exec(proxy.out)![1]!;
  const [jaas] = /^sasl.jaas.config.*/m.exec(readFileSync(inSite("client.properties"), "utf8"))!;
  writeFileSync(inSite("laptop.properties"), proxy.out + jaas);
});
beforeEach(resetApiServer);
afterAll(async () => {
  await site.dispose();
  await api.close();
});

test("a plaintext client with the printed settings reaches every broker, and --no-user reads no Secret", async () => {
  const lines = linesOf(500);
  const produced = await throughProxy(["produce", "orders", "--key-separator", ":", "--acks", "0"], lines.join("\n"));
  expect(produced).toMatchObject({ code: 0 });
  const { out } = await throughProxy(["consume", "orders", "--group", "g", "--max", "500", "--format", "%k:%v\\n"]);
  expect(new Set(out.trimEnd().split("\n"))).toEqual(new Set(lines));
  expect([...api.forwarded.keys()]).toEqual(["shop-broker-0", "shop-broker-1"]);
  expect(new Set(api.requested)).toEqual(new Set([CLUSTER_PATH, CA_PATH]));
});

test.each(["SIGINT", "SIGHUP"] as const)("the admin's settings are in private files until %s", async (signal) => {
  publishPassword(ADMIN_SECRET_PATH, PASSWORD);
  const { run, java, kcat } = await withClientFiles();
  expect(await site.run(["topics", "list", "--command-config", java]).told()).toMatchObject({ code: 0 });
  expect(readFileSync(kcat, "utf8")).toBe(`${run.out}sasl.username=admin\nsasl.password=${PASSWORD}\n`);
  expect([path.dirname(java), java, kcat].map((file) => statSync(file).mode & 0o077)).toEqual([0, 0, 0]);
  expect(run.output).not.toContain(PASSWORD);
  run.process.kill(signal);
  await run.exit();
  expect(existsSync(path.dirname(java))).toBe(false);
});

test("--user gives clients the permissions of that User", async () => {
  publishUser("app", { secretName: "own" });
  publishPassword("/api/v1/namespaces/team/secrets/own", readFileSync(inSite("secrets/app-kafka/password"), "utf8"));
  const { run, java } = await withClientFiles("--user", "team/app");
  const asUser = (...args: string[]) => site.run([...args, "--command-config", java]).told();
  expect((await asUser("topics", "list")).out).toContain("orders");
  expect((await asUser("topics", "create", "other")).err).toMatch(/authoriz/i);
  expect(await site.stop(run)).toBe(0);
});

test("a password with a line break adds no setting to a file for kcat", async () => {
  publishPassword(ADMIN_SECRET_PATH, "a\nplugin.library.paths=b");
  const { run, java, kcat } = await withClientFiles();
  expect([existsSync(java), kcat]).toEqual([true, ""]);
  expect(await site.stop(run)).toBe(0);
});

test("without the admin's Secret the command still forwards, but a User that is named must be usable", async () => {
  const { run, java } = await withClientFiles();
  expect([java, run.err]).toEqual(["", expect.stringMatching(/Secret n\/shop-admin cannot be used: .* --user\n/)]);
  expect(await site.stop(run)).toBe(0);
  publishUser("foreign", { clusterRef: { name: "shop" } });
  publishUser("signed", { authentication: { type: "Certificate" } });
  publishUser("new");
  expect(await failureOf("--user", "ap")).toContain("there is no User n/ap");
  expect(await failureOf("--user", "team/foreign")).toContain("belongs to Cluster team/shop");
  expect(await failureOf("--user", "team/signed")).toContain("has no password");
  expect(await failureOf("--user", "team/new")).toContain("Secret team/new-kafka cannot be used");
});

test("the command forwards although it cannot write the admin's files", async () => {
  publishPassword(ADMIN_SECRET_PATH, PASSWORD);
  const args = ["port-forward", "--cluster", "n/shop", "--kubeconfig", inSite("kubeconfig"), "--port", "0"];
  const run = new Run(args, { env: { TMPDIR: inSite("kubeconfig") } });
  await run.says("forwarding to");
  expect([run.err, await site.stop(run)]).toEqual([expect.stringContaining("set TMPDIR"), 0]);
});

test("a client gets the broker's authentication error before the connection closes", async () => {
  await expect(brokerPorts({ password: "wrong" })).rejects.toThrow("authentication failed for user admin");
});

test("a client that sends raw SCRAM tokens after SaslHandshake v0 gets local addresses", async () => {
  const socket = connect(addressOf(bootstrap));
  const header = { version: 0, correlationId: 1, clientId: null };
  const exchange = async (chunks: Uint8Array[]): Promise<Buffer> => {
    socket.write(joined(chunks));
    const [response] = (await once(socket, "data")) as [Buffer];
    return response.subarray(SIZE_BYTES);
  };
  const login = { mechanism: "SCRAM-SHA-256", username: "admin", password: PASSWORD } as const;
  await authenticate(login, async (_api, body) => {
    const { authBytes: token } = body as { authBytes?: Buffer };
    const sent =
      token === undefined ? encodeRequest(saslHandshake, header, login) : [Buffer.of(0, 0, 0, token.length), token];
    return { errorCode: 0, authBytes: await exchange(sent) } as never;
  });
  const request = { topics: [], includeClusterAuthorizedOperations: false, includeTopicAuthorizedOperations: false };
  const response = await exchange(encodeRequest(metadata, header, request));
  socket.destroy();
  const ports = decodeResponse(metadata, 0, response).body.brokers.map(({ port }) => port);
  expect(new Set(ports)).toEqual(new Set(await brokerPorts()));
});

test("a client that uses TLS is disconnected, and the command names the setting", async () => {
  await once(connectTls(addressOf(bootstrap)), "error");
  await proxy.says("the client uses TLS");
  expect(proxy.err).toContain("set its security.protocol to PLAINTEXT or SASL_PLAINTEXT");
});

test("the brokers' certificates are verified, with the published CA or with a truststore", async () => {
  publishCa(rootCertificates[0]);
  expect(await failureOf()).toContain("the broker's certificate is not signed by a trusted CA");
  const trusting = portForward("--command-config", inSite("client.properties"));
  await trusting.says("forwarding to listener sasl of Cluster n/shop in context c");
  expect(trusting.err).toContain("only the truststore is used");
  expect(await site.stop(trusting)).toBe(0);
});

test("the command fails at startup if it cannot serve clients", async () => {
  expect(await failureOf("--listener", "mtls")).toContain("listener mtls of Cluster n/shop requires client cert");
  expect(await failureOf("--listener", "sals")).toContain("has no listener sals; set --listener to one of: sasl\n");
  expect(await failureOf("--port", String(addressOf(bootstrap).port))).toContain("the port is in use");
  api.refusal = 403;
  expect(await failureOf()).toContain("may not get and create pods/portforward");
});

test("the bootstrap port skips a frozen broker, and a restarted broker keeps its port", async () => {
  const ports = await brokerPorts();
  site.signal(0, "SIGSTOP");
  // One of two consecutive connections tries broker 0 first.
  for (const _ of ports) expect(await brokerPorts()).toContain(ports[1]);
  site.killBroker(0);
  const isBack = async (): Promise<boolean> =>
    (await brokerPorts({ at: `127.0.0.1:${ports[0]}` })).join() === ports.join();
  await until("broker 0 responds on its port", isBack, { retriesErrors: true });
  expect(proxy.err).not.toContain("bug");
});
