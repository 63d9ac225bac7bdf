import { type ChildProcess, spawn } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import path from "node:path";
import { Kafka, logLevel } from "kafkajs";
import { httpNetwork, serveHttp } from "#adapters/http-network.ts";
import { nodeClock } from "#adapters/node-clock.ts";
import { nodeRandom } from "#adapters/node-random.ts";
import { silent } from "#base/logging.ts";
import { until } from "#testing/until.ts";
import { ShardStore } from "../../../operator/adapters/kubernetes/shard-store.ts";
import { FakeApi, FakeShardObjects } from "../../../operator/adapters/kubernetes/testing/fake-shard-objects.ts";
import { freePorts } from "#adapters/free-port.ts";
import type { ControllerHost } from "../../../operator/hosting/controller-host.ts";
import { hostInOneThread, storesWith } from "../../../operator/hosting/testing/host.ts";
import { stateOf } from "../../../controller/machine/state.ts";
import type { ClusterControl } from "../../../operator/ports/cluster-control.ts";
import { root } from "../../harness/root.ts";
import { orderedState, type StoredShards } from "./shards.ts";

/*
 * Writes shards.json: the MetadataShard objects of a Cluster with two brokers, one of which is away, as the operator's
 * controller and store leave them, and the state that the same code reads out of them. Broker processes are real, the
 * objects stand in memory. To be run like write-cluster.ts.
 */

const CLUSTER = { namespace: "default", name: "log" };
const HOST = "127.0.0.1";
const TOKEN = "token-of-a-test";
const folder = mkdtempSync(path.join(tmpdir(), "tidemark-shards-"));
const children: ChildProcess[] = [];
const api = new FakeApi();

const storeOf = (): ShardStore => {
  const labels = { "tidemark.dev/cluster": CLUSTER.name };
  return new ShardStore(
    { objects: new FakeShardObjects(api), clock: nodeClock, logger: silent },
    { cluster: CLUSTER.name, labels },
  );
};

/** Composed as an operator process composes it. */
async function startController(): Promise<{ host: ControllerHost; control: ClusterControl; port: number }> {
  const [port = 0] = await freePorts(HOST, 1);
  const ports = { clock: nodeClock, random: nodeRandom, logger: silent, storesFor: () => storesWith(storeOf) };
  const host = hostInOneThread(
    { ...ports, networkOf: (_, { tokens }) => httpNetwork(tokens) },
    { address: { host: HOST, port } },
  );
  host.activate();
  const options = { clusterId: "stored-cluster", config: {}, tokens: [TOKEN], metadataOwner: null };
  const control = host.ensure(CLUSTER, options);
  const fallback = (): void => {};
  await serveHttp({ host: HOST, port, exchanges: host.exchangeServer, guard: () => null, fallback });
  return { host, control, port };
}

/** Sends brokers to the path of their Cluster, which a broker outside of a pod cannot be told. */
async function redirectTo(port: number): Promise<{ host: string; port: number }> {
  const server = createServer();
  const text = JSON.stringify({ host: HOST, port, path: `/clusters/${CLUSTER.namespace}/${CLUSTER.name}` });
  server.on("upgrade", (_, socket) => {
    socket.end(`HTTP/1.1 421 Misdirected\r\nconnection: close\r\ncontent-length: ${text.length}\r\n\r\n${text}`);
  });
  await new Promise<void>((resolve) => server.listen(0, HOST, resolve));
  return { host: HOST, port: (server.address() as AddressInfo).port };
}

async function startBrokers(controller: { host: string; port: number }): Promise<string> {
  const tokenFile = path.join(folder, "token");
  writeFileSync(tokenFile, TOKEN, { mode: 0o600 });
  const ports = await freePorts(HOST, 4);
  for (const id of [0, 1]) {
    const [kafka, http] = [ports[2 * id], ports[2 * id + 1]].map((port) => ({ host: HOST, port }));
    const dataFolder = path.join(folder, `broker-${id}`);
    mkdirSync(dataFolder);
    const file = path.join(folder, `broker-${id}.json`);
    writeFileSync(
      file,
      JSON.stringify({ brokerId: id, dataFolder, clusterId: "", controller, kafka, http, tokenFile }),
    );
    children.push(spawn(process.execPath, ["broker/main.ts", file], { cwd: root, stdio: "ignore" }));
  }
  return `${HOST}:${ports[0]}`;
}

async function use(control: ClusterControl, bootstrap: string): Promise<void> {
  const alive = async () => (await control.overview()).brokers.filter(({ isFenced }) => !isFenced).length;
  await until(async () => (await alive()) === 2);
  const owner = { ...CLUSTER, name: "owned", uid: "uid-of-a-topic", deletionPolicy: "Retain" } as const;
  const owned = { name: "owned", partitionCount: 12, replicationFactor: 2, assignments: null, config: {}, owner };
  await control.admin({ kind: "createTopics", topics: [owned], validateOnly: false });
  const admin = new Kafka({ brokers: [bootstrap], logLevel: logLevel.NOTHING, retry: { retries: 50 } }).admin();
  await admin.connect();
  const configEntries = [{ name: "cleanup.policy", value: "compact" }];
  const topics = [{ topic: "free", numPartitions: 3, configEntries }, { topic: "gone" }];
  await admin.createTopics({ topics: topics.map((topic) => ({ replicationFactor: 2, ...topic })) });
  const changes = [{ key: "log.retention.ms", operation: "set", value: "9000000" }] as const;
  await control.admin({
    kind: "alterConfigs",
    resources: [{ kind: "broker", name: "", changes }],
    validateOnly: false,
  });
  // One broker is away: the other leads, and a deleted topic waits for it.
  children[1]?.kill("SIGKILL");
  await until(async () => (await alive()) === 1);
  await admin.deleteTopics({ topics: ["gone"] });
  await admin.disconnect();
}

try {
  const { host, control, port } = await startController();
  await use(control, await startBrokers(await redirectTo(port)));
  await host.deactivate();
  const { state, version } = await storeOf().load();
  const shards = [...api.objects.values()];
  const kept: StoredShards = { shards, state: orderedState(stateOf(state, version, {})) };
  writeFileSync(path.join(import.meta.dirname, "shards.json"), `${JSON.stringify(kept)}\n`);
} finally {
  for (const child of children) child.kill("SIGKILL");
  rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
}
process.exit(0);
