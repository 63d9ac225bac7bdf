/* Moves Debezium and a file sink by the steps of docs/how-to/connect.md, while the database inserts rows. */
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import type { KafkaSettings } from "#testing/kafka.ts";
import { Run } from "#testing/tidemark.ts";
import { KafkaNode, SMALL_NODE } from "../../harness/clients/kafka-node.ts";
import { exampleConnector, exampleResources } from "./connect-example.ts";
import { ConnectWorker } from "./connect-worker.ts";
import { MirrorProcess, print } from "./mirror-process.ts";
import { Postgres } from "./postgres.ts";
import type { Move } from "./setup.ts";

const OUTPUT = "shop.public.orders";
const STATE = ["cdc-configs", "cdc-offsets", "cdc-status"];
const SNAPSHOT_ROWS = 100;
const NO_AUTO_CREATION = { "auto.create.topics.enable": "false" };
const ONE_REPLICA: KafkaSettings = {
  "config.storage.replication.factor": 1,
  "offset.storage.replication.factor": 1,
  "status.storage.replication.factor": 1,
};
const TABLES = `CREATE TABLE orders (id serial PRIMARY KEY); CREATE TABLE closings (id serial PRIMARY KEY);
  INSERT INTO orders SELECT FROM generate_series(1, ${SNAPSHOT_ROWS})`;
/** Inserts orders until the table `closings` has a row. */
const LOAD = `DO $$ BEGIN WHILE NOT EXISTS (SELECT FROM closings) LOOP
  INSERT INTO orders DEFAULT VALUES; COMMIT; PERFORM pg_sleep(0.1); END LOOP; END $$`;

/** A record of Debezium. The operation `r` is a row of a snapshot. */
interface Change {
  readonly op: string;
  readonly after: { readonly id: number };
}

const linesOf = (file: string): string[] => readFileSync(file, "utf8").split("\n").slice(0, -1);
const changesIn = (file: string): Change[] => linesOf(file).map((line) => JSON.parse(line) as Change);

async function startConnectors(worker: ConnectWorker, postgres: Postgres, sink: string): Promise<void> {
  await worker.createConnector("shop", {
    ...exampleConnector(),
    "database.hostname": postgres.host,
    "database.port": postgres.port,
    "database.user": postgres.user,
    "database.dbname": postgres.database,
  });
  writeFileSync(sink, "");
  await worker.createConnector("file", {
    "connector.class": "org.apache.kafka.connect.file.FileStreamSinkConnector",
    "value.converter": "org.apache.kafka.connect.storage.StringConverter",
    "consumer.override.metadata.max.age.ms": 1000,
    topics: OUTPUT,
    file: sink,
  });
  await worker.until("the sink has the snapshot", () => linesOf(sink).length >= SNAPSHOT_ROWS);
}

/** Afterwards, the worker, Kafka and the mirror process are gone. */
async function leaveKafka({ cluster }: Move, node: KafkaNode, worker: ConnectWorker): Promise<void> {
  const source = ["--from", node.bootstrap, "--topics", "cdc-*,shop.*", "--groups", "connect-*"];
  const check = await new Run(["mirror", "check", "--from", node.bootstrap, "--topics", "shop.*", "--json"]).told();
  assert.match(check.out, /"ConnectCluster".*"cdc".*"ConnectTopicNotSelected".*"cdc-offsets"/s);
  const mirror = await MirrorProcess.start(cluster, source);
  await worker.until("the output is mirrored", async () => (await cluster.partitionsOf(OUTPUT)) > 0);
  await worker.stop();
  await cluster.command("mirror", "wait-group", "connect-file", ...source);
  await cluster.command("mirror", "promote", "--yes", OUTPUT, ...STATE);
  await cluster.command("mirror", "verify", "--full", ...source);
  await mirror.kill();
  await node.stop();
}

export async function moveConnect(move: Move, { isExactlyOnce }: { isExactlyOnce: boolean }): Promise<void> {
  const { kafka, directory, cluster } = move;
  const resources = path.join(directory, "connect.yaml");
  const sink = path.join(directory, "sink.txt");
  writeFileSync(resources, exampleResources());
  await using postgres = await Postgres.start();
  await using node = await KafkaNode.start(kafka, directory, { settings: { ...SMALL_NODE, ...NO_AUTO_CREATION } });
  const mode = {
    "exactly.once.source.support": isExactlyOnce ? "enabled" : "disabled",
    // With the default of five seconds, a shutdown on a busy machine is not clean.
    "task.shutdown.graceful.timeout.ms": 60_000,
  };
  const before = await ConnectWorker.start(move, { ...mode, ...ONE_REPLICA, "bootstrap.servers": node.bootstrap });
  await Promise.all([cluster.start(NO_AUTO_CREATION, ["-f", resources]), postgres.query(TABLES)]);
  await startConnectors(before, postgres, sink);
  const load = postgres.query(LOAD);
  // If another step fails, the load fails too, and must not hide the cause.
  load.catch(() => undefined);
  await before.until("the sink has new rows", () => linesOf(sink).length > SNAPSHOT_ROWS);
  await leaveKafka(move, node, before);
  const onKafka = linesOf(sink).length;
  print(`promoted after the sink had written ${onKafka} rows`);

  // The new worker finds the connectors in the mirrored topic, and has only the ACLs of the example's User.
  const user = cluster.loginsOf({ name: "connect", login: "SCRAM-SHA-512" })?.user;
  const after = await ConnectWorker.start(move, { ...mode, "bootstrap.servers": cluster.bootstrap }, user);
  await after.until("the sink continues", () => linesOf(sink).length > onKafka);
  await postgres.query("INSERT INTO closings DEFAULT VALUES");
  await load;
  const rows = (await postgres.query("SELECT id FROM orders ORDER BY id")).map(Number);
  await after.until("the sink has the last row", () => changesIn(sink).at(-1)?.after.id === rows.at(-1));
  await after.until("a new table has its topic", async () => (await cluster.partitionsOf("shop.public.closings")) > 0);
  await after.stop();

  assert.deepEqual(linesOf(sink), await cluster.values(OUTPUT), "the sink continues at its offset");
  const changes = changesIn(sink);
  assert.equal(changes.filter(({ op }) => op === "r").length, SNAPSHOT_ROWS, "Debezium takes no second snapshot");
  const ids = changes.map((change) => change.after.id);
  assert.deepEqual(isExactlyOnce ? ids : [...new Set(ids)], rows);
  print(`all ${rows.length} rows have arrived, ${ids.length - rows.length} of them twice, with one snapshot`);
}
