import { describe, expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import type { PartitionIndex } from "#base/ids.ts";
import type { StorageVerdict } from "#contract/tenant-storage.ts";
import { produce } from "#protocol/apis/00-produce.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import type { BatchOptions } from "#protocol/records/record-batch-writer.ts";
import type { ProducerStates } from "../../storage/producers/producer-state.ts";
import { TestBroker } from "../../testing/test-broker.ts";

const { NONE, KAFKA_STORAGE_ERROR } = kafkaErrors;

/** Namespace team has topics plain and compacted, and namespace other has topic other. */
function brokerWith(verdict: StorageVerdict, otherVerdict: StorageVerdict = "ok"): TestBroker {
  const broker = new TestBroker();
  for (const [index, name] of ["plain", "compacted", "other"].entries()) {
    broker.addTopic({ name, id: index + 1, config: name === "compacted" ? { "cleanup.policy": "compact" } : {} });
    const isOther = name === "other";
    const budget = { verdict: isOther ? otherVerdict : verdict, segmentBytes: 1024 * 1024 };
    broker.apply({ topics: [{ ...broker.image.topicByName(name)!, madeIn: isOther ? "other" : "team", budget }] });
  }
  return broker;
}

interface Sent extends BatchOptions {
  readonly values: readonly (string | null)[];
  readonly key?: string;
}

/** On a new connection. */
async function send(broker: TestBroker, name: string, { values, key = "k", ...options }: Sent) {
  const records = buildBatch(
    values.map((value) => ({ key, value, timestamp: 1 })),
    options,
  );
  const topicData = [{ name, partitionData: [{ index: 0 as PartitionIndex, records }] }];
  const request = { transactionalId: null, acks: 1, timeoutMs: 1000, topicData };
  const { responses, throttleTimeMs } = await broker.connect().request(produce, 11, request);
  return { ...responses[0]!.partitionResponses[0]!, throttleTimeMs };
}

const LARGE = "v".repeat(900_000);

test("near the budget, a tenant's topics share one rate, and other tenants have their own", async () => {
  const broker = brokerWith("throttled", "throttled");
  const responses = [];
  for (const name of ["plain", "compacted", "other"]) responses.push(await send(broker, name, { values: [LARGE] }));
  expect(responses).toMatchObject([0, 717, 0].map((throttleTimeMs) => ({ errorCode: NONE, throttleTimeMs })));
});

test("near the budget, throttling ends 10 s after the last write, however much was written", async () => {
  const broker = brokerWith("throttled");
  for (let count = 0; count < 14; count++) await send(broker, "plain", { values: [LARGE] });
  expect(await send(broker, "plain", { values: [LARGE] })).toMatchObject({ throttleTimeMs: 10_000 });
  await broker.clock.advance(10_001);
  expect(await send(broker, "plain", { values: ["v"] })).toMatchObject({ errorCode: NONE, throttleTimeMs: 0 });
});

describe("above the budget", () => {
  test("a write gets the error of a full disk, and another tenant is not affected", async () => {
    const broker = brokerWith("exceeded");
    expect(await send(broker, "plain", { values: ["v"] })).toMatchObject({
      errorCode: KAFKA_STORAGE_ERROR,
      errorMessage: expect.stringContaining("exceeds its storage budget"),
    });
    await send(broker, "other", { values: [LARGE] });
    expect(await send(broker, "other", { values: [LARGE] })).toMatchObject({ errorCode: NONE, throttleTimeMs: 0 });
  });

  test.each(["none", "gzip"] as const)("only tombstones are written, with compression %s", async (compression) => {
    const broker = brokerWith("exceeded");
    const codes = [];
    for (const values of [[null, null], [null, "v"], [""]]) {
      codes.push((await send(broker, "compacted", { values, compression })).errorCode);
    }
    codes.push((await send(broker, "plain", { values: [null], compression })).errorCode);
    expect(codes).toEqual([NONE, KAFKA_STORAGE_ERROR, KAFKA_STORAGE_ERROR, KAFKA_STORAGE_ERROR]);
  });

  test("a tombstone does not overtake a rejected batch of a producer that the partition does not know", async () => {
    const broker = new TestBroker();
    const [replica] = broker.addTopic({ name: "t", id: 1, config: { "cleanup.policy": "compact" } });
    const budget = { verdict: "exceeded", segmentBytes: 1024 * 1024 } as const;
    broker.apply({ topics: [{ ...broker.image.topicByName("t")!, madeIn: "team", budget }] });
    const sendAt = async (baseSequence: number, value: string | null) =>
      (await send(broker, "t", { values: [value], producer: { id: 7, epoch: 0, baseSequence } })).errorCode;
    expect([await sendAt(0, "v"), await sendAt(1, null)]).toEqual([KAFKA_STORAGE_ERROR, KAFKA_STORAGE_ERROR]);
    expect(await sendAt(0, null)).toBe(NONE);
    // A FakeReplica does not record the producers of its batches.
    const { bytes, baseOffset } = replica!.kept[0]!;
    (replica!.log.producers as ProducerStates).update(bytes, 0, { lastOffset: baseOffset, nowMs: 0 });
    expect(await sendAt(1, null)).toBe(NONE);
  });

  test("many connections cannot exceed the rate of tombstones", async () => {
    const broker = brokerWith("exceeded");
    const sendKey = async () => (await send(broker, "compacted", { values: [null], key: LARGE })).errorCode;
    expect([await sendKey(), await sendKey(), await sendKey()]).toEqual([NONE, NONE, KAFKA_STORAGE_ERROR]);
    await broker.clock.advance(5000);
    expect(await sendKey()).toBe(NONE);
  });
});
