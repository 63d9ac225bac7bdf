import { mkdirSync, rmSync } from "node:fs";
import path from "node:path";
import { KAFKA_HOST, KafkaServer, type KafkaSettings, tieringSettings } from "#testing/kafka.ts";
import type { Access } from "../protocol/access.ts";
import { javaArguments, run } from "./jars.ts";
import { type KafkaTls, kafkaTls, withScram } from "./kafka-tls.ts";
import { nowMs } from "../measurement/machine.ts";
import {
  brokerCountOf,
  end,
  remember,
  type Running,
  type RunningBroker,
  type StartOptions,
  type System,
  untilUsable,
} from "./system.ts";

/** What the benchmarks add to Kafka's defaults. */
function settingsOf(options: StartOptions, tls: KafkaTls | undefined): KafkaSettings {
  const count = brokerCountOf(options);
  return {
    "inter.broker.listener.name": listenerOf(tls),
    "default.replication.factor": count,
    "min.insync.replicas": Math.min(2, count),
    ...tls?.settings,
    ...(options.store === undefined ? {} : { ...tieringSettings(options.store), "log.initial.task.delay.ms": 1000 }),
    ...options.config,
  };
}

/** Both the name of the inter-broker listener and its security protocol. */
const listenerOf = (tls: KafkaTls | undefined): string => (tls === undefined ? "PLAINTEXT" : "SSL");

async function tlsOf(folder: string, { hasTls, hasScram }: StartOptions): Promise<KafkaTls | undefined> {
  if (hasTls !== true) return undefined;
  const tls = await kafkaTls(folder);
  return hasScram === true ? withScram(tls) : tls;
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
    rmSync(folder, { recursive: true, force: true });
    mkdirSync(folder, { recursive: true });
    const tls = await tlsOf(folder, startOptions);
    const protocol = tls?.listener ?? "PLAINTEXT";
    const listener = startOptions.hasClientListener === true ? "CLIENTS" : protocol;
    const tool = { file: "java", args: javaArguments(jars, "256m") };
    for (let id = 1; id <= brokerCountOf(startOptions); id++) {
      startOptions.prepareDataDirectory?.(path.join(folder, `${id}`, "data"));
    }
    const servers = await KafkaServer.format(tool, {
      directory: folder,
      servers: brokerCountOf(startOptions),
      listeners: { [listenerOf(tls)]: listenerOf(tls), [listener]: protocol },
      formatArguments: tls?.formatArguments ?? [],
      settings: settingsOf(startOptions, tls),
    });
    const args = [...brokerArguments(jars), ...(startOptions.javaOptions ?? [])];
    const start = (server: KafkaServer): number => server.start({ file: "java", args }).pid!;
    const startAtMs = nowMs();
    const brokers = servers.map((server) => ({
      id: server.id,
      host: KAFKA_HOST,
      port: server.ports[listener]!,
      pid: start(server),
      access: tls?.access,
    }));
    const pids = brokers.map((broker) => broker.pid);
    for (const pid of pids) remember(pid);
    try {
      await untilUsable(brokers[0] as RunningBroker, pids, servers.length);
    } catch (error) {
      await end(pids, 0);
      throw new Error(`Kafka did not start: ${servers[0]!.log()}`, { cause: error });
    }
    return {
      brokers,
      pids,
      startMs: nowMs() - startAtMs,
      controllerPid: () => activeController(jars, brokers, tls?.access),
      revive: async () => (pids[0] = start(servers[0]!)),
      stop: async (options = {}) => {
        await end(pids, 10_000);
        if (options.keepsData !== true) rmSync(folder, { recursive: true, force: true });
      },
    };
  },
});
