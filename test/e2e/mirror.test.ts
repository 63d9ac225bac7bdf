import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, beforeAll, expect, jest, test } from "@jest/globals";
import { deleteRecords } from "#protocol/apis/21-delete-records.ts";
import type { Run } from "#testing/tidemark.ts";
import { until } from "#testing/until.ts";
import { Kafka, logLevel } from "kafkajs";
import { AdminClient } from "../../client/admin/admin-client.ts";
import { failMirrors } from "../../client/admin/mirror-requests.ts";
import { type MirroredTopic, mirrorStatus } from "../../client/admin/mirror-status.ts";
import { createTopics } from "#protocol/apis/19-create-topics.ts";
import { directDial } from "../../client/network/dial.ts";
import { copyLiveFolder } from "../harness/copy-live-folder.ts";
import { LiveSite, linesOf } from "../harness/live-site.ts";

jest.setTimeout(120_000);

const [source, target] = [new LiveSite(), new LiveSite()];
const snapshot = mkdtempSync(path.join(tmpdir(), "tidemark-mirror-"));
const admins: AdminClient[] = [];
let sourceRun: Run;
let targetAdmin: AdminClient;

function adminOf(site: LiveSite): AdminClient {
  const name = site.clusterFile().bootstrap;
  admins.push(new AdminClient({ brokers: name.split(","), name, dial: directDial, security: {}, close() {} }));
  return admins.at(-1)!;
}

const startMirror = (...args: string[]): Run =>
  target.run(["mirror", "run", "--data", target.folder, "--from", source.clusterFile().bootstrap, ...args]);

const create = (name: string, numPartitions = 1) =>
  adminOf(source).request(createTopics, {
    topics: [{ name, numPartitions, replicationFactor: 1, assignments: [], configs: [] }],
    timeoutMs: 15_000,
    validateOnly: false,
  });

const deleteBefore = (name: string, offset: number) =>
  adminOf(source).request(deleteRecords, {
    topics: [{ name, partitions: [{ partitionIndex: 0, offset }] }],
    timeoutMs: 15_000,
  });

const statusOf = async (topic: string): Promise<MirroredTopic | undefined> =>
  (await mirrorStatus(targetAdmin, [topic]))?.topics[0];

/** Waits until the high watermarks of the target's partitions add up to `total`. */
const copied = (topic: string, total: number): Promise<void> =>
  until(async () => (await statusOf(topic))?.partitions.reduce((sum, one) => sum + one.highWatermark, 0) === total);

const failureOf = async (topic: string): Promise<string> =>
  (await until(`${topic} fails`, async () => (await statusOf(topic))?.mirror?.failure)).reason;

async function expectEqual(topic: string, ...args: string[]): Promise<string[]> {
  const [expected, actual] = await Promise.all(
    [source, target].map(async (site) => {
      const { out } = await site.told("consume", topic, "--format", "%p %o %T %k %v %h\\n", ...args);
      return out.split("\n").slice(0, -1).sort();
    }),
  );
  expect(actual).toEqual(expected);
  return actual!;
}

async function transact(topic: string, outcomes: readonly ("commit" | "abort" | "open")[]): Promise<void> {
  const kafka = new Kafka({ brokers: source.clusterFile().bootstrap.split(","), logLevel: logLevel.NOTHING });
  const producer = kafka.producer({ transactionalId: topic, maxInFlightRequests: 1, idempotent: true });
  await producer.connect();
  for (const outcome of outcomes) {
    const transaction = await producer.transaction();
    await transaction.send({ topic, messages: [{ value: outcome, partition: 0, headers: { a: "b" } }] });
    if (outcome !== "open") await transaction[outcome]();
  }
  await producer.disconnect();
}

beforeAll(async () => {
  [sourceRun] = await Promise.all([source.started("--brokers", "1"), target.started("--brokers", "1")]);
  targetAdmin = adminOf(target);
  await create("orders", 3);
  for (const name of ["trimmed", "open", "recreated", "shorter", "rewritten"]) await create(name);
});

afterAll(async () => {
  for (const admin of admins) admin.close();
  await Promise.all([source.dispose(), target.dispose()]);
  rmSync(snapshot, { recursive: true });
});

test("a wrong source gets one line", async () => {
  const from = (address: string) => target.told("mirror", "run", "--from", address);
  const [closed, itself] = await Promise.all([from("127.0.0.1:0"), from(target.clusterFile().bootstrap)]);
  expect(closed).toMatchObject({ code: 1, err: expect.stringMatching(/^tidemark: cannot connect to the source.*\n$/) });
  expect(itself).toMatchObject({ code: 1, err: expect.stringContaining("is the target cluster itself") });
});

test("two processes at once copy records and transactions with their offsets, from any log start", async () => {
  await Promise.all([
    source.produce("orders", linesOf(300), "--compression", "zstd"),
    source.produce("trimmed", linesOf(10)),
    transact("orders", ["commit", "abort", "commit"]),
    transact("open", ["open"]),
  ]);
  await deleteBefore("trimmed", 4);
  const mirrors = [startMirror("--topics", "*,missing"), startMirror()];
  await mirrors[0]!.says("no topic of the source matches a pattern");
  await source.produce("orders", linesOf(300));
  await Promise.all([copied("orders", 606), copied("trimmed", 10), copied("open", 1)]);
  await until(async () => (await statusOf("trimmed"))?.partitions[0]?.logStart === 4);
  expect(await expectEqual("orders")).toHaveLength(602);
  expect(await expectEqual("orders", "--uncommitted")).toHaveLength(603);
  expect(await expectEqual("trimmed")).toHaveLength(6);
  expect(await target.json("transactions", "hanging")).toEqual([]);

  // The next test resets the source to this state.
  copyLiveFolder(source.folder, snapshot);
  await Promise.all(["shorter", "rewritten"].map((topic) => source.produce(topic, linesOf(5))));
  await Promise.all([copied("shorter", 5), copied("rewritten", 5)]);
  expect(await Promise.all(mirrors.map((mirror) => target.stop(mirror)))).toEqual([0, 0]);
});

test("topics that the source changed during a downtime fail and stay readable, and others continue", async () => {
  await source.stop(sourceRun);
  rmSync(source.folder, { recursive: true });
  cpSync(snapshot, source.folder, { recursive: true });
  await source.started("--brokers", "1");
  await source.json("topics", "delete", "recreated");
  await create("recreated");
  await Promise.all(["rewritten", "trimmed", "open", "orders"].map((topic) => source.produce(topic, linesOf(9, 100))));
  await Promise.all([deleteBefore("trimmed", 19), deleteBefore("open", 1 + 9)]);
  // Version 0.4.0 stored this failure while the source restarted.
  const { topicId } = (await statusOf("orders"))!;
  await failMirrors(targetAdmin, [{ topicId, reason: "SourceTopicDeleted", message: "the topic was deleted" }]);

  const mirror = startMirror();
  expect(await Promise.all(["recreated", "shorter", "rewritten"].map(failureOf))).toEqual([
    "SourceTopicRecreated",
    "SourceTruncated",
    "SourceTruncated",
  ]);
  await mirror.says('"toOffset":19');
  await Promise.all([copied("orders", 615), copied("trimmed", 19), copied("open", 10)]);
  expect((await statusOf("open"))?.partitions[0]?.hasOpenTransaction).toBe(false);
  expect(await target.consume("rewritten")).toEqual(linesOf(5));
  expect(await expectEqual("orders")).toHaveLength(611);
});
