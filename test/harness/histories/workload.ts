import { until } from "#testing/until.ts";
import { oneLine } from "../clients/cell.ts";
import { type Cluster } from "../clients/cluster.ts";
import type { Command } from "../program.ts";
import { anomaliesIn } from "./checker.ts";
import { cyclesOf } from "./cycles.ts";
import { Evidence } from "./evidence.ts";
import { type History, type Placed, polledBy, type Transaction } from "./history.ts";
import { Worker } from "./worker.ts";

export const TOPIC = "history";
/** A cluster that takes longer to make progress fails the run. */
export const LIVENESS = { limitMs: 120_000 };
export const PARTITIONS = 6;
/** Each protocol is a group. A client that is held to version 1 of transactions knows no KIP-848. */
const WORKERS = [
  { protocol: "classic", transactionVersion: 1 },
  { protocol: "classic", transactionVersion: 1 },
  { protocol: "classic", transactionVersion: 2 },
  { protocol: "consumer", transactionVersion: 2 },
  { protocol: "consumer", transactionVersion: 2 },
] as const;
const GROUPS = [...new Set(WORKERS.map(({ protocol }) => protocol))];
/** Time-outs come within seconds, and the coordinators' logs are rewritten during the run. */
export const CONFIG = {
  // A long pause demotes a broker, and the next fault waits until all replicas are in sync.
  "broker.demotion.probation.ms": "1000",
  "group.consumer.min.session.timeout.ms": "6000",
  "group.consumer.session.timeout.ms": "6000",
  "group.consumer.min.heartbeat.interval.ms": "1000",
  "group.consumer.heartbeat.interval.ms": "1000",
  "transaction.abort.timed.out.transaction.cleanup.interval.ms": "1000",
  "transaction.state.log.num.partitions": "3",
  "transaction.state.log.segment.bytes": "65536",
  "offsets.topic.num.partitions": "3",
  "offsets.topic.segment.bytes": "65536",
  "coordinator.rewrite.delete.delay.ms": "1000",
};
const SHOWN_MAX = 20;
const REREAD_PAUSE_MS = 40;
const REREADER = "rereader";

export type HistoryCluster = Pick<Cluster, "bootstrap" | "write" | "records">;

const isReread = ({ client }: Transaction): boolean => client.startsWith(REREADER);

export const print = (line: string): void => void process.stdout.write(`${line}\n`);

export const tally = (names: readonly string[]): string[] =>
  Array.from(Map.groupBy(names, String), ([name, { length }]) => `${length} ${name}`);

export async function untilEachCommits(workers: readonly Worker[]): Promise<void> {
  const before = workers.map(({ commits }) => commits);
  await until("every client commits", () => workers.every(({ commits }, at) => commits > before[at]!), LIVENESS);
}

/** A client also commits while its group rebalances, so `untilEachCommits` shows nothing about the groups. */
export async function untilEachGroupConsumes(workers: readonly Worker[]): Promise<void> {
  const countsOfGroups = (): number[] => {
    const committed = workers.flatMap((one) => one.transactions()).filter(({ outcome }) => outcome === "committed");
    return GROUPS.map((name) => committed.filter(({ group }) => group === name).flatMap(polledBy).length);
  };
  const before = countsOfGroups();
  await until("every group consumes", () => countsOfGroups().every((count, at) => count > before[at]!), LIVENESS);
}

/** Writes a last record to each partition, and reads up to there: then every transaction before it has ended. */
async function finish(cluster: HistoryCluster, transactions: readonly Transaction[]): Promise<History> {
  const values = Array.from({ length: PARTITIONS }, (_, partition) => `last-${partition}`);
  await cluster.write(TOPIC, { values, partitions: PARTITIONS });
  const sends = values.map((value, partition) => ({ partition, value, offset: null }));
  const last: Transaction = { name: "last", client: "last", group: "", outcome: "committed", sends, polls: [] };
  let finalRead: Placed[] = [];
  const isAllRead = async (): Promise<boolean> => {
    const records = await cluster.records(TOPIC);
    finalRead = records.map(({ partition, offset, value }) => ({ partition, offset, value: value ?? "" }));
    return values.every((value) => finalRead.some((record) => record.value === value));
  };
  // The checker reports what could not be read as unseen.
  await until("no transaction is open", isAllRead, LIVENESS).catch((error: unknown) => print(String(error)));
  return { transactions: [...transactions, last], finalRead };
}

export interface Workload {
  readonly command: Command;
  /** Added to each transaction, to limit the load. */
  readonly pauseMs: number;
  /** Whether another client reads from random offsets throughout. */
  readonly rereads: boolean;
  /** Injects faults while the clients run, and returns their names. */
  readonly strike: (workers: readonly Worker[]) => Promise<string[]>;
}

/** Runs the clients against a cluster that has `TOPIC`. */
export async function record(cluster: HistoryCluster, workload: Workload): Promise<History> {
  const { command, pauseMs } = workload;
  const task = {
    verb: "history",
    bootstrap: cluster.bootstrap,
    topic: TOPIC,
    partitions: PARTITIONS,
    pauseMs,
  } as const;
  const workers = WORKERS.map((how, at) => new Worker(command, { ...task, ...how, transactionalId: `w${at}` }));
  const clients = [...workers];
  if (workload.rereads) {
    const rereader = { verb: "reread", transactionalId: REREADER, pauseMs: 2 * pauseMs + REREAD_PAUSE_MS } as const;
    clients.push(new Worker(command, { ...task, ...WORKERS[0], ...rereader }));
  }
  try {
    await untilEachCommits(workers);
    const faults = await workload.strike(workers);
    print(`${faults.length} faults: ${tally(faults).join(", ")}`);
    await untilEachCommits(workers);
  } finally {
    await Promise.all(clients.map((client) => client.stop()));
    const complaints = clients.flatMap((client) => client.complaints.map((text) => `gave up: ${oneLine(text, 200)}`));
    for (const line of tally(complaints)) print(line);
  }
  return finish(
    cluster,
    clients.flatMap((client) => client.transactions()),
  );
}

/** Prints what the history holds; returns whether it is sound. */
export function judge(history: History): boolean {
  const transactions = history.transactions.filter((one) => !isReread(one));
  const evidence = new Evidence(history);
  const [sends, polls] = [transactions.flatMap((one) => one.sends), transactions.flatMap((one) => one.polls)];
  const consumed = evidence.committed.flatMap((one) => polledBy(one).map(() => `by group ${one.group}`));
  print(`${transactions.length} transactions: ${tally(transactions.map(({ outcome }) => outcome)).join(", ")}`);
  print(`${sends.length + polls.length} operations: ${sends.length} sends, ${polls.length} polls`);
  print(`${history.finalRead.length} records committed; consumed: ${tally(consumed).join(", ")}`);
  const reread = history.transactions.filter(isReread).flatMap(polledBy).length;
  if (reread > 0) print(`${reread} records read again from random offsets`);
  const g0 = cyclesOf(evidence, ["write-write"]).flat().length;
  const g2 = cyclesOf(evidence, ["write-read", "read-write"]).flat().length;
  print(`as Kafka allows: ${g0} transactions in cycles of writes (G0), ${g2} in cycles with missed writes (G2)`);
  const anomalies = anomaliesIn(evidence);
  for (const { kind, text } of anomalies.slice(0, SHOWN_MAX)) print(`ANOMALY ${kind}: ${text}`);
  print([`histories: ${anomalies.length} anomalies`, ...tally(anomalies.map(({ kind }) => kind))].join(", "));
  if (consumed.length === 0) print("nothing was consumed, so this history proves nothing");
  return anomalies.length === 0 && consumed.length > 0;
}
