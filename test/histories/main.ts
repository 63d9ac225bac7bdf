/*
 * node test/histories/main.ts [MINUTES]
 * Clients poll and send in transactions while they, the brokers and the controller are killed and paused, as in
 * Jepsen's workload for Kafka. Exit code 1 when their history has an anomaly; it is kept in .cache/ then.
 */
import { writeFileSync } from "node:fs";
import path from "node:path";
import { oneLine } from "../conformance/cell.ts";
import { Cluster, until } from "../conformance/cluster.ts";
import { franzGo } from "../conformance/installers.ts";
import { type Command, killStarted, root } from "../conformance/program.ts";
import { anomaliesIn } from "./checker.ts";
import { cyclesOf } from "./cycles.ts";
import { Evidence } from "./evidence.ts";
import { strike } from "./faults.ts";
import { type History, type Placed, polledBy, type Transaction } from "./history.ts";
import { Worker } from "./worker.ts";

const TOPIC = "history";
const PARTITIONS = 6;
/** Each protocol is a group. A client that is held to version 1 of transactions knows no KIP-848. */
const WORKERS = [
  { protocol: "classic", transactionVersion: 1 },
  { protocol: "classic", transactionVersion: 1 },
  { protocol: "classic", transactionVersion: 2 },
  { protocol: "consumer", transactionVersion: 2 },
  { protocol: "consumer", transactionVersion: 2 },
] as const;
/** Time-outs come within seconds, and the coordinators' logs are rewritten during the run. */
const CONFIG = {
  "group.consumer.min.session.timeout.ms": "6000",
  "group.consumer.session.timeout.ms": "6000",
  "group.consumer.min.heartbeat.interval.ms": "1000",
  "group.consumer.heartbeat.interval.ms": "1000",
  "transaction.abort.timed.out.transaction.cleanup.interval.ms": "1000",
  "transaction.state.log.num.partitions": "3",
  "transaction.state.log.segment.bytes": "65536",
  "offsets.topic.num.partitions": "3",
  "offsets.topic.segment.bytes": "65536",
};
const SHOWN_MAX = 20;

const print = (line: string): void => void process.stdout.write(`${line}\n`);

const tally = (names: readonly string[]): string[] =>
  Array.from(Map.groupBy(names, String), ([name, { length }]) => `${length} ${name}`);

async function untilEachCommits(workers: readonly Worker[]): Promise<void> {
  const before = workers.map(({ commits }) => commits);
  await until("every client commits", () => workers.every(({ commits }, at) => commits > before[at]!));
}

/** Writes a last record to each partition, and reads up to there: then every transaction before it has ended. */
async function finish(cluster: Cluster, transactions: readonly Transaction[]): Promise<History> {
  const values = Array.from({ length: PARTITIONS }, (_, partition) => `last-${partition}`);
  await cluster.write(TOPIC, { values, partitions: PARTITIONS });
  const sends = values.map((value, partition) => ({ partition, value, offset: null }));
  const last: Transaction = { name: "last", client: "last", group: "", outcome: "committed", sends, polls: [] };
  let finalRead: Placed[] = [];
  await until("no transaction is open", async () => {
    const records = await cluster.records(TOPIC);
    finalRead = records.map(({ partition, offset, value }) => ({ partition, offset, value: value ?? "" }));
    return values.every((value) => finalRead.some((record) => record.value === value));
    // The checker reports what could not be read as unseen.
  }).catch((error: unknown) => print(String(error)));
  return { transactions: [...transactions, last], finalRead };
}

async function record(cluster: Cluster, command: Command, minutes: number): Promise<History> {
  await cluster.start(CONFIG);
  await cluster.makeTopic(TOPIC, { partitions: PARTITIONS, config: { "min.insync.replicas": "2" } });
  const where = { bootstrap: cluster.bootstrap, topic: TOPIC, partitions: PARTITIONS };
  const workers = WORKERS.map((how, at) => new Worker(command, { ...where, ...how, transactionalId: `w${at}` }));
  try {
    await untilEachCommits(workers);
    const faults = await strike(cluster, workers, Date.now() + minutes * 60_000);
    print(`${faults.length} faults: ${tally(faults).join(", ")}`);
    await untilEachCommits(workers);
  } finally {
    await Promise.all(workers.map((worker) => worker.stop()));
    const complaints = workers.flatMap((worker) => worker.complaints.map((text) => `gave up: ${oneLine(text, 200)}`));
    for (const line of tally(complaints)) print(line);
  }
  return finish(
    cluster,
    workers.flatMap((worker) => worker.transactions()),
  );
}

/** Prints what the history holds; returns whether it is sound. */
function judge(history: History): boolean {
  const { transactions } = history;
  const evidence = new Evidence(history);
  const [sends, polls] = [transactions.flatMap((one) => one.sends), transactions.flatMap((one) => one.polls)];
  const consumed = evidence.committed.flatMap((one) => polledBy(one).map(() => `by group ${one.group}`));
  print(`${transactions.length} transactions: ${tally(transactions.map(({ outcome }) => outcome)).join(", ")}`);
  print(`${sends.length + polls.length} operations: ${sends.length} sends, ${polls.length} polls`);
  print(`${history.finalRead.length} records committed; consumed: ${tally(consumed).join(", ")}`);
  const g0 = cyclesOf(evidence, ["write-write"]).flat().length;
  const g2 = cyclesOf(evidence, ["write-read", "read-write"]).flat().length;
  print(`as Kafka allows: ${g0} transactions in cycles of writes (G0), ${g2} in cycles with missed writes (G2)`);
  const anomalies = anomaliesIn(evidence);
  for (const { kind, text } of anomalies.slice(0, SHOWN_MAX)) print(`ANOMALY ${kind}: ${text}`);
  print([`histories: ${anomalies.length} anomalies`, ...tally(anomalies.map(({ kind }) => kind))].join(", "));
  if (consumed.length === 0) print("nothing was consumed, so this history proves nothing");
  return anomalies.length === 0 && consumed.length > 0;
}

async function main(minutes: number): Promise<void> {
  if (!(minutes > 0)) throw new Error("MINUTES is a number above 0, as in: make histories MINUTES=10");
  const client = await franzGo();
  if (!client.ok) throw new Error(`the client needs Go: ${client.reason}`);
  const cluster = new Cluster([]);
  process.once("exit", () => cluster.abandon());
  await using _ = { [Symbol.asyncDispose]: () => cluster.dispose() };
  const history = await record(cluster, client.command, minutes);
  if (judge(history)) return;
  const file = path.join(root, ".cache", "history.json");
  writeFileSync(file, JSON.stringify(history));
  throw new Error(`the history is in ${file}`);
}

process.once("exit", killStarted);
for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => process.exit(1));
try {
  await main(Number(process.argv[2] ?? 2));
  process.exit(0);
} catch (error) {
  print(`histories: ${Error.isError(error) ? error.message : String(error)}`);
  process.exit(1);
}
