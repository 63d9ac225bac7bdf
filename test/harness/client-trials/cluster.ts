/* Starts the cluster of a trial, and places leaders and coordinators in the same way on every system. */
import assert from "node:assert/strict";
import type { BrokerId, PartitionIndex } from "#base/ids.ts";
import { findCoordinator } from "#protocol/apis/10-find-coordinator.ts";
import { createTopics } from "#protocol/apis/19-create-topics.ts";
import { ask } from "../protocol/ask.ts";
import type { Broker } from "../protocol/requests.ts";
import { kafkaSystem } from "../systems/kafka-system.ts";
import { type RunningBroker, until, withConnection } from "../systems/system.ts";
import { tidemarkOf } from "../systems/tidemark-system.ts";
import type { TrialPlan } from "./plan.ts";

/** Every port is free in a new network namespace. */
const FIRST_CLIENT_PORT = 9092;
const KEY_TYPES = { group: 0, transaction: 1 } as const;

/** The ports are those of the listener for clients. */
export interface Cluster {
  /** The broker that fails. It is never Kafka's active controller, because Tidemark's controller does not fail. */
  readonly victim: RunningBroker;
  readonly survivors: readonly [RunningBroker, RunningBroker];
}

export const brokersOf = ({ victim, survivors }: Cluster): RunningBroker[] => [victim, ...survivors];

export async function startCluster({ system, installation, dataDirectory }: TrialPlan): Promise<Cluster> {
  const isKafka = system === "kafka";
  const running = await (isKafka ? kafkaSystem : tidemarkOf)(installation).start(dataDirectory, {
    config: { "offsets.topic.num.partitions": "6", "transaction.state.log.num.partitions": "6" },
    hasClientListener: true,
    flags: ["--listeners", `CLIENTS://127.0.0.1:${FIRST_CLIENT_PORT}`],
    restartsBrokers: false,
    // The heap of a default pod, which determines the memory for responses.
    heapMebibytes: 256,
  });
  const brokers = running.brokers.map((one) => (isKafka ? one : { ...one, port: FIRST_CLIENT_PORT + one.id }));
  const controllerPid = await running.controllerPid();
  const victim = brokers.findLast(({ pid }) => pid !== controllerPid);
  const [first, second] = brokers.filter((broker) => broker !== victim);
  assert.ok(victim && first && second);
  return { victim, survivors: [first, second] };
}

/** Creates a topic with one partition for each entry of `leaders`, and replicas on all brokers. */
export async function createTopic(cluster: Cluster, name: string, leaders: readonly RunningBroker[]): Promise<void> {
  const assignments = leaders.map((leader, index) => ({
    partitionIndex: index as PartitionIndex,
    brokerIds: [...new Set([leader, ...brokersOf(cluster)])].map(({ id }) => id as BrokerId),
  }));
  const configs = [{ name: "min.insync.replicas", value: "2" }];
  const topics = [{ name, numPartitions: -1, replicationFactor: -1, assignments, configs }];
  const response = await withConnection(cluster.victim, (to) =>
    ask(to, createTopics, 4, { topics, timeoutMs: 60_000 }),
  );
  assert.equal(response.topics[0]?.errorCode, 0, `topic ${name} was not created: ${response.topics[0]?.errorMessage}`);
}

/** A group id or transactional id whose coordinator is `broker`. */
export function idCoordinatedBy(broker: Broker, type: keyof typeof KEY_TYPES, prefix: string): Promise<string> {
  let attempt = 0;
  return withConnection(broker, (connection) =>
    until(`a ${type} coordinator on broker ${broker.id}`, async () => {
      const key = `${prefix}-${attempt++}`;
      const found = await ask(connection, findCoordinator, 2, { key, keyType: KEY_TYPES[type], coordinatorKeys: [] });
      return found.errorCode === 0 && found.nodeId === broker.id && key;
    }),
  );
}
