import assert from "node:assert/strict";
import { readFileSync, statSync, writeFileSync } from "node:fs";
import path from "node:path";
import { Kafka, logLevel, Partitioners } from "kafkajs";
import { CHECKPOINTS_NAME, decodeCheckpoints } from "../../../broker/storage/directory/checkpoint-format.ts";
import { LiveSite } from "../../harness/live-site.ts";
import { archive } from "./archive.ts";
import { FIXTURE, PARTITIONS, recordOf, segmentOf, type StoredLiveWal, TOPIC } from "./live-wal.ts";

/*
 * Writes live-wal.tar.gz, the data directory of a broker that was killed while its write-ahead log had live entries of
 * every partition, and live-wal.json. Run it in a checkout of the release.
 */

const ROUNDS_MAX = 5000;
const partitions = Array.from({ length: PARTITIONS }, (_, partition) => partition);
const site = new LiveSite();

function walMemberCount(): number {
  const { header } = decodeCheckpoints(readFileSync(path.join(site.folder, "broker-0", CHECKPOINTS_NAME)));
  return header?.wal?.files.flatMap(({ members }) => members).length ?? 0;
}

try {
  const up = await site.started("--brokers", "1");
  const configs = ["--config", "flush.messages=1", "--config", "retention.ms=-1"];
  await site.command(["topics", "create", TOPIC, "--partitions", String(PARTITIONS), ...configs]);
  const kafka = new Kafka({ brokers: site.clusterFile().bootstrap.split(","), logLevel: logLevel.NOTHING });
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  await producer.connect();
  let rounds = 0;
  const writeRound = async (): Promise<void> => {
    assert(rounds < ROUNDS_MAX, "the broker does not use its write-ahead log");
    const round = rounds++;
    const messages = partitions.map((partition) => ({ partition, value: recordOf({ partition, round }) }));
    await producer.send({ topic: TOPIC, acks: -1, messages });
  };
  while (walMemberCount() < PARTITIONS) await writeRound();
  for (let count = 0; count < 10; count++) await writeRound();
  const earlierSizes = partitions.map((partition) => statSync(path.join(site.folder, segmentOf(partition))).size);
  await writeRound();

  const pids = site.pids();
  up.process.kill("SIGKILL");
  for (const pid of pids) process.kill(pid, "SIGKILL");
  await up.exit();
  assert.equal(walMemberCount(), PARTITIONS);
  archive(site, `${FIXTURE}.tar.gz`);
  const stored: StoredLiveWal = { rounds, earlierSizes };
  writeFileSync(path.join(import.meta.dirname, `${FIXTURE}.json`), `${JSON.stringify(stored)}\n`);
  await producer.disconnect();
} finally {
  await site.dispose();
}
