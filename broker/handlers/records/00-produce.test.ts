import { describe, expect, jest, test } from "@jest/globals";
import type { Offset, PartitionIndex, TimestampMs } from "#base/ids.ts";
import { settle } from "#base/testing/fake-clock.ts";
import type { FakeReplica } from "../../testing/fake-replica.ts";
import { TestBroker, type TopicSpec } from "../../testing/test-broker.ts";
import type { TestClient } from "../../testing/test-client.ts";
import { produce } from "#protocol/apis/00-produce.ts";
import { hasValidCrc, stampMaxTimestamp, withBody } from "#protocol/records/record-batch.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";

const NOW = 1_000_000;
const record = (value: string) => ({ key: null, value, timestamp: NOW });
const batchOf = (...values: string[]): Buffer => buildBatch(values.map(record));

interface Options {
  readonly version?: number;
  readonly acks?: number;
  readonly timeoutMs?: number;
  readonly topic?: string;
  readonly partition?: number;
  readonly transactionalId?: string | null;
}

const requestOf = (records: Uint8Array | null, options: Options) => ({
  transactionalId: options.transactionalId ?? null,
  acks: options.acks ?? -1,
  timeoutMs: options.timeoutMs ?? 1000,
  topicData: [
    { name: options.topic ?? "t", partitionData: [{ index: (options.partition ?? 0) as PartitionIndex, records }] },
  ],
});

async function send(client: TestClient, records: Uint8Array | null, options: Options = {}) {
  const answer = await client.request(produce, options.version ?? 11, requestOf(records, options));
  return { ...answer.responses[0]!.partitionResponses[0]!, nodeEndpoints: answer.nodeEndpoints };
}

function setUp(spec: Partial<TopicSpec> = {}): { broker: TestBroker; client: TestClient; replica: FakeReplica } {
  const broker = new TestBroker();
  const [replica] = broker.addTopic({ name: "t", id: 1, ...spec });
  return { broker, client: broker.connect(), replica: replica! };
}

test("a batch blocks its producer except after a pause, or within 32 requests of a pipelined one", async () => {
  const { broker, client, replica } = setUp();
  await broker.clock.advance(21);
  jest.spyOn(replica.writes, "whenCommitted").mockImplementation((_offset, _options, done) => done(0));
  const append = jest.spyOn(replica.writes, "append");
  await Promise.all([send(client, batchOf("a")), send(client, batchOf("b"))]);
  for (let count = 0; count < 32; count++) await send(client, batchOf("c"));
  await send(client, batchOf("d"), { acks: 1 });
  await broker.clock.advance(21);
  await send(client, batchOf("e"));
  const blocked = append.mock.calls.map(([, options]) => options?.blocksProducer);
  expect(blocked).toEqual([...Array(33).fill(false), true, false, false]);
});

describe("a compacted topic's batch that is too large to decompress on the event loop", () => {
  const large = (key: string | null) => ({ key, value: Buffer.alloc(9 * 1024 * 1024), timestamp: NOW });

  test.each(["gzip", "zstd", "lz4", "snappy"] as const)(
    "is checked later, and order holds (%s)",
    async (compression) => {
      const { client } = setUp({ config: { "cleanup.policy": "compact" } });
      const small = buildBatch([{ key: "k", value: "v", timestamp: NOW }]);
      const batches = [buildBatch([large("k")], { compression }), buildBatch([large(null)], { compression }), small];
      const topicData = [
        { name: "t", partitionData: batches.map((records) => ({ index: 0 as PartitionIndex, records })) },
      ];
      const first = client.request(produce, 11, { transactionalId: null, acks: 1, timeoutMs: 1000, topicData });
      expect(await send(client, small, { acks: 1 })).toMatchObject({ errorCode: 0, baseOffset: 2 });
      expect((await first).responses[0]?.partitionResponses).toMatchObject([
        { errorCode: 0, baseOffset: 0 },
        { errorCode: 87, recordErrors: [{ batchIndex: 0 }] },
        { errorCode: 0, baseOffset: 1 },
      ]);
    },
  );
});

describe("acks", () => {
  test.each([3, 11])("all: responds only when everything is committed (v%i)", async (version) => {
    const { client, replica } = setUp();
    let answered = false;
    const answer = send(client, batchOf("a", "b"), { version }).then((it) => {
      answered = true;
      return it;
    });
    await settle();
    expect([answered, replica.logEnd]).toEqual([false, 2]);
    replica.commit(1 as Offset);
    await settle();
    expect(answered).toBe(false);
    replica.commit();
    expect(await answer).toMatchObject({ errorCode: 0, baseOffset: 0, logAppendTimeMs: -1 });
  });

  test("1: responds when the leader has the batch, before it is committed", async () => {
    const { client, replica } = setUp();
    expect(await send(client, batchOf("a"), { acks: 1 })).toMatchObject({ errorCode: 0, baseOffset: 0 });
    expect(await send(client, batchOf("b"), { acks: 1 })).toMatchObject({ errorCode: 0, baseOffset: 1 });
    expect(replica.highWatermark).toBe(0);
  });

  test("0: appends without a response", async () => {
    const { client, replica } = setUp();
    client.tell(produce, 11, requestOf(batchOf("a"), { acks: 0 }));
    await settle();
    expect([replica.logEnd, client.received.length, client.isClosed]).toEqual([1, 0, false]);
  });

  test("0: an error closes the connection, after the responses to earlier requests", async () => {
    const { client, replica } = setUp();
    const earlier = send(client, batchOf("a"));
    await settle();
    replica.refusal = 6;
    client.tell(produce, 11, requestOf(batchOf("b"), { acks: 0 }));
    await settle();
    expect(client.isClosed).toBe(false);
    replica.commit();
    expect((await earlier).errorCode).toBe(0);
    await client.closed();
  });

  test("of any other value are rejected with INVALID_REQUIRED_ACKS", async () => {
    const { client, replica } = setUp();
    expect((await send(client, batchOf("a"), { acks: 2 })).errorCode).toBe(21);
    expect(replica.logEnd).toBe(0);
  });

  test("all: a timeout is REQUEST_TIMED_OUT, a shrunken ISR NOT_ENOUGH_REPLICAS_AFTER_APPEND", async () => {
    const { broker, client, replica } = setUp();
    const late = send(client, batchOf("a"), { timeoutMs: 500 });
    await broker.clock.advance(600);
    expect(await late).toMatchObject({ errorCode: 7, baseOffset: -1 });
    const shrunken = send(client, batchOf("b"));
    await settle();
    replica.fail(20);
    expect((await shrunken).errorCode).toBe(20);
    expect(replica.logEnd).toBe(2);
  });

  test("all: a duplicate gets its original offset once that is committed", async () => {
    const { client, replica } = setUp();
    const first = send(client, batchOf("a"));
    await settle();
    replica.duplicate = { baseOffset: 0 as Offset, lastOffset: 0 as Offset };
    const second = send(client, batchOf("a"));
    await settle();
    expect(client.openCount).toBe(2);
    replica.commit();
    expect((await first).baseOffset).toBe(0);
    expect(await second).toMatchObject({ errorCode: 0, baseOffset: 0 });
    expect(replica.logEnd).toBe(1);
  });

  test("all: a duplicate of a committed batch is rejected if the log cannot read that batch", async () => {
    const { client, replica } = setUp();
    replica.append(batchOf("a"));
    replica.commit();
    replica.duplicate = { baseOffset: 0 as Offset, lastOffset: 0 as Offset };
    replica.retriedCode = 56;
    expect(await send(client, batchOf("a"))).toMatchObject({ errorCode: 56, baseOffset: -1 });
  });
});

describe("order", () => {
  test("requests of one connection are appended in arrival order, without waiting for acks", async () => {
    const { client, replica } = setUp();
    const answers = ["a", "b", "c"].map((value) => send(client, batchOf(value)));
    await settle();
    expect(replica.logEnd).toBe(3);
    replica.commit();
    expect((await Promise.all(answers)).map(({ baseOffset }) => baseOffset)).toEqual([0, 1, 2]);
  });

  test("held batches are appended in order when the hold ends", async () => {
    const { client, replica } = setUp();
    replica.isHeld = true;
    const answers = ["a", "b"].map((value) => send(client, batchOf(value), { acks: 1 }));
    await settle();
    expect(replica.logEnd).toBe(0);
    replica.release();
    expect((await Promise.all(answers)).map(({ baseOffset }) => baseOffset)).toEqual([0, 1]);
    // The chunk they came in has other content by then.
    expect(replica.kept.map(({ bytes }) => hasValidCrc(bytes, 0))).toEqual([true, true]);
  });

  test("a held batch of a disconnected client is not appended, unless it has acks=0", async () => {
    const { client, broker, replica } = setUp();
    replica.isHeld = true;
    const other = broker.connect();
    void send(client, batchOf("a"));
    other.tell(produce, 11, requestOf(batchOf("b"), { acks: 0 }));
    await settle();
    client.stream.destroy();
    other.stream.destroy();
    await settle();
    replica.release();
    expect(replica.logEnd).toBe(1);
  });
});

describe("leadership", () => {
  test("an unknown topic or partition is UNKNOWN_TOPIC_OR_PARTITION", async () => {
    const { client } = setUp();
    expect((await send(client, batchOf("a"), { topic: "nope" })).errorCode).toBe(3);
    expect((await send(client, batchOf("a"), { partition: 9 })).errorCode).toBe(3);
    expect((await send(client, batchOf("a"), { partition: -1 })).errorCode).toBe(3);
  });

  test("the response includes the new leader and its address from v10", async () => {
    const { client } = setUp({ leader: 2 });
    const answer = await send(client, batchOf("a"));
    expect(answer.errorCode).toBe(6);
    expect(answer.currentLeader).toEqual({ leaderId: 2, leaderEpoch: 5 });
    expect(answer.nodeEndpoints).toEqual([{ nodeId: 2, host: "host-2", port: 9002, rack: "r2" }]);
    const old = await send(client, batchOf("a"), { version: 9 });
    expect([old.errorCode, old.nodeEndpoints]).toEqual([6, []]);
  });

  test("a partition that is not on this broker is reported as led by another broker", async () => {
    const { client } = setUp({ leader: 3, replicas: [2, 3] });
    const answer = await send(client, batchOf("a"));
    expect([answer.errorCode, answer.currentLeader.leaderId]).toEqual([6, 3]);
  });

  test.each([19, 45, 47])("error %i of the replica is passed on, with no offset", async (code) => {
    const { client, replica } = setUp();
    replica.refusal = code;
    expect(await send(client, batchOf("a"))).toMatchObject({ errorCode: code, baseOffset: -1 });
  });
});

describe("a batch", () => {
  test("with a wrong CRC is CORRUPT_MESSAGE", async () => {
    const { client, replica } = setUp();
    const batch = batchOf("abc");
    batch[batch.length - 2]! ^= 1;
    const answer = await send(client, batch);
    expect([answer.errorCode, replica.logEnd]).toEqual([2, 0]);
    expect(answer.errorMessage).toContain("CRC");
  });

  test.each([0, 1])("of magic %i is rejected", async (magic) => {
    const { client } = setUp();
    const batch = batchOf("a");
    batch[16] = magic;
    expect((await send(client, batch)).errorCode).toBe(87);
  });

  test("that is missing, empty, or one of two is INVALID_RECORD", async () => {
    const { client } = setUp();
    expect((await send(client, null)).errorCode).toBe(87);
    expect((await send(client, new Uint8Array(0))).errorCode).toBe(87);
    expect((await send(client, Buffer.concat([batchOf("a"), batchOf("b")]))).errorCode).toBe(87);
  });

  test("larger than max.message.bytes is MESSAGE_TOO_LARGE, larger than a segment RECORD_LIST_TOO_LARGE", async () => {
    const { client } = setUp({ config: { "max.message.bytes": "3000", "segment.bytes": "2000" } });
    expect((await send(client, batchOf("x".repeat(4000)))).errorCode).toBe(10);
    expect((await send(client, batchOf("x".repeat(2500)))).errorCode).toBe(18);
    expect((await send(client, batchOf("x".repeat(100)), { acks: 1 })).errorCode).toBe(0);
  });

  test("with a timestamp out of range is INVALID_TIMESTAMP, except under LogAppendTime", async () => {
    const early = buildBatch([{ value: "a", timestamp: 10 }]);
    const strict = setUp({ config: { "message.timestamp.before.max.ms": "1000" } });
    expect((await send(strict.client, early)).errorCode).toBe(32);
    const future = buildBatch([{ value: "a", timestamp: NOW + 3_600_001 }]);
    expect((await send(strict.client, future)).errorCode).toBe(32);
    const lax = setUp({
      config: { "message.timestamp.before.max.ms": "1000", "message.timestamp.type": "LogAppendTime" },
    });
    expect((await send(lax.client, early, { acks: 1 })).errorCode).toBe(0);
  });

  test.each(["none", "gzip", "snappy", "lz4", "zstd"] as const)(
    "with a timestamp out of range that its header does not show is INVALID_TIMESTAMP (%s)",
    async (compression) => {
      const limits = { "message.timestamp.before.max.ms": "1000", "message.timestamp.after.max.ms": "1000" };
      const named = async (key: keyof typeof limits, timestamps: number[]): Promise<[number, number[]]> => {
        const records = timestamps.map((timestamp) => ({ value: "a", timestamp }));
        const batch = buildBatch(records, { compression });
        // kafkajs sends the timestamp of the last record.
        stampMaxTimestamp(batch, 0, timestamps.at(-1) as TimestampMs);
        const answer = await send(setUp({ config: { [key]: limits[key] } }).client, batch, { acks: 1 });
        return [answer.errorCode, answer.recordErrors.map(({ batchIndex }) => batchIndex)];
      };
      expect(await named("message.timestamp.before.max.ms", [NOW, NOW - 1001, NOW])).toEqual([32, [1]]);
      expect(await named("message.timestamp.before.max.ms", [NOW, -1, NOW - 1001, NOW])).toEqual([32, [2]]);
      expect(await named("message.timestamp.before.max.ms", [NOW, -1, NOW - 1000, NOW])).toEqual([0, []]);
      expect(await named("message.timestamp.after.max.ms", [NOW, NOW + 1001, NOW])).toEqual([32, [1]]);
      expect(await named("message.timestamp.after.max.ms", [NOW, NOW + 1000, NOW])).toEqual([0, []]);
    },
  );

  test("that is compressed and exceeds the default timestamp limit has its invalid records named", async () => {
    const batch = buildBatch([record("a"), { value: "b", timestamp: NOW + 3_600_001 }], { compression: "gzip" });
    expect(await send(setUp().client, batch)).toMatchObject({ errorCode: 32, recordErrors: [{ batchIndex: 1 }] });
  });

  test.each([
    {},
    { "message.timestamp.after.max.ms": "7200000" },
    { "message.timestamp.before.max.ms": "1000", "message.timestamp.type": "LogAppendTime" },
  ])("is not decompressed with the settings %j", async (config) => {
    const unreadable = withBody(buildBatch([record("a")], { compression: "gzip" }), 0, { body: Uint8Array.of(1) });
    expect((await send(setUp({ config }).client, unreadable, { acks: 1 })).errorCode).toBe(0);
  });

  test("is rejected if it is a control batch, or transactional without a transactional id", async () => {
    const { client } = setUp();
    const producer = { id: 1, epoch: 0, baseSequence: 0 };
    const transactional = buildBatch([record("a")], { isTransactional: true, producer });
    expect((await send(client, transactional)).errorCode).toBe(53);
    const control = buildBatch([record("a")], { isControl: true });
    expect((await send(client, control)).errorCode).toBe(87);
  });

  test.each(["none", "lz4"] as const)(
    "without a key is refused by a compacted topic, and every such record named (%s)",
    async (how) => {
      const { client, replica } = setUp({ config: { "cleanup.policy": "compact,delete" } });
      const keyed = { key: "k", value: "a", timestamp: NOW };
      const answer = await send(client, buildBatch([keyed, record("b"), keyed, record("c")], { compression: how }));
      expect(answer).toMatchObject({ errorCode: 87, baseOffset: -1 });
      const why = "a record for a compacted topic must have a key";
      expect(answer.recordErrors).toEqual([1, 3].map((batchIndex) => ({ batchIndex, batchIndexErrorMessage: why })));
      expect(replica.logEnd).toBe(0);
      const sent = send(client, buildBatch([keyed, keyed], { compression: how }), { acks: 1 });
      expect(await sent).toMatchObject({ errorCode: 0 });
    },
  );

  test("compressed with zstd needs version 7", async () => {
    const { client } = setUp();
    const batch = buildBatch([record("a")], { compression: "zstd" });
    expect((await send(client, batch, { version: 6, acks: 1 })).errorCode).toBe(76);
    expect((await send(client, batch, { version: 7, acks: 1 })).errorCode).toBe(0);
  });
});

test("each partition of a request has its own outcome, and the response waits for all", async () => {
  const { broker, client, replica } = setUp();
  const [second] = broker.addTopic({ name: "u", id: 2 });
  second!.refusal = 19;
  const answer = client.request(produce, 9, {
    transactionalId: null,
    acks: -1,
    timeoutMs: 1000,
    topicData: [
      { name: "u", partitionData: [{ index: 0 as PartitionIndex, records: batchOf("x") }] },
      {
        name: "t",
        partitionData: [
          { index: 0 as PartitionIndex, records: batchOf("y") },
          { index: 4 as PartitionIndex, records: batchOf("z") },
        ],
      },
    ],
  });
  await settle();
  replica.commit();
  const { responses } = await answer;
  const codes = responses.map(({ name, partitionResponses }) => [name, partitionResponses.map((one) => one.errorCode)]);
  expect(codes).toEqual([
    ["u", [19]],
    ["t", [0, 3]],
  ]);
});
