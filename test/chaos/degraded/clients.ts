/* The workload of the real clients. Their records' partition and their coordinators start on the victim. */
import { until, WaitError } from "#testing/until.ts";
import { idCoordinatedBy } from "../../harness/client-trials/cluster.ts";
import type { Driver } from "../../harness/client-trials/driver.ts";
import { lostCount } from "../../harness/client-trials/evaluation.ts";
import type { Task } from "../../harness/client-trials/tasks.ts";
import { type Cluster, createTopic, VICTIM } from "./systems.ts";

/** The default of both clients. */
const METADATA_REFRESH_MS = 300_000;

/** The settings that docs/get-started/clients.md recommends. */
const SHORT_TIMEOUTS: Readonly<Record<string, Readonly<Record<string, number>>>> = {
  java: { "request.timeout.ms": 10_000, "reconnect.backoff.ms": 1000 },
  librdkafka: {
    "socket.timeout.ms": 10_000,
    "socket.connection.setup.timeout.ms": 10_000,
    "topic.metadata.refresh.interval.ms": 5000,
  },
};

export async function startTasks(cluster: Cluster, driver: Driver): Promise<void> {
  const victim = cluster.brokers[VICTIM]!;
  const bootstrap = cluster.brokers.map(({ host, port }) => `${host}:${port}`).join();
  const profiles = {
    defaults: {},
    "short-timeouts": SHORT_TIMEOUTS[driver.client]!,
  };
  for (const [profile, config] of Object.entries(profiles)) {
    const settings = { workload: profile, bootstrap, metadataRefreshMs: METADATA_REFRESH_MS, config };
    // A client of one partition has no connection to a healthy broker.
    for (const leaders of [[VICTIM], [VICTIM, 0, 2]]) {
      const partitions = leaders.length;
      const topic = `${driver.client}-${profile}-${partitions}`;
      await createTopic(cluster, { name: topic, leaders });
      driver.start([
        { ...settings, name: `${profile} write/${partitions}`, verb: "produce", topic, partitions, pauseMs: 500 },
        { ...settings, name: `${profile} read/${partitions}`, verb: "consume", topic, partitions },
      ]);
    }
    const topic = `${driver.client}-${profile}-transactions`;
    await createTopic(cluster, { name: topic, leaders: [VICTIM] });
    const group = await idCoordinatedBy(victim, "group", topic);
    const transactionalId = await idCoordinatedBy(victim, "transaction", topic);
    const name = `${profile} commit`;
    driver.start([{ ...settings, name, verb: "transact", topic, pauseMs: 1000, group, transactionalId }]);
  }
}

export const progressTimes = (driver: Driver, task: Task): number[] =>
  driver.eventsOf(task).flatMap(({ kind, atMs }) => (kind === "progress" ? [atMs] : []));

/** The number of acknowledged or committed records of `writer` that a new consumer does not receive. */
export async function countLost(driver: Driver, writer: Task): Promise<number> {
  if (writer.verb !== "produce" && writer.verb !== "transact") return 0;
  const written = driver.eventsOf(writer);
  const reader: Task = { ...writer, name: `read back ${writer.name}`, verb: "consume", partitions: 1 };
  const lost = (): number => lostCount({ written, read: driver.eventsOf(reader) });
  driver.start([reader]);
  try {
    await until("the records", () => lost() === 0, { stepMs: 500 });
  } catch (error) {
    if (!(error instanceof WaitError)) throw error;
  }
  return lost();
}
