import { expect, test } from "@jest/globals";
import type { Offset, PartitionIndex } from "#base/ids.ts";
import { settle } from "#base/testing/fake-clock.ts";
import { produce } from "#protocol/apis/00-produce.ts";
import { fetch } from "#protocol/apis/01-fetch.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { NO_LISTENER } from "../handlers/handler.ts";
import { LISTENER, TestBroker } from "../testing/test-broker.ts";

const DEFAULTS = { partitions: 2, valueBytes: 100, maxWaitMs: 500, maxBytes: 2_000_000, partitionMaxBytes: 1_000_000 };

function setUp(changes: Partial<typeof DEFAULTS> = {}, { runningShare = 1, listener = LISTENER } = {}) {
  const { partitions, valueBytes, maxWaitMs, maxBytes, partitionMaxBytes } = { ...DEFAULTS, ...changes };
  let demandMs = 0;
  const eventLoopDemand = () => ({ cpuMs: runningShare * demandMs, cpuWaitMs: (1 - runningShare) * demandMs });
  const broker = new TestBroker({ eventLoopDemand });
  const client = broker.connect(listener);
  for (const replica of broker.addTopic({ name: "t", id: 1, partitions: 3 }).slice(0, partitions)) {
    for (const timestamp of [1, 2]) replica.append(buildBatch([{ value: "v".repeat(valueBytes), timestamp }]));
    replica.commit();
  }
  const listed = [0, 1, 2].map((at) => ({
    partition: at as PartitionIndex,
    fetchOffset: 0 as Offset,
    partitionMaxBytes,
  }));
  const topics = [{ topic: "t", partitions: listed }];
  const request = { maxWaitMs, minBytes: 1, maxBytes, topics, forgottenTopicsData: [] };
  /** The time until the response to one fetch. */
  async function fetchMs(): Promise<number> {
    const startMs = broker.clock.monotonic();
    const responses: unknown[] = [];
    void client.request(fetch, 12, request).then((response) => responses.push(response));
    await settle();
    while (responses.length === 0) await broker.clock.advance(1);
    return broker.clock.monotonic() - startMs;
  }
  /** For each share of a core, the delay of a prompt second fetch after 100 ms at that load. */
  async function delaysAt(...shares: number[]): Promise<number[]> {
    const delays = [];
    for (const share of shares) {
      await broker.clock.advance(100);
      demandMs += share * (100 + (delays.at(-1) ?? 0));
      expect(await fetchMs()).toBe(0);
      delays.push(await fetchMs());
    }
    return delays;
  }
  return { broker, client, fetchMs, delaysAt };
}

test("the interval between a consumer's fetches grows to 8 ms under saturation, and ends with it", async () => {
  expect(await setUp().delaysAt(0.3, 0.8, 1, 1, 1, 0.6, 0.6)).toEqual([0, 0, 4, 8, 8, 4, 0]);
});

test.each([
  [0.7, [4, 8]],
  [0.5, [0, 0]],
])("a saturated broker that gets %d of a core delays fetches by %j ms", async (runningShare, delays) => {
  expect(await setUp({}, { runningShare }).delaysAt(1, 1)).toEqual(delays);
});

test("a saturated broker does not delay the fetches of the HTTP API", async () => {
  expect(await setUp({}, { listener: NO_LISTENER }).delaysAt(1, 1)).toEqual([0, 0]);
});

test("the time that a consumer takes between its fetches counts towards the interval", async () => {
  const { broker, fetchMs, delaysAt } = setUp();
  await delaysAt(1, 1);
  await broker.clock.advance(5);
  expect(await fetchMs()).toBe(3);
});

test.each([
  ["gets records of a single partition", { partitions: 1 }],
  ["is behind because of its partition limit", { partitionMaxBytes: 200 }],
  ["is behind because of its response limit", { partitions: 3, maxBytes: 700 }],
  ["gets large responses", { valueBytes: 140_000 }],
  ["has a max.wait below 100 ms", { maxWaitMs: 99 }],
])("a saturated broker does not delay a consumer that %s", async (_name, changes) => {
  expect(await setUp(changes).delaysAt(1, 1)).toEqual([0, 0]);
});

test("a saturated broker does not delay a connection that also produces", async () => {
  const { client, delaysAt } = setUp();
  await client.request(produce, 11, { transactionalId: null, acks: 1, timeoutMs: 1000, topicData: [] });
  expect(await delaysAt(1, 1)).toEqual([0, 0]);
});

test("a saturated broker does not delay a consumer that has a quota", async () => {
  const { broker, delaysAt } = setUp();
  broker.apply({ quotas: [{ entity: { user: null }, values: { consumer_byte_rate: 1e9 } }] });
  expect(await delaysAt(1, 1)).toEqual([0, 0]);
});
