import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import path from "node:path";
import { Kafka, logLevel } from "kafkajs";
import type { Run } from "#testing/tidemark.ts";
import { until } from "#testing/until.ts";
import { ask } from "../../harness/protocol/ask.ts";
import { Connection } from "../../harness/protocol/connection.ts";
import type { Offset, PartitionIndex } from "#base/ids.ts";
import { produce } from "#protocol/apis/00-produce.ts";
import { offsetCommit } from "#protocol/apis/08-offset-commit.ts";
import { initProducerId } from "#protocol/apis/22-init-producer-id.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { Site } from "../../../cli/up/testing/site.ts";
import { snapshotController } from "./snapshot-controller.ts";
import { BATCH_RECORDS, COMPACTED, type Stored, type StoredProducer, worldOf } from "./world.ts";

/*
 * Writes stopped.tar.gz and killed.tar.gz, the data folders of one cluster, with what clients saw in them. Run it in a
 * checkout of the release whose files they are to be. An argument names a subdirectory to write them to.
 */

const HERE = import.meta.dirname;
const TARGET = path.join(HERE, process.argv[2] ?? "");
const CODECS = ["none", "gzip", "snappy", "lz4", "zstd"];
const site = new Site();
const start = async (): Promise<Run> => {
  const up = site.up("-f", path.join(HERE, "cluster.yaml"));
  await up.ready();
  return up;
};
const kafka = (): Kafka => {
  const brokers = site.clusterFile().bootstrap.split(",");
  return new Kafka({ brokers, logLevel: logLevel.NOTHING, retry: { retries: 20 } });
};

/** Several segments, every codec, headers, keys and values that are no text. */
async function writeCodecs(round: string): Promise<void> {
  for (const codec of CODECS) {
    const lines = Array.from({ length: 30 }, (_, n) =>
      JSON.stringify({ key: Buffer.from([n, 0xff]).toString("base64"), value: btoa(`${round} ${codec} ${n}`) }),
    );
    const encoding = ["--format", "json", "--key-encoding", "base64", "--value-encoding", "base64"];
    const args = ["produce", "codecs", "--compression", codec, "--header", `codec=${codec}`, ...encoding];
    await site.command(args, `${lines.join("\n")}\n`);
  }
}

/** Newer values and tombstones for most keys. */
async function writeCompacted(round: number): Promise<void> {
  const lines = Array.from({ length: 60 }, (_, n) =>
    JSON.stringify({ key: `k${n % 20}`, value: n >= 50 && round === 0 ? null : `${round}.${n}` }),
  );
  await site.command(["produce", COMPACTED, "--format", "json"], `${lines.join("\n")}\n`);
}

async function whenCompacted(): Promise<void> {
  const metric = async (http: string): Promise<number> => {
    const text = await (await fetch(`${http}/metrics`)).text();
    return Number(/^tidemark_cleaner_removed_bytes_total (\S+)$/m.exec(text)?.[1] ?? 0);
  };
  await until(async () =>
    (await Promise.all(site.clusterFile().brokers.map(({ http }) => metric(http)))).every(Boolean),
  );
}

/** An idempotent producer whose sequences are known, written without a client that might begin anew. */
async function writeProducer(count: number): Promise<StoredProducer> {
  const leader = await leaderOf("idempotent");
  const connection = new Connection(leader);
  const init = { transactionalId: null, transactionTimeoutMs: 0 };
  const { producerId: id, producerEpoch: epoch } = await ask(connection, initProducerId, 1, init);
  const batches: (readonly [number, number])[] = [];
  for (let sequence = 0; sequence < count * BATCH_RECORDS; sequence += BATCH_RECORDS) {
    const records = Array.from({ length: BATCH_RECORDS }, (_, n) => ({ value: `${id}:${sequence + n}`, timestamp: 1 }));
    const batch = buildBatch(records, { producer: { id, epoch, baseSequence: sequence } });
    const partitionData = [{ index: 0 as PartitionIndex, records: batch }];
    const topicData = [{ name: "idempotent", partitionData }];
    const { responses } = await ask(connection, produce, 7, { acks: -1, timeoutMs: 30_000, topicData });
    const answer = responses[0]?.partitionResponses[0];
    if (answer?.errorCode !== 0) throw new Error(`a batch was refused: ${answer?.errorCode}`);
    batches.push([sequence, answer.baseOffset]);
  }
  connection.close();
  return { id, epoch, batches };
}

async function leaderOf(topic: string): Promise<{ host: string; port: number }> {
  const shown = JSON.parse(await site.command(["topics", "show", topic, "--output", "json"])) as {
    partitions: { leader: number }[];
  };
  const [host = "", port = ""] = (site.clusterFile().brokers[shown.partitions[0]?.leader ?? 0]?.kafka ?? "").split(":");
  return { host, port: Number(port) };
}

async function makeTopics(): Promise<void> {
  const admin = kafka().admin();
  await admin.connect();
  const topics = {
    codecs: { "segment.bytes": "4096", "max.message.bytes": "100000" },
    [COMPACTED]: { "cleanup.policy": "compact", "segment.bytes": "1024", "min.cleanable.dirty.ratio": "0.01" },
    idempotent: {},
    trimmed: { "retention.bytes": "1000000" },
    gone: {},
  };
  for (const [topic, config] of Object.entries(topics)) {
    const configEntries = Object.entries(config).map(([name, value]) => ({ name, value }));
    const numPartitions = topic === "codecs" ? 2 : 1;
    await admin.createTopics({ topics: [{ topic, numPartitions, replicationFactor: 3, configEntries }] });
  }
  await admin.disconnect();
  await site.command(["configs", "set", "log.cleaner.backoff.ms=200", "--broker", "all"]);
  await site.command(["configs", "set", "max.connections=500", "--broker", "1"]);
}

async function deleteAndCommit(round: number): Promise<void> {
  await site.command(
    ["produce", "trimmed", "--partition", "0"],
    `${Array.from({ length: 20 }, (_, n) => `${round}.${n}`).join("\n")}\n`,
  );
  const admin = kafka().admin();
  await admin.connect();
  // The client knows only topics that it was asked about.
  await admin.fetchTopicOffsets("trimmed");
  await admin.deleteTopicRecords({ topic: "trimmed", partitions: [{ partition: 0, offset: String(7 + 20 * round) }] });
  await admin.setOffsets({ groupId: `only-${round}`, topic: "trimmed", partitions: [{ partition: 0, offset: "9" }] });
  await admin.disconnect();
  await until(() => isCommittedWithMetadata(round));
  await site.command(["consume", "codecs", "--group", "readers", "--until-end"]);
}

/** Commits offsets as a consumer that has not joined the group. Tries each broker; false if none accepts it. */
async function isCommittedWithMetadata(round: number): Promise<boolean> {
  const committedOffset = (11 + round) as Offset;
  const partitions = [0, 1].map((partition) => ({
    partitionIndex: partition as PartitionIndex,
    committedOffset,
    committedMetadata: `round ${round}`,
  }));
  const request = { groupId: "shop", memberId: "", topics: [{ name: "codecs", partitions }] };
  for (const { kafka: address } of site.clusterFile().brokers) {
    const [host = "", port = ""] = address.split(":");
    const connection = new Connection({ host, port: Number(port) });
    const { topics } = await ask(connection, offsetCommit, 7, request);
    connection.close();
    if (topics.every((topic) => topic.partitions.every(({ errorCode }) => errorCode === 0))) return true;
  }
  return false;
}

async function keep(name: string, producers: readonly StoredProducer[], end: () => Promise<unknown>): Promise<void> {
  const world = await worldOf(site);
  const { clusterId } = site.clusterFile();
  await end();
  // Logs are no data, and options files are written at each start.
  const left = ["--exclude=./logs", "--exclude=./run"];
  execFileSync("tar", ["-czf", path.join(TARGET, `${name}.tar.gz`), "-C", site.folder, ...left, "."]);
  const seen: Stored = { writtenAtMs: Date.now(), clusterId, producers, world };
  writeFileSync(path.join(TARGET, `${name}.json`), `${JSON.stringify(seen)}\n`);
}

async function killAll(up: Run): Promise<void> {
  const pids = site.pids();
  up.process.kill("SIGKILL");
  for (const pid of pids) process.kill(pid, "SIGKILL");
  await up.exit();
}

try {
  let up = await start();
  await makeTopics();
  await writeCodecs("first");
  await writeCompacted(0);
  await writeCompacted(1);
  await whenCompacted();
  const first = await writeProducer(7);
  await deleteAndCommit(0);
  await site.command(["topics", "delete", "gone"]);
  await site.stop(up);
  await snapshotController(site.folder);

  up = await start();
  const second = await writeProducer(2);
  await site.command(["topics", "grow", "trimmed", "--partitions", "2"]);
  await keep("stopped", [first, second], () => site.stop(up));

  up = await start();
  const third = await writeProducer(3);
  await writeCodecs("second");
  await writeCompacted(2);
  await deleteAndCommit(1);
  await keep("killed", [first, second, third], () => killAll(up));
} finally {
  await site.dispose();
}
