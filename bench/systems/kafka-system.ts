import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";
import { freePorts } from "#adapters/free-port.ts";
import type { Access } from "../protocol/access.ts";
import { javaArguments, run } from "./jars.ts";
import { type KafkaTls, kafkaTls, propertiesOf } from "./kafka-tls.ts";
import { nowMs } from "../measurement/machine.ts";
import {
  brokerCountOf,
  end,
  type Running,
  type RunningBroker,
  start,
  type StartOptions,
  type System,
  untilUsable,
} from "./system.ts";

interface Node {
  readonly id: number;
  readonly clientPort: number;
  readonly controllerPort: number;
}

/** Settings of one node: what three nodes on one machine need, everything else as Kafka ships it. */
function settingsOf(
  node: Node,
  nodes: readonly Node[],
  { folder, config, tls }: { folder: string; config: StartOptions["config"]; tls: KafkaTls | undefined },
): Record<string, unknown> {
  const protocol = tls === undefined ? "PLAINTEXT" : "SSL";
  const voters = nodes.map((other) => `${other.id}@127.0.0.1:${other.controllerPort}`).join(",");
  return {
    "process.roles": "broker,controller",
    "node.id": node.id,
    "controller.quorum.voters": voters,
    "controller.listener.names": "CONTROLLER",
    listeners: `${protocol}://127.0.0.1:${node.clientPort},CONTROLLER://127.0.0.1:${node.controllerPort}`,
    "advertised.listeners": `${protocol}://127.0.0.1:${node.clientPort}`,
    "inter.broker.listener.name": protocol,
    "listener.security.protocol.map": `CONTROLLER:${protocol},${protocol}:${protocol}`,
    "log.dirs": path.join(folder, "data"),
    "default.replication.factor": nodes.length,
    "min.insync.replicas": Math.min(2, nodes.length),
    "offsets.topic.replication.factor": nodes.length,
    "transaction.state.log.replication.factor": nodes.length,
    "transaction.state.log.min.isr": Math.min(2, nodes.length),
    ...tls?.settings,
    ...config,
  };
}

/** Tiered storage in a directory that all nodes share. */
const tieringSettings = (directory: string): Record<string, string> => ({
  "remote.log.storage.system.enable": "true",
  "remote.log.storage.manager.class.name": "org.apache.kafka.server.log.remote.storage.LocalTieredStorage",
  "remote.log.metadata.manager.listener.name": "PLAINTEXT",
  "rsm.config.dir": directory,
  "rlmm.config.remote.log.metadata.topic.num.partitions": "1",
  "log.initial.task.delay.ms": "1000",
});

async function format(jars: string, file: string): Promise<void> {
  const clusterId = "VGlkZW1hcmtCZW5jaE5vMQ";
  const tool = [...javaArguments(jars, "256m"), "kafka.tools.StorageTool", "format", "-t", clusterId, "-c", file];
  const result = await run("java", tool);
  if (result.status !== 0) throw new Error(`Kafka's storage cannot be formatted: ${result.output}`);
}

/** What kafka-server-start.sh gives a broker: 1 GiB of heap and these settings of the collector. */
const brokerArguments = (jars: string): string[] => [
  ...javaArguments(jars, "1g"),
  "-Xms1g",
  "-server",
  "-XX:+UseG1GC",
  "-XX:MaxGCPauseMillis=20",
  "-XX:InitiatingHeapOccupancyPercent=35",
  "-XX:+ExplicitGCInvokesConcurrent",
];

function startNode(jars: string, home: string): number {
  const args = [...brokerArguments(jars), "kafka.Kafka", path.join(home, "server.properties")];
  return start("java", args, { folder: home, logFile: path.join(home, "log") });
}

async function activeController(
  jars: string,
  brokers: readonly RunningBroker[],
  access: Access | undefined,
): Promise<number> {
  const address = brokers.map((broker) => `${broker.host}:${broker.port}`).join(",");
  const tool = "org.apache.kafka.tools.MetadataQuorumCommand";
  const config = access === undefined ? [] : ["--command-config", access.propertiesFile];
  const asked = ["--bootstrap-server", address, ...config, "describe", "--status"];
  const args = [...javaArguments(jars, "128m"), tool, ...asked];
  const result = await run("java", args);
  const match = /LeaderId:\s+(\d+)/.exec(result.output);
  const broker = brokers.find((candidate) => candidate.id === Number(match?.[1]));
  if (broker === undefined) throw new Error(`Kafka's active controller is not known: ${result.output}`);
  return broker.pid;
}

/** Apache Kafka in KRaft mode: each node is broker and controller, with its own defaults. */
export const kafkaSystem = (jars: string): System => ({
  name: "Apache Kafka",
  async start(folder, startOptions = {}): Promise<Running> {
    const { hasTls, store } = startOptions;
    const config = { ...(store === undefined ? {} : tieringSettings(store)), ...startOptions.config };
    rmSync(folder, { recursive: true, force: true });
    mkdirSync(folder, { recursive: true });
    const tls = hasTls === true ? kafkaTls(folder) : undefined;
    const ports = await freePorts("127.0.0.1", 6);
    const nodes = [1, 2, 3].slice(0, brokerCountOf(startOptions)).map((id) => ({
      id,
      clientPort: ports[id - 1] as number,
      controllerPort: ports[id + 2] as number,
    }));
    for (const node of nodes) {
      mkdirSync(path.join(folder, `${node.id}`));
      const file = path.join(folder, `${node.id}`, "server.properties");
      writeFileSync(file, propertiesOf(settingsOf(node, nodes, { folder: path.dirname(file), config, tls })));
      await format(jars, file);
    }
    const startAtMs = nowMs();
    const brokers = nodes.map((node) => {
      const pid = startNode(jars, path.join(folder, `${node.id}`));
      return { id: node.id, host: "127.0.0.1", port: node.clientPort, pid, access: tls?.access };
    });
    const pids = brokers.map((broker) => broker.pid);
    try {
      await untilUsable(brokers[0] as RunningBroker, pids, nodes.length);
    } catch (error) {
      await end(pids, 0);
      throw new Error(`Kafka did not start: ${readFileSync(path.join(folder, "1", "log"), "utf8")}`, { cause: error });
    }
    return {
      brokers,
      pids,
      startMs: nowMs() - startAtMs,
      controllerPid: () => activeController(jars, brokers, tls?.access),
      revive: async () => (pids[0] = startNode(jars, path.join(folder, "1"))),
      stop: async (options = {}) => {
        await end(pids, 10_000);
        if (options.keepsData !== true) rmSync(folder, { recursive: true, force: true });
      },
    };
  },
});
