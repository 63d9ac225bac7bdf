/* Runs the MirrorMaker 2 file of docs/how-to/migration.md, and checks what that page says about it. */
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { untilWith } from "#testing/until.ts";
import { topicOffsets } from "../../harness/clients/admin-offsets.ts";
import { KafkaNode, SMALL_NODE } from "../../harness/clients/kafka-node.ts";
import { Program } from "../../harness/program.ts";
import { root } from "../../harness/root.ts";
import { consume, offsetOf, type Stored, writeTransactions } from "./clients.ts";
import { print } from "./mirror-process.ts";
import type { Move } from "./setup.ts";

const LIMIT_MS = 600_000;
const UNREAD = 30;
const topic = "orders";
const DRAINED = { groupId: "drained", topic };
const LAGGING = { groupId: "lagging", topic };

/** Changes only what a reader with one Kafka broker must change: the addresses and the replication factors. */
function publishedFile(addresses: Readonly<Record<string, string>>): string {
  const page = readFileSync(path.join(root, "docs/how-to/migration.md"), "utf8");
  const [, file] = /```properties\n(clusters=.*?)```/s.exec(page) ?? [];
  assert.ok(file !== undefined, "the page has a MirrorMaker 2 file");
  return file
    .replace(/^(\w+)\.bootstrap\.servers=.*/gm, (_, name: string) => `${name}.bootstrap.servers=${addresses[name]}`)
    .replaceAll("replication.factor=3", "replication.factor=1");
}

const renumbered = (records: readonly Stored[]): Stored[] => records.map(({ value }, offset) => ({ offset, value }));

export async function moveBack({ kafka, application, directory, cluster }: Move): Promise<void> {
  const settings = { ...SMALL_NODE, "auto.create.topics.enable": "false" };
  const [started] = await Promise.all([KafkaNode.start(kafka, directory, { settings }), cluster.start()]);
  await using node = started;
  await cluster.makeTopic(topic, { partitions: 1 });
  const committed = await writeTransactions(cluster.kafka, { topic, prefix: "old", size: 1000 });
  const position = committed.length - UNREAD;
  await consume(cluster.kafka, LAGGING, position);
  await consume(cluster.kafka, DRAINED, committed.length);

  const file = path.join(directory, "back.properties");
  writeFileSync(file, publishedFile({ tidemark: cluster.bootstrap, kafka: node.bootstrap }));
  const program = new Program(application, ["org.apache.kafka.connect.mirror.MirrorMaker", file], LIMIT_MS);
  const until = untilWith({ limitMs: LIMIT_MS, stepMs: 1000 });
  const untilDrained = (): Promise<boolean> =>
    until("the drained group has no lag on Kafka", async () => {
      if (program.hasEnded) throw new Error(program.complaint());
      return (await offsetOf(node.admin, DRAINED)) >= committed.length;
    });
  await untilDrained();
  committed.push(...(await writeTransactions(cluster.kafka, { topic, prefix: "new", size: 10 })));
  // A commit returns before its marker is written, and the end offset is the last stable offset.
  await until("the last marker is written", async () => {
    const [stable] = await topicOffsets(cluster.admin, topic);
    return Number(stable?.high) > committed.at(-1)!.offset;
  });
  // Kafka's own consumer commits the offset after the last marker.
  await cluster.commitEnds(topic, DRAINED.groupId);
  await untilDrained();
  program.kill();

  const [end] = await topicOffsets(node.admin, topic);
  assert.equal(Number(end?.high), committed.length, "Kafka has only the committed records");
  assert.deepEqual(await consume(node.kafka, { groupId: "all", topic }, committed.length), renumbered(committed));
  assert.equal(await offsetOf(node.admin, DRAINED), committed.length);
  print(`Kafka has the ${committed.length} committed records, and a group without lag repeats none`);
  const translated = await offsetOf(node.admin, LAGGING);
  assert.ok(translated <= position, `the lagging group would skip ${translated - position} records`);
  const outcome = translated < 0 ? "has no offset" : `repeats ${position - translated} records`;
  print(`a group that had ${UNREAD} unread records ${outcome}`);
}
