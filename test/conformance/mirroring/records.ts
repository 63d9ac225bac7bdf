import assert from "node:assert/strict";
import { until } from "#testing/until.ts";
import type { Cluster } from "../../harness/clients/cluster.ts";
import { type Command, Program } from "../../harness/program.ts";
import { MirrorProcess, print } from "./mirror-process.ts";
import { Source } from "./source.ts";

const LIMIT_MS = 900_000;
const HIGH_START = 5_000_000_000;
const COMPACT = "cleanup.policy=compact segment.ms=200 min.cleanable.dirty.ratio=0.001";
/** The partition count and configuration of each topic of Workload.java that must be identical in both clusters. */
const IDENTICAL = {
  codecs: "3 retention.ms=-1",
  "append-time": "1 message.timestamp.type=LogAppendTime",
  transactions: "2",
  trimmed: "1",
  high: "1",
  // Kafka's replicas compact independently, so another leader would have other gaps.
  compacted: `1 ${COMPACT} replicas=1 min.insync.replicas=1`,
};
/** Both clusters compact this topic while it is copied. */
const COMPACTING = "compacting";
const PROMOTED = [...Object.keys(IDENTICAL), COMPACTING, "producer-ids"];
const FAILING = ["recreated", "truncated"];
const OLD_VALUES = ["a", "b", "c", "d"];

/** Sends a command to Mirroring.java, and returns its response. */
type Ask = (command: string) => Promise<string>;

interface Setup {
  readonly ask: Ask;
  readonly source: Source;
  readonly cluster: Cluster;
}

function clientsOf(java: Command, source: Source, cluster: Cluster): Ask {
  const program = new Program(java, ["Mirroring", source.bootstrap, cluster.bootstrap], LIMIT_MS);
  return async (command) => {
    program.out = "";
    program.write(`${command}\n`);
    await program.until(`"${command}" ended`, () => program.out.endsWith("\n"));
    return program.out.trim();
  };
}

/** What the source has before the mirror starts. */
async function writeHistory({ ask, source }: Setup): Promise<void> {
  await until("Kafka is ready", async () => Number(await ask("brokers")) === source.ids.length);
  source.startLogAt("high", HIGH_START);
  for (const [topic, definition] of Object.entries(IDENTICAL)) await ask(`create ${topic} ${definition}`);
  await ask(`create ${COMPACTING} 1 ${COMPACT}`);
  for (const topic of ["producer-ids", ...FAILING]) await ask(`create ${topic} 1`);
  for (const topic of FAILING) for (const value of OLD_VALUES) await ask(`send source ${topic} ${value}`);
  await until("Kafka has compacted", async () => {
    for (let round = 0; round < 5; round++) await ask(`round compacted ${COMPACTING}`);
    const offsets = (await ask("read source compacted")).split(",").map((record) => Number.parseInt(record, 10));
    return offsets.some((offset, index) => index > 0 && offset > offsets[index - 1]! + 10);
  });
  // The mirror copies this setting, so that neither cluster compacts the topic any further.
  await ask("configure compacted min.compaction.lag.ms 86400000");
  // Every batch has ten records.
  await ask("trim trimmed 13");
  assert.match(await ask("read source high"), new RegExp(`^${HIGH_START}=`));
}

/** Returns the numbers of uncommitted and of committed records. */
async function compare({ ask }: Setup): Promise<string> {
  const topics = Object.keys(IDENTICAL).join(" ");
  const all = Number(await ask(`compare read_uncommitted all ${topics}`));
  const committed = Number(await ask(`compare read_committed all ${topics}`));
  assert.ok(committed > 0 && committed < all, "the workload has committed and uncommitted records");
  return `${all} records are identical with read_uncommitted, and ${committed} with read_committed`;
}

async function untilSourceInSync({ ask }: Setup): Promise<void> {
  await until("Kafka's replicas are in sync", async () => {
    for (const topic of PROMOTED) if ((await ask(`in-sync ${topic}`)) !== "true") return false;
    return true;
  });
}

async function killLeaders(setup: Setup, topic: string): Promise<void> {
  const { ask, source, cluster } = setup;
  await source.kill([Number(await ask(`leader ${topic}`))]);
  source.restart();
  await cluster.killLeader(topic);
  await Promise.all([untilSourceInSync(setup), cluster.untilInSync()]);
}

/** The source loses copied records, and gives their offsets to others. */
async function truncateSource(setup: Setup): Promise<void> {
  const { ask, source } = setup;
  await source.kill(source.ids);
  source.loseTail("truncated");
  source.restart();
  for (const value of OLD_VALUES) await ask(`send source truncated new-${value}`);
  assert.match(await ask("read source truncated"), /2=new-a/);
  await untilSourceInSync(setup);
  // Kafka checkpoints log starts once a minute, so the kill may have undone the last DeleteRecords.
  await ask("trim trimmed 37");
}

async function mustHaveFailed({ ask, cluster }: Setup, failing: readonly string[]): Promise<void> {
  type Status = { topics: { topic: string; failure: { reason: string; message: string } | null }[] };
  const failed = await until(`${failing.join(" and ")} failed`, async () => {
    const status = JSON.parse((await cluster.command("mirror", "status", "-o", "json")).join("\n")) as Status;
    const topics = status.topics.filter(({ failure }) => failure !== null);
    // The status also shows a lasting stall as a failure, until the topic resumes or every broker confirms the cause.
    const isSettled = topics.every(({ failure }) => /^Source(TopicRecreated|Truncated)$/.test(failure!.reason));
    return isSettled && topics.length >= failing.length && topics;
  });
  const names = failed.map(({ topic }) => topic);
  assert.deepEqual(names, failing, JSON.stringify(failed));
  for (const { topic, failure } of failed) {
    assert.equal(await ask(`read target ${topic}`), OLD_VALUES.map((value, offset) => `${offset}=${value}`).join());
    print(`${topic} failed with ${failure?.reason}, and keeps its records`);
  }
}

/** A producer of the target sends the id, epoch and sequence of a mirrored batch. It must not pass as a duplicate. */
async function promote({ ask, cluster }: Setup): Promise<void> {
  assert.match(await ask("send target producer-ids early"), /PolicyViolationException.*mirror/);
  await cluster.makeTopic("local", { partitions: 1 });
  assert.equal(await ask("send target local first"), "0");
  const id = await ask("send-as producer-ids local");
  await until("the producer id is mirrored", async () => (await ask("target-producers producer-ids")) === `[${id}]`);
  await cluster.command("mirror", "promote", "--yes", ...PROMOTED);
  const offset = await ask("send target producer-ids new");
  assert.equal(await ask("read target producer-ids"), `0=old,${offset}=new`);
  assert.equal(await ask("target-producers producer-ids"), `[${id}]`);
  assert.ok(Number(await ask("send target high new")) > HIGH_START);
  print(`promoted; the record of a new producer with the mirrored id ${id} and sequence 0 is stored`);
}

/** The short form has one Kafka server, one round of kills and no truncation. */
export async function mirrorRecords(
  java: Command,
  { directory, cluster, isShort }: { directory: string; cluster: Cluster; isShort: boolean },
): Promise<void> {
  const [started] = await Promise.all([Source.start(java, { directory, servers: isShort ? 1 : 3 }), cluster.start()]);
  await using source = started;
  const ask = clientsOf(java, source, cluster);
  const setup = { ask, source, cluster };
  await writeHistory(setup);
  const startMirror = () => MirrorProcess.start(cluster, ["--from", source.bootstrap]);
  let mirror = await startMirror();
  print(`first copy: ${await compare(setup)}`);
  await ask(`compare read_uncommitted all ${FAILING.join(" ")}`);
  await ask("delete recreated");
  await ask("create recreated 1");
  for (const value of [...OLD_VALUES, "e"]) await ask(`send source recreated new-${value}`);
  await ask(`start-load ${COMPACTING}`);
  for (const topic of isShort ? ["transactions"] : ["transactions", COMPACTING, "high"]) {
    // For a while, two processes copy the same partitions.
    const second = await startMirror();
    await ask("await-load");
    await killLeaders(setup, topic);
    await ask("await-load");
    await mirror.kill();
    await second.kill();
    mirror = await startMirror();
    print(`killed both leaders of ${topic}, and the mirror processes`);
  }
  await ask("stop-load");
  await ask("trim trimmed 37");
  print(`with open transactions: ${await compare(setup)}`);
  await ask("commit");
  if (!isShort) await truncateSource(setup);
  await ask(`round ${COMPACTING}`);
  await ask("commit");
  print(`at the end: ${await compare(setup)}`);
  print(`${await ask(`compare read_committed latest ${COMPACTING}`)} keys are identical while both clusters compact`);
  await mustHaveFailed(setup, isShort ? ["recreated"] : FAILING);
  await promote(setup);
  await mirror.kill();
}
