import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import path from "node:path";
import { until } from "#testing/until.ts";
import { KafkaNode } from "../../harness/clients/kafka-node.ts";
import { Program } from "../../harness/program.ts";
import { MirrorProcess, print } from "./mirror-process.ts";
import type { Move } from "./setup.ts";

/* Each application stops on Kafka with unread input, and continues on Tidemark. */

const LIMIT_MS = 600_000;
const PARTITIONS = 3;
const WORDS = ["the", "tide", "comes", "in", "and", "goes", "out"];

async function writeTo({ kafka }: KafkaNode, topic: string, values: readonly string[]): Promise<void> {
  const producer = kafka.producer({ idempotent: true });
  await producer.connect();
  await producer.send({ topic, messages: values.map((value, n) => ({ value, partition: n % PARTITIONS })) });
  await producer.disconnect();
}

/** The input does not start at offset 0, so a copy that renumbered records would misplace the application. */
async function startClusters({ kafka, directory, cluster }: Move, outputs: readonly string[]): Promise<KafkaNode> {
  const [node] = await Promise.all([KafkaNode.start(kafka, directory), cluster.start()]);
  await node.admin.createTopics({
    topics: ["input", ...outputs].map((topic) => ({ topic, numPartitions: PARTITIONS })),
  });
  await writeTo(node, "input", Array(100 * PARTITIONS).fill("deleted"));
  const ends = await node.admin.fetchTopicOffsets("input");
  const partitions = ends.map(({ partition, high }) => ({ partition, offset: high }));
  await node.admin.deleteTopicRecords({ topic: "input", partitions });
  return node;
}

/** Waits until the committed output on Tidemark, whether mirrored or written there, satisfies `isDone`. */
function untilOutput(
  { cluster }: Move,
  { topic, program }: { topic: string; program: Program },
  isDone: (values: string[]) => boolean,
): Promise<string[]> {
  const probe = async (): Promise<string[] | false> => {
    if (program.hasEnded) throw new Error(program.complaint());
    const values = (await cluster.partitionsOf(topic)) > 0 && (await cluster.values(topic));
    return values && isDone(values) && values;
  };
  return until(`the output in ${topic}`, probe, { stepMs: 500 });
}

/** Afterwards, Kafka and the mirror process are gone. */
async function promoteAll({ cluster }: Move, node: KafkaNode, mirror: MirrorProcess): Promise<void> {
  const topics = (await node.admin.listTopics()).filter((topic) => !topic.startsWith("__"));
  await until("every topic is mirrored", async () => {
    const mirrored = await cluster.admin.listTopics();
    return topics.every((topic) => mirrored.includes(topic));
  });
  await cluster.command("mirror", "promote", "--yes", ...topics);
  await mirror.kill();
  await node.stop();
  print(`promoted ${topics.sort().join(", ")}`);
}

/** Whether the output counts the whole input. @throws AssertionError if it counts a record twice. */
function countsAll(output: readonly string[], input: readonly string[]): boolean {
  const latest = new Map<string, number>();
  const expected = Map.groupBy(input, (word) => word);
  for (const [word = "", count] of output.map((value) => value.split("="))) {
    assert.ok(Number(count) > (latest.get(word) ?? 0), `the count of "${word}" repeats or goes back to ${count}`);
    assert.ok(Number(count) <= (expected.get(word)?.length ?? 0), `"${word}" is counted more often than it occurs`);
    latest.set(word, Number(count));
  }
  return [...expected].every(([word, all]) => latest.get(word) === all.length);
}

/** One application keeps its state directory. The other restores its state from the mirrored changelog. */
export async function moveStreams(move: Move): Promise<void> {
  const { application, directory, cluster } = move;
  const names = ["kept", "restored"];
  const node = await startClusters(move, names);
  const mirror = await MirrorProcess.start(cluster, ["--from", node.bootstrap]);
  const settings = path.join(directory, "streams.properties");
  writeFileSync(settings, "replication.factor=-1\n");
  const start = (bootstrap: string, stateOf: (name: string) => string) =>
    names.map((topic) => {
      const args = [bootstrap, topic, "input", topic, path.join(directory, stateOf(topic)), "exactly_once_v2"];
      return { topic, program: new Program(application, ["WordCount", ...args, settings], LIMIT_MS) };
    });
  const input: string[] = [];
  const more = (count: number): string[] => {
    const words = Array.from({ length: count }, (_, n) => WORDS[n % WORDS.length]!);
    input.push(...words);
    return words;
  };
  await writeTo(node, "input", more(3000));
  const before = start(node.bootstrap, (name) => name);
  for (const one of before) await untilOutput(move, one, (output) => output.length > 0);
  // The applications stop while they work, so that their repartition topics have unread records.
  for (let round = 0; round < 10; round++) await writeTo(node, "input", more(1000));
  for (const { program } of before) program.endInput();
  for (const { program } of before) await program.success();
  await writeTo(node, "input", more(3000));
  await promoteAll(move, node, mirror);
  const after = start(cluster.bootstrap, (name) => (name === "kept" ? name : "empty"));
  await cluster.write("input", { values: more(3000), partitions: PARTITIONS });
  for (const one of after) {
    await untilOutput(move, one, (output) => countsAll(output, input));
    one.program.endInput();
    await one.program.success();
    assert.ok(countsAll(await cluster.values(one.topic), input));
    print(`Kafka Streams with ${one.topic} state counted each of ${input.length} records exactly once`);
  }
}

export async function moveFlink(move: Move): Promise<void> {
  const { application, directory, cluster } = move;
  const topic = "output";
  const node = await startClusters(move, [topic]);
  const mirror = await MirrorProcess.start(cluster, ["--from", node.bootstrap]);
  const checkpoints = path.join(directory, "checkpoints");
  mkdirSync(checkpoints);
  const start = (bootstrap: string, properties: readonly string[]): Program =>
    new Program(application, [...properties, "FlinkCopier", bootstrap, "input", topic, checkpoints], LIMIT_MS);
  const input = Array.from({ length: 9000 }, (_, n) => `record-${n}`);
  await writeTo(node, "input", input.slice(0, 6000));
  const before = start(node.bootstrap, []);
  await untilOutput(move, { topic, program: before }, (output) => output.length > 0);
  before.write("stop\n");
  await before.success();
  await writeTo(node, "input", input.slice(6000, 7500));
  await promoteAll(move, node, mirror);
  const { length: copied } = await cluster.values(topic);
  await cluster.write("input", { values: input.slice(7500), partitions: PARTITIONS });
  const after = start(cluster.bootstrap, ["-Dsink=moved"]);
  await untilOutput(move, { topic, program: after }, (output) => new Set(output).size >= input.length);
  after.write("stop\n");
  await after.success();
  assert.deepEqual((await cluster.values(topic)).sort(), input.sort());
  print(`Flink copied ${copied} records on Kafka and ${input.length - copied} on Tidemark, each exactly once`);
}
