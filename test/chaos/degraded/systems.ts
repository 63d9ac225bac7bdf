/* Starts Tidemark or Apache Kafka in the same layout: broker n in namespace n, and one controller in the last. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import path from "node:path";
import type { BrokerId, PartitionIndex } from "#base/ids.ts";
import type { ControllerStanding } from "#contract/controller-status.ts";
import { createTopics } from "#protocol/apis/19-create-topics.ts";
import { CLUSTER_ID, propertiesOf } from "#testing/kafka.ts";
import { runToSuccess } from "#testing/processes.ts";
import { ask } from "../../harness/protocol/ask.ts";
import { type Broker, fetchRecords } from "../../harness/protocol/requests.ts";
import type { Islands } from "../../harness/systems/islands.ts";
import { javaArguments } from "../../harness/systems/jars.ts";
import { until, untilUsable, withConnection } from "../../harness/systems/system.ts";
import { controllerStanding, requestController } from "../../../cli/local/controller-client.ts";
import { SMALL_JVM } from "../../harness/clients/installers.ts";
import { ChaosCluster } from "../cluster.ts";
import { Member } from "../member.ts";
import { mountDisk } from "./slow-disk.ts";

/** Broker n is on node n modulo 3. */
export const NODES = 3;
/** The id of the degraded node, and of its first broker. */
export const VICTIM = 1;
const KAFKA_PORT = 9092;
/** All timeouts keep their defaults. */
const CONFIG = {
  "default.replication.factor": "3",
  "min.insync.replicas": "2",
  "offsets.topic.num.partitions": "6",
  "transaction.state.log.num.partitions": "6",
};

export interface Layout {
  readonly directory: string;
  readonly islands: Islands;
  readonly brokerCount: number;
  /** Further settings of the brokers. */
  readonly config: Readonly<Record<string, string>>;
}

export interface Cluster {
  readonly brokers: readonly (Broker & { readonly member: Member })[];
  /** Null for Kafka, and while the controller does not respond. */
  standing(): Promise<ControllerStanding | null>;
}

/** An unexpected exit of a process ends the trial with an uncaught error. */
export async function startTidemark(layout: Layout): Promise<Cluster> {
  const config = { ...CONFIG, ...layout.config };
  const cluster = await ChaosCluster.create({ ...layout, config, store: null, envOf: mountDisk });
  mountDisk(cluster.controller.options.directory);
  for (const member of cluster.members) member.start();
  await cluster.untilHealthy();
  const brokers = cluster.brokers.map((member, id) => ({ id, member, ...cluster.addresses[id]! }));
  const racks = brokers.map(({ id }) => ({ broker: id as BrokerId, rack: null, node: `node-${id % NODES}` }));
  await requestController(cluster.controllerAt, { kind: "setRacks", racks });
  return { brokers, standing: () => controllerStanding(cluster.controllerAt) };
}

export async function startKafka(layout: Layout, jars: string): Promise<Cluster> {
  const { islands, brokerCount } = layout;
  // The optimizing compilers of four JVMs would saturate a small machine, and the load does not need them.
  const java = [...SMALL_JVM, ...javaArguments(jars, "1g")];
  const start = async (id: number): Promise<Cluster["brokers"][number]> => {
    const isController = id === brokerCount;
    const name = isController ? "controller" : `broker-${id}`;
    const directory = path.join(layout.directory, name);
    const address = { host: islands.address(id), port: KAFKA_PORT };
    const settings = {
      ...CONFIG,
      ...layout.config,
      "node.id": id,
      "process.roles": isController ? "controller" : "broker",
      "broker.rack": `node-${id % NODES}`,
      listeners: `${isController ? "CONTROLLER" : "PLAINTEXT"}://${address.host}:${KAFKA_PORT}`,
      "controller.listener.names": "CONTROLLER",
      "controller.quorum.voters": `${brokerCount}@${islands.address(brokerCount)}:${KAFKA_PORT}`,
      "log.dirs": directory,
    };
    const properties = `${directory}.properties`;
    writeFileSync(properties, propertiesOf(settings));
    const env = mountDisk(directory);
    const format = ["kafka.tools.StorageTool", "format", "-t", CLUSTER_ID, "-c", properties];
    await runToSuccess({ file: "java", args: java }, format);
    const [file, args] = islands.command(id, "java", [...java, "kafka.Kafka", properties]);
    const options = { name, command: { file, args, env }, directory, logFile: `${directory}.log`, http: address };
    const member = new Member({ ...options, note: () => {}, onFailure: (reason) => assert.fail(reason) });
    member.start();
    return { id, member, ...address };
  };
  const servers = await Promise.all(Array.from({ length: brokerCount + 1 }, (_, id) => start(id)));
  await untilUsable(servers[0]!, [], brokerCount);
  return { brokers: servers.slice(0, brokerCount), standing: async () => null };
}

export interface Topic {
  readonly name: string;
  /** One for each partition. Its followers are the next brokers, which are on the other nodes. */
  readonly leaders: readonly number[];
  readonly replicas?: number;
  readonly config?: Readonly<Record<string, string>> | undefined;
}

export async function createTopic({ brokers }: Cluster, topic: Topic): Promise<void> {
  const { name, leaders, replicas = NODES, config = {} } = topic;
  const assignments = leaders.map((leader, index) => ({
    partitionIndex: index as PartitionIndex,
    brokerIds: Array.from({ length: replicas }, (_, step) => ((leader + step) % brokers.length) as BrokerId),
  }));
  const configs = Object.entries(config).map(([key, value]) => ({ name: key, value }));
  const topics = [{ name, numPartitions: -1, replicationFactor: -1, assignments, configs }];
  const response = await withConnection(brokers[0]!, (to) => ask(to, createTopics, 4, { topics, timeoutMs: 60_000 }));
  assert.equal(response.topics[0]?.errorCode, 0, `topic ${name} was not created: ${response.topics[0]?.errorMessage}`);
  // On Kafka, librdkafka can lose its first records if it writes before the leader knows the partition.
  for (const [partition, leader] of leaders.entries()) {
    const from = { topic: name, partition, offset: 0, maxBytes: 1 };
    await withConnection(brokers[leader]!, (connection) =>
      until(`the leader of ${name}-${partition}`, async () => (await fetchRecords(connection, from)).errorCode === 0),
    );
  }
}
