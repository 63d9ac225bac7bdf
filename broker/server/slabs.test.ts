import { createHash } from "node:crypto";
import { expect, test } from "@jest/globals";
import type { Offset, PartitionIndex } from "#base/ids.ts";
import { SlabPool } from "#base/slab-pool.ts";
import { settle } from "#base/testing/fake-clock.ts";
import { produce } from "#protocol/apis/00-produce.ts";
import { fetch } from "#protocol/apis/01-fetch.ts";
import { encodeRequest, joined } from "#protocol/frame.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { MemoryDisk } from "../storage/testing/memory-disk.ts";
import { Alone } from "../testing/alone.ts";

const VALUE = createHash("shake128", { outputLength: 50_000 }).digest("hex");
const PARTITION = 0 as PartitionIndex;
const START = 0 as Offset;

async function setUp(config: Record<string, string> = {}) {
  const slabs = new SlabPool({ limitBytes: 8 * 1024 * 1024, poisons: true });
  const disk = new MemoryDisk();
  const alone = new Alone(disk, { slabs, otherTopics: [{ name: "other", id: 2, config }] });
  await alone.start(1);
  const replica = alone.manager.getByName("t", PARTITION)!;
  const isStored = async (): Promise<boolean> => (await alone.fetch(0)).text.includes(VALUE);
  return { slabs, disk, alone, replica, log: replica.log, isStored };
}

function produceOf(name: string, acks: number) {
  const records = buildBatch([{ value: VALUE, timestamp: 1_000_000 }]);
  const topicData = [{ name, partitionData: [{ index: PARTITION, records }] }];
  return { transactionalId: null, acks, timeoutMs: 1000, topicData };
}

function fetchOf(minBytes: number, topic = "t") {
  const partitions = [{ partition: PARTITION, fetchOffset: START, partitionMaxBytes: 1_000_000 }];
  return { maxWaitMs: 500, minBytes, topics: [{ topic, partitions }], forgottenTopicsData: [] };
}

test("a large batch is served from its slab and then from disk, and an idle connection holds no slab", async () => {
  const { slabs, alone, log, isStored } = await setUp();
  await alone.produce([VALUE]);
  expect([await isStored(), slabs.usedBytes]).toEqual([true, 102_400]);
  log.setTailBytesMax(0);
  expect([await isStored(), slabs.usedBytes]).toEqual([true, 0]);
});

test("small batches take no slab", async () => {
  const { slabs, alone } = await setUp();
  await alone.produce(["x".repeat(10_000)]);
  expect(slabs.sizeBytes).toBe(0);
});

test("batches of 5 KB stay in their request's slab", async () => {
  const { slabs, alone, log } = await setUp();
  const value = VALUE.slice(0, 5000);
  const partition = { index: PARTITION, records: buildBatch([{ value, timestamp: 1_000_000 }]) };
  const topicData = [{ name: "t", partitionData: Array.from({ length: 6 }, () => partition) }];
  await alone.client.request(produce, 11, { ...produceOf("t", -1), topicData });
  expect(slabs.usedBytes).toBeGreaterThan(30_000);
  expect((await alone.fetch(5)).text).toContain(value);
  log.setTailBytesMax(0);
  expect(slabs.usedBytes).toBe(0);
});

test("with a full pool, batches are stored and served all the same", async () => {
  const { slabs, alone, log, isStored } = await setUp();
  const taken = Array.from({ length: 8 }, () => slabs.take(1024 * 1024));
  await alone.produce([VALUE]);
  log.setTailBytesMax(0);
  expect([await isStored(), taken.includes(null)]).toEqual([true, false]);
});

test("a reader without leases gets bytes that outlast the slab", async () => {
  const { slabs, alone, log } = await setUp();
  await alone.produce([VALUE]);
  const views = await log.read(START, { endOffset: log.logEnd, maxBytes: 1 });
  log.setTailBytesMax(0);
  expect([Buffer.concat(views).includes(VALUE), slabs.usedBytes]).toEqual([true, 0]);
});

test("a held batch is appended intact after its producer has disconnected", async () => {
  const { alone, replica, isStored } = await setUp();
  const client = alone.broker.connect();
  replica.writes.pauseAppends();
  client.tell(produce, 11, produceOf("t", 0));
  await settle();
  client.stream.destroy();
  await settle();
  replica.writes.resumeAppends();
  await alone.produce(["next"]);
  expect(await isStored()).toBe(true);
});

test("a batch keeps its slab until a thread has recompressed it", async () => {
  const { slabs, alone } = await setUp({ "compression.type": "gzip" });
  const { responses } = await alone.client.request(produce, 11, produceOf("other", -1));
  expect([responses[0]!.partitionResponses[0]!.errorCode, slabs.usedBytes]).toEqual([0, 0]);
});

test("responses behind a long poll stay intact when the log drops their batches", async () => {
  const { slabs, alone, log } = await setUp();
  await alone.produce([VALUE]);
  void alone.client.request(fetch, 12, fetchOf(1, "other"));
  const behind = alone.fetch(0);
  await settle();
  log.setTailBytesMax(0);
  await alone.broker.clock.advance(1000);
  expect([(await behind).text.includes(VALUE), slabs.usedBytes]).toEqual([true, 0]);
});

test("a disconnect releases the slabs of a long poll, an unsent response and an incomplete request", async () => {
  const { slabs, alone, log } = await setUp();
  await alone.produce([VALUE]);
  for (const minBytes of [500_000, 1]) void alone.client.request(fetch, 12, fetchOf(minBytes));
  const frame = joined(encodeRequest(produce, { version: 11, correlationId: 9, clientId: null }, produceOf("t", 1)));
  alone.client.send([frame.subarray(0, 50_000)]);
  await settle();
  log.setTailBytesMax(0);
  expect(slabs.usedBytes).toBe(2 * 102_400);
  alone.client.stream.destroy();
  await settle();
  expect(slabs.usedBytes).toBe(0);
});

test("a slab that the disk reads into outlasts the consumer's connection", async () => {
  const { slabs, disk, alone, log, isStored } = await setUp();
  await alone.produce([VALUE]);
  log.setTailBytesMax(0);
  await isStored();
  const stall = Promise.withResolvers<void>();
  disk.stall = stall.promise;
  void alone.fetch(0);
  await settle();
  alone.client.stream.destroy();
  await settle();
  expect(slabs.usedBytes).toBe(102_400);
  stall.resolve();
  await settle();
  expect(slabs.usedBytes).toBe(0);
});

test("a failed log releases its slabs when it closes", async () => {
  const { slabs, alone, log } = await setUp();
  await alone.produce([VALUE]);
  log.listen({});
  log.fail(new Error("the disk is gone"));
  await log.close();
  expect(slabs.usedBytes).toBe(0);
});
