import { readdirSync } from "node:fs";
import path from "node:path";
import { afterAll, expect, test } from "@jest/globals";
import { Kafka, logLevel } from "kafkajs";
import { until } from "#testing/until.ts";
import { LiveSite } from "../harness/live-site.ts";

const site = new LiveSite();
afterAll(() => site.dispose());

const TOPICS = ["removed", "truncated"];
const BINARY = { timestampMs: Date.now(), keyBase64: "/wA=", valueBase64: "gIE=", headersBase64: [["aA==", "/g=="]] };

const broker = (id: number) => site.clusterFile().brokers[id]!;
const adminAt = (id: number) => new Kafka({ brokers: [broker(id).kafka], logLevel: logLevel.NOTHING }).admin();
const copiesOnDisk = (): string[] =>
  readdirSync(path.join(site.folder, "broker-1")).filter((name) => name.startsWith("set-aside"));
const recordsIn = (text: string): unknown[] =>
  text
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line) as unknown);
const untilIsr = (id: number) =>
  until(async () => (await site.status()).partitions.every(({ isr }) => isr.join() === String(id)));

async function produceJson(topic: string, lines: string): Promise<void> {
  expect(
    await site.run(["produce", topic, "--format", "json", "--bootstrap-server", broker(0).kafka], lines).told(),
  ).toMatchObject({ code: 0 });
}

/** Only broker 1 gets the second record. It returns after broker 2 has reused that offset. */
async function loseSecondRecord(): Promise<void> {
  const admin = adminAt(0);
  const configEntries = [
    { name: "unclean.leader.election.enable", value: "true" },
    { name: "min.insync.replicas", value: "1" },
  ];
  await admin.createTopics({
    topics: TOPICS.map((topic) => ({ topic, configEntries, replicaAssignment: [{ partition: 0, replicas: [1, 2] }] })),
  });
  await admin.disconnect();
  for (const topic of TOPICS) await site.produce(topic, ["first:kept"]);
  site.signal(2, "SIGSTOP");
  await untilIsr(1);
  for (const topic of TOPICS) await produceJson(topic, `${JSON.stringify(BINARY)}\n`);
  site.signal(1, "SIGSTOP");
  await site.untilOffline("removed");
  site.killBroker(2);
  await untilIsr(2);
  for (const topic of TOPICS) await produceJson(topic, `${JSON.stringify({ value: "new" })}\n`);
  const mover = adminAt(0);
  await mover.alterPartitionReassignments({
    topics: [{ topic: "removed", partitionAssignment: [{ partition: 0, replicas: [2, 0] }] }],
  });
  await mover.disconnect();
  await until(async () => (await site.partition("removed"))?.removed.length === 1);
  site.killBroker(1);
}

test("the records of a late replica are reported, exported, produced again and released", async () => {
  await site.started();
  await loseSecondRecord();
  await until(async () => (await site.status()).brokers[1]?.setAside?.copies === 2);
  const copies = await site.json<{ id: string }[]>("set-aside", "list");
  expect(copies).toMatchObject([
    { topic: "removed", broker: 1, from: 1, to: 2, reason: "removed" },
    { topic: "truncated", broker: 1, from: 1, to: 2, reason: "truncated" },
  ]);
  expect((await site.told("status")).out).toContain("set aside on broker 1");
  expect(await (await fetch(`${broker(1).http}/metrics`)).text()).toMatch(/^tidemark_set_aside_copies 2$/m);
  for (const topic of TOPICS) {
    const exported = await site.told("set-aside", "export", topic);
    expect(exported).toMatchObject({ code: 0, err: expect.stringContaining("exported 1 record") });
    await produceJson(topic, exported.out);
    expect(recordsIn((await site.told("consume", topic, "--format", "json")).out)).toMatchObject([
      { value: "kept" },
      { value: "new" },
      BINARY,
    ]);
  }

  expect(await site.told("set-aside", "release", "truncated")).toMatchObject({
    code: 1,
    err: expect.stringContaining("--id or --all"),
  });
  await site.json("set-aside", "release", "truncated", "--id", copies[1]!.id);
  expect(copiesOnDisk()).toHaveLength(1);
  await site.json("topics", "delete", "removed");
  await until(async () => (await site.status()).brokers.every(({ setAside }) => setAside === undefined));
  expect(copiesOnDisk()).toEqual([]);
});
