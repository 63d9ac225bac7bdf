/*
 * The workload. A driver reads one Task in JSON from each input line, runs all tasks concurrently with one client
 * each, and prints one TaskEvent on each output line. If a call throws, the task creates a new client a second later.
 */
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { produceSurely, type RunningBroker, withConnection } from "../systems/system.ts";
import { brokersOf, type Cluster, createTopic, idCoordinatedBy } from "./cluster.ts";
import type { ClientName, Fault } from "./plan.ts";

interface Settings {
  readonly bootstrap: string;
  readonly metadataRefreshMs: number;
  /** Default: the client's own. */
  readonly requestTimeoutMs?: number;
  /** Further configuration keys of the client library. */
  readonly config?: Readonly<Record<string, number>>;
}

type Work =
  /** Writes to every partition. Only the records of partition 0 have keys, and only records with keys are reported. */
  | { verb: "produce"; topic: string; partitions: number; pauseMs: number }
  /** With `records`, the task is complete when it has read that many. */
  | { verb: "consume"; topic: string; partitions: number; records?: number }
  | { verb: "transact"; topic: string; pauseMs: number; group: string; transactionalId: string }
  | { verb: "list"; pauseMs: number; callTimeoutMs: number };

/** The name is unique in its driver. The tasks of one workload share a row of the table. */
export type Task = Readonly<{ name: string; workload: string } & Settings & Work>;

export interface TaskEvent {
  readonly task: string;
  /** Since the epoch. */
  readonly atMs: number;
  /** A completion is not printed: driver.ts derives it from the progress. */
  readonly kind: "progress" | "completion" | "disconnection" | "error";
  /** For progress: the key of the record that was acknowledged, committed or read. */
  readonly detail: string;
}

const BACKLOG = { name: "backlog", partitions: 12, batches: 32, batchRecords: 4, valueBytes: 60_000 } as const;

const settingsFor = (brokers: readonly RunningBroker[]): Settings => ({
  bootstrap: brokers.map(({ host, port }) => `${host}:${port}`).join(),
  metadataRefreshMs: 5000,
});

/** Creates the topics of one client, and returns the tasks that need little bandwidth. */
export async function prepareLiveTasks(cluster: Cluster, client: ClientName): Promise<Task[]> {
  const { victim } = cluster;
  const [, survivor] = cluster.survivors;
  const task = (name: string, work: Work): Task => ({
    name,
    workload: name,
    ...settingsFor(brokersOf(cluster)),
    ...work,
  });
  const transactions = async (onVictim: "group" | "transaction"): Promise<Task> => {
    const topic = `${client}-${onVictim}`;
    await createTopic(cluster, topic, [survivor]);
    const group = await idCoordinatedBy(onVictim === "group" ? victim : survivor, "group", topic);
    const transactionalId = await idCoordinatedBy(onVictim === "group" ? survivor : victim, "transaction", topic);
    return task(`commit (${onVictim})`, { verb: "transact", topic, pauseMs: 3500, group, transactionalId });
  };
  const leaders = brokersOf(cluster);
  await createTopic(cluster, client, leaders);
  return [
    task("write", { verb: "produce", topic: client, partitions: leaders.length, pauseMs: 200 }),
    task("read", { verb: "consume", topic: client, partitions: leaders.length }),
    await transactions("group"),
    await transactions("transaction"),
    task("list groups", { verb: "list", pauseMs: 1000, callTimeoutMs: 15_000 }),
  ];
}

/** Writes the backlog, and returns each client's tasks that read it. */
export async function prepareBacklogTasks(cluster: Cluster, fault: Fault): Promise<Task[]> {
  const { name: topic, partitions, batches, batchRecords, valueBytes } = BACKLOG;
  // The empty partitions keep the consumers connected to the survivors.
  const leaders = [...Array.from({ length: partitions }, () => cluster.victim), ...cluster.survivors];
  await createTopic(cluster, topic, leaders);
  const record = { key: Buffer.from("0"), value: Buffer.alloc(valueBytes), timestamp: Date.now() };
  const batch = buildBatch(Array.from({ length: batchRecords }, () => record));
  const fill = (partition: number): Promise<void> =>
    withConnection(cluster.victim, async (connection) => {
      for (let count = 0; count < batches; count++) await produceSurely(connection, { topic, partition, batch });
    });
  await Promise.all(Array.from({ length: partitions }, (_, partition) => fill(partition)));
  // The transfer times of many consumers would hide the time of a failover.
  const consumers = fault === "none" ? 3 : 1;
  return Array.from({ length: consumers }, (_, index) => ({
    name: `backlog ${index}`,
    workload: "read backlog",
    ...settingsFor(brokersOf(cluster)),
    // A full response can take longer than the default timeouts of Java and franz-go.
    requestTimeoutMs: 60_000,
    verb: "consume",
    topic,
    partitions: leaders.length,
    records: partitions * batches * batchRecords,
  }));
}

/** The task that reads the records of `writer` from the surviving brokers. Null if `writer` writes none. */
export function readBackTask(cluster: Cluster, writer: Task): Task | null {
  if (writer.verb !== "produce" && writer.verb !== "transact") return null;
  const name = `read back ${writer.name}`;
  return {
    name,
    workload: name,
    ...settingsFor(cluster.survivors),
    verb: "consume",
    topic: writer.topic,
    partitions: 1,
  };
}
