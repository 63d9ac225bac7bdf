import { randomBytes } from "node:crypto";
import { afterEach, beforeEach, describe, expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import type { Offset, PartitionEpoch } from "#base/ids.ts";
import { topicIdText } from "#base/topic-id-text.ts";
import {
  DEAD_LETTER_COPY_KEY,
  DEAD_LETTER_CREATE_KEY,
  DEAD_LETTER_ENABLE_KEY,
  DEAD_LETTER_TOPIC_KEY,
} from "#contract/keys/dead-letter-keys.ts";
import { BATCH_HEADER_BYTES } from "#protocol/records/record-batch.ts";
import { HEADERS_MAX, recordsOf } from "#protocol/records/record-batch-records.ts";
import { RecordBatchWriter } from "#protocol/records/record-batch-writer.ts";
import { acknowledgeTypes } from "../groups/share/delivery/share-partition-state.ts";
import { Meter } from "../quotas/meter.ts";
import { addTenantUser } from "../testing/tenant-users.ts";
import { idOf } from "../testing/test-broker.ts";
import { KEY, LetterScene, OPT_IN } from "./testing/letter-scene.ts";

const { accept, release, reject, gap } = acknowledgeTypes;
const COPIES = { [DEAD_LETTER_COPY_KEY]: "true" };
const DROPPED = "__dlq.errors.dropped";
const REASON = "__dlq.errors.dropped.reason";
/** Long enough for a wait to be reported, and for a retry after the longest backoff. */
const RETRIES_MS = 20_000;

let scene: LetterScene;

function begin(...options: ConstructorParameters<typeof LetterScene>): void {
  scene = new LetterScene(...options);
}

const headersOf = (...pairs: (readonly [string, string | null])[]): { key: string; value: string | null }[] =>
  pairs.map(([key, value]) => ({ key, value }));

const reasons = (): unknown[] => scene.letters.map(({ headers }) => headers[REASON]);

function rejectBatchesAbove(sizeBytes: number): void {
  const { ask } = scene.broker;
  scene.broker.ask = (id, question) => {
    const [{ partitionData }] = question.body["topicData"] as [{ partitionData: [{ records: Uint8Array }] }];
    scene.destination!.refusal = partitionData[0].records.length > sizeBytes ? kafkaErrors.MESSAGE_TOO_LARGE : 0;
    return ask(id, question);
  };
}

afterEach(() => expect(scene.broker.bugs).toEqual([]));

test("dead letters wait while their topic's tenant is above its storage budget", async () => {
  begin();
  scene.addTopic();
  const judge = (verdict: "exceeded" | "throttled"): void => {
    const topic = scene.broker.image.topicByName("dlq.g")!;
    scene.broker.apply({ topics: [{ ...topic, madeIn: "team", budget: { verdict, segmentBytes: 1024 * 1024 } }] });
  };
  judge("exceeded");
  await scene.reject(["a"]);
  await scene.pass(RETRIES_MS);
  expect([scene.offsets, scene.waiting]).toEqual([[], ["StorageBudget 1"]]);
  judge("throttled");
  await scene.pass(RETRIES_MS);
  expect([scene.offsets, scene.waiting]).toEqual([[0], []]);
});

describe("a dead letter", () => {
  test("of a rejected record has Kafka's headers, the id of its topic, and no contents by default", async () => {
    begin();
    scene.addTopic();
    await scene.reject(["a"]);
    const headers = {
      "__dlq.errors.topic.id": topicIdText(KEY.topicId),
      "__dlq.errors.topic": "t",
      "__dlq.errors.partition": "0",
      "__dlq.errors.offset": "0",
      "__dlq.errors.group": "g",
      "__dlq.errors.delivery.count": "1",
      "__dlq.errors.message": "Offset rejected by client.",
    };
    expect(scene.letters).toEqual([{ key: null, value: null, headers }]);
    expect(await scene.start()).toBe(1);
  });

  test("is written at the delivery count limit, but not for accepted records or gaps", async () => {
    begin();
    scene.addTopic();
    scene.configure({ "share.delivery.count.limit": "2" });
    scene.produce(["a", "b", "c"]);
    await scene.open();
    await scene.acquire();
    await scene.acknowledge(accept, [0, 0]);
    await scene.acknowledge(gap, [1, 1]);
    await scene.acknowledge(release, [2, 2]);
    expect([await scene.acquire(), scene.offsets]).toEqual(["2-2", []]);
    await scene.pass(60_000);
    expect(scene.offsets).toEqual([2]);
    expect(scene.letters[0]?.headers).toMatchObject({
      "__dlq.errors.delivery.count": "2",
      "__dlq.errors.message": "Offset delivery count exceeded the threshold.",
    });
  });

  test("is written even if the end of the last lock cannot be stored", async () => {
    begin();
    scene.addTopic();
    scene.store.put(KEY, {
      startOffset: 0,
      batches: [{ firstOffset: 0 as Offset, lastOffset: 0 as Offset, deliveryState: 0, deliveryCount: 4 }],
    });
    scene.produce(["a"]);
    await scene.open();
    await scene.acquire();
    scene.store.errorCode = kafkaErrors.COORDINATOR_NOT_AVAILABLE;
    await scene.pass(60_000);
    expect(scene.offsets).toEqual([0]);
  });

  test.each(["none", "zstd"] as const)("has the key and value on request (compression %s)", async (compression) => {
    begin();
    scene.addTopic();
    scene.configure(COPIES);
    await scene.reject(["a", "b"], { compression });
    expect(scene.letters).toMatchObject([
      { key: "k", value: "a" },
      { key: "k", value: "b" },
    ]);
  });

  test("has only headers if the record is too large for the topic", async () => {
    begin();
    scene.addTopic({ config: { "max.message.bytes": "1000" } });
    scene.configure(COPIES);
    await scene.reject(["a", "x".repeat(900), "y".repeat(500), "z".repeat(500)]);
    expect(scene.letters.map(({ value }) => value?.length ?? null)).toEqual([1, null, 500, 500]);
  });

  test("has the record's headers in their order on request, except those of an earlier dead letter", async () => {
    begin();
    scene.addTopic();
    const headers = headersOf(["b", "1"], [DROPPED, "headers"], ["a", null], ["__dlq.errors.topic", "old"], ["b", ""]);
    await scene.reject([{ value: "v", headers }]);
    scene.configure(COPIES);
    await scene.reject([{ value: "v", headers }]);
    const [bare, copied] = scene.destination!.kept.map(({ bytes }) =>
      [...recordsOf(bytes)][0]!.headers.map(({ key, value }) => `${key}=${value && Buffer.from(value)}`),
    );
    expect([bare?.length, copied?.length]).toEqual([7, 10]);
    const id = `__dlq.errors.topic.id=${topicIdText(KEY.topicId)}`;
    expect(copied?.slice(0, 5)).toEqual(["b=1", "a=null", "b=", id, "__dlq.errors.topic=t"]);
  });

  test("keeps the bytes of a header name that is not UTF-8", async () => {
    begin();
    scene.addTopic();
    scene.configure(COPIES);
    const key = Buffer.from("größe", "latin1");
    const writer = new RecordBatchWriter();
    writer.add({ timestamp: 1, key: null, value: null, headers: [{ key, value: null }] });
    scene.source.append(writer.batch());
    scene.source.commit();
    await scene.open();
    await scene.acquire();
    await scene.acknowledge(reject, [0, 0]);
    expect(Buffer.from(scene.destination!.kept[0]!.bytes).includes(key)).toBe(true);
  });

  test.each(["this broker", "the topic's leader"])(
    "that %s finds too large drops the other headers first, then all contents, and says so",
    async (judge) => {
      begin();
      scene.addTopic(judge === "this broker" ? { config: { "max.message.bytes": "1000" } } : {});
      rejectBatchesAbove(1000);
      scene.configure(COPIES);
      const ids = headersOf(["__key_schema_id", "1"], ["__value_schema_id", "2"]);
      const large = "x".repeat(900);
      await scene.reject([
        { value: "a", headers: [...ids, ...headersOf(["trace", large])] },
        { value: large, headers: ids },
        { key: null, value: large },
        { value: "b", headers: headersOf(["trace", "small"]) },
      ]);
      const contents = scene.letters.map(({ key, value, headers }) => [
        key,
        value,
        Object.keys(headers).filter((name) => !name.startsWith("__dlq.")),
        headers[DROPPED],
      ]);
      expect(contents).toEqual([
        ["k", "a", ["__key_schema_id", "__value_schema_id"], "headers"],
        [null, null, [], "key,value,headers"],
        [null, null, [], "value"],
        ["k", "b", ["trace"], undefined],
      ]);
      expect(reasons()).toEqual(["RecordTooLarge", "RecordTooLarge", "RecordTooLarge", undefined]);
    },
  );

  test("omits the topic id and the reason rather than a part of a record that only just fits", async () => {
    begin();
    scene.addTopic({ config: { "max.message.bytes": "1000" } });
    scene.configure(COPIES);
    const trace = headersOf(["trace", "x".repeat(900)]);
    await scene.reject(["x".repeat(687), { value: "x".repeat(650), headers: trace }, "x".repeat(688)]);
    const parts = scene.letters.map(({ value, headers }) => [
      value?.length,
      headers[DROPPED],
      "__dlq.errors.topic.id" in headers,
    ]);
    expect(parts).toEqual([
      [687, undefined, false],
      [650, "headers", false],
      [undefined, "key,value", true],
    ]);
  });

  test("drops the headers if readers would reject their number", async () => {
    begin();
    scene.addTopic();
    scene.configure(COPIES);
    await scene.reject([
      { value: "a", headers: Array.from({ length: HEADERS_MAX }, () => ({ key: "", value: null })) },
    ]);
    expect(scene.letters).toMatchObject([{ value: "a", headers: { [DROPPED]: "headers" } }]);
  });

  test("has only headers if the topic's leader finds the record too large", async () => {
    begin();
    scene.addTopic();
    scene.configure(COPIES);
    rejectBatchesAbove(1000);
    await scene.reject(["a", randomBytes(2000), "b"]);
    expect(scene.letters.map(({ value }) => value)).toEqual(["a", null, "b"]);
  });

  test("has only headers if the record's batch cannot be decompressed", async () => {
    begin();
    scene.configure(COPIES);
    await scene.reject(["a"], { compression: "gzip" });
    await scene.reject(["b"]);
    scene.source.kept[0]!.bytes.fill(7, BATCH_HEADER_BYTES);
    scene.addTopic();
    await scene.pass(RETRIES_MS);
    expect(scene.letters.map(({ value }) => value)).toEqual([null, "b"]);
    expect(reasons()).toEqual(["SourceMalformed", undefined]);
  });

  test("has only headers if the record expires while it waits, or while a member has it", async () => {
    begin();
    scene.configure(COPIES);
    await scene.reject(["a"]);
    scene.produce(["b"]);
    await scene.acquire();
    scene.produce(["never delivered"]);
    scene.source.deleteRecords(3 as Offset, { timeoutMs: 0 }, () => {});
    scene.source.notify();
    await scene.acknowledge(reject, [1, 1]);
    await scene.reject(["d"]);
    await scene.open();
    scene.addTopic();
    await scene.pass(RETRIES_MS);
    expect([scene.offsets, scene.letters.map(({ value }) => value)]).toEqual([
      [0, 1, 3],
      [null, null, "d"],
    ]);
    expect(reasons()).toEqual(["SourceDeleted", "SourceDeleted", undefined]);
    expect(await scene.start()).toBe(4);
  });

  test("is not written for a record of the group's own dead-letter topic", async () => {
    begin({ sourceName: "dlq.g" });
    await scene.reject(["a"]);
    expect([scene.source.logEnd, await scene.start()]).toEqual([1, 1]);
  });
});

test("a group without a dead-letter topic archives at once, and does not load the writer", async () => {
  begin();
  scene.configure({ [DEAD_LETTER_TOPIC_KEY]: "" });
  await scene.reject(["a"]);
  expect([scene.store.writes, scene.broker.letterWriter]).toEqual([["from 1"], null]);
});

describe("a record that is given up", () => {
  test("is archived only when its letter is committed, and a new leader repeats the letter", async () => {
    begin();
    scene.addTopic();
    scene.commits = false;
    await scene.reject(["a"]);
    expect([scene.offsets, await scene.start()]).toEqual([[0], 0]);
    await scene.open();
    expect(await scene.acquire()).toBe("");
    scene.commits = true;
    await scene.pass(0);
    expect([scene.offsets, await scene.start()]).toEqual([[0, 0], 1]);
    expect(scene.letters[1]).toEqual(scene.letters[0]);
  });

  const obstacles: readonly (readonly [string, () => void])[] = [
    ["TopicMissing", () => {}],
    ["TopicNotEnabled", () => scene.addTopic({ config: { [DEAD_LETTER_ENABLE_KEY]: "false" } })],
    ["TopicCompacted", () => scene.addTopic({ config: { "cleanup.policy": "compact,delete" } })],
    ["TopicUnavailable", () => scene.addTopic({ leader: -1, row: { partitionEpoch: 1 as PartitionEpoch } })],
    ["TopicNameNotAllowed", () => scene.configure({ [DEAD_LETTER_TOPIC_KEY]: "t2" })],
    ["WriteFailed", () => scene.addTopic({ config: { "max.message.bytes": "100" } })],
    [
      "DiskFull",
      () => {
        scene.addTopic();
        scene.destination!.refusal = kafkaErrors.KAFKA_STORAGE_ERROR;
      },
    ],
    [
      "TopicMirrored",
      () => {
        const topic = { topicId: idOf(2), name: "dlq.g", config: OPT_IN, partitionCount: 1 };
        scene.broker.apply({
          topics: [{ ...topic, mirror: { sourceClusterId: "c", sourceTopicId: idOf(9), state: "copying" } }],
        });
      },
    ],
    [
      "SourceUnreadable",
      () => {
        scene.addTopic();
        scene.configure(COPIES);
        const read = scene.source.read.bind(scene.source);
        const ends = { highWatermark: 2 as Offset, lastStableOffset: 2 as Offset, logStart: 0 as Offset };
        let reads = 0;
        scene.source.read = (...asked) =>
          reads++ === 0 ? read(...asked) : { kind: "refused", errorCode: kafkaErrors.KAFKA_STORAGE_ERROR, ...ends };
      },
    ],
  ];

  test.each(obstacles)("waits with the cause %s, until that is removed", async (cause, obstruct) => {
    begin();
    obstruct();
    await scene.reject(["a", "b"]);
    await scene.pass(RETRIES_MS);
    expect([scene.waiting, scene.offsets, await scene.start()]).toEqual([[`${cause} 2`], [], 0]);
    expect(scene.broker.lines.filter(({ level }) => level === "warn")).toMatchObject([
      { fields: { group: "g", cause } },
    ]);
    scene.addTopic();
    scene.configure({});
    await scene.pass(RETRIES_MS);
    expect([scene.waiting, scene.offsets, await scene.start()]).toEqual([[], [0, 1], 2]);
  });

  test("waits without members, and is archived without a letter once the topic is unset", async () => {
    begin();
    await scene.reject(["a"]);
    scene.share.leave();
    await scene.pass(RETRIES_MS);
    expect(scene.waiting).toEqual(["TopicMissing 1"]);
    scene.configure({ [DEAD_LETTER_TOPIC_KEY]: "" });
    await scene.pass(RETRIES_MS);
    expect([scene.waiting, await scene.start(), scene.share.isOver]).toEqual([[], 1, true]);
  });

  test("no longer waits when its group is deleted", async () => {
    begin();
    await scene.reject(["a"]);
    scene.store.errorCode = kafkaErrors.GROUP_ID_NOT_FOUND;
    await scene.pass(RETRIES_MS);
    expect([scene.waiting, scene.share.isOver]).toEqual([[], true]);
  });

  test("stops other records only when the window is full, and takes no memory of its own", async () => {
    begin();
    scene.configure({ "share.partition.max.record.locks": "100" });
    const hundred = Array.from({ length: 100 }, () => "v");
    await scene.reject(hundred);
    const { memoryBytes } = scene.broker.context.shareSessions.table;
    for (let batch = 1; batch < 8; batch++) await scene.reject(hundred);
    scene.produce(["beyond"]);
    await scene.pass(RETRIES_MS);
    expect([scene.waiting, await scene.acquire()]).toEqual([["TopicMissing 800"], ""]);
    expect(scene.broker.context.shareSessions.table.memoryBytes).toBe(memoryBytes);
    scene.addTopic();
    await scene.pass(RETRIES_MS);
    expect([scene.offsets.length, scene.destination?.kept.length, await scene.acquire()]).toEqual([800, 2, "800-800"]);
  });
});

describe("the permissions of the principal who named the topic", () => {
  test("decide each write, also after a revocation", async () => {
    begin({ hasAcls: true });
    scene.addTopic();
    scene.allow(["WRITE", "dlq.g"]);
    await scene.reject(["a"]);
    scene.allow(["READ", "dlq.g"]);
    await scene.reject(["b"]);
    await scene.pass(RETRIES_MS);
    expect([scene.offsets, scene.waiting]).toEqual([[0], ["WriteNotAuthorized 1"]]);
  });

  test("are missing if the topic was named before the cluster had ACLs", async () => {
    begin({ hasAcls: true });
    scene.addTopic();
    scene.allow(["WRITE", "dlq.g"]);
    scene.configure({}, null);
    await scene.reject(["a"]);
    await scene.pass(RETRIES_MS);
    expect(scene.waiting).toEqual(["WriteNotAuthorized 1"]);
  });

  test("must include Read on the source for contents", async () => {
    begin({ hasAcls: true });
    scene.addTopic();
    scene.configure(COPIES);
    scene.allow(["WRITE", "dlq.g"]);
    await scene.reject(["secret"]);
    scene.allow(["WRITE", "dlq.g"], ["READ", "t"]);
    await scene.reject(["b"]);
    expect(scene.letters).toMatchObject([{ key: null, value: null }, { value: "b" }]);
    expect(reasons()).toEqual(["ReadNotAuthorized", undefined]);
    expect(scene.broker.lines.filter(({ level }) => level === "warn")).toMatchObject([
      { fields: { principal: "User:ann", operation: "READ", resource: "TOPIC t", api: "DeadLetters" } },
    ]);
  });

  describe("include its producer quota", () => {
    beforeEach(async () => {
      begin({ hasAcls: true });
      scene.addTopic();
      scene.allow(["WRITE", "dlq.g"]);
      scene.broker.apply({ quotas: [{ entity: { user: "ann" }, values: { producer_byte_rate: 100 } }] });
      await scene.reject(Array.from({ length: 100 }, () => "v"));
    });

    test("which also delays the letters of a later share session, until it is raised", async () => {
      await scene.open();
      await scene.reject(["next"]);
      await scene.pass(RETRIES_MS);
      expect([scene.offsets.length, scene.waiting]).toEqual([100, ["QuotaExceeded 1"]]);
      scene.broker.apply({ quotas: [{ entity: { user: "ann" }, values: { producer_byte_rate: 1_000_000 } }] });
      await scene.pass(RETRIES_MS);
      expect([scene.offsets.length, scene.waiting]).toEqual([101, []]);
    });

    test("and the total quota of its tenant", async () => {
      scene.broker.apply({ quotas: [{ entity: { user: "ann" }, values: {} }] });
      addTenantUser(scene.broker, "ann", { producer_byte_rate: 100 });
      await scene.reject(Array.from({ length: 100 }, () => "v"));
      await scene.reject(["next"]);
      await scene.pass(RETRIES_MS);
      expect([scene.offsets.length, scene.waiting]).toEqual([200, ["QuotaExceeded 1"]]);
    });

    test("which the principal's producers cannot keep from the letters for ever", async () => {
      await scene.reject(["next"]);
      const producer = new Meter(scene.broker.context.quotas, { user: "ann", clientId: "producer" });
      producer.add("producer_byte_rate", 1_000_000);
      for (let passedMs = 0; passedMs < 300_000; passedMs += RETRIES_MS) await scene.pass(RETRIES_MS);
      expect([scene.offsets.length, producer.waitMs("producer_byte_rate") > 0]).toEqual([101, true]);
    });

    test("which delays no record once the topic is unset", async () => {
      await scene.reject(["next"]);
      scene.configure({ [DEAD_LETTER_TOPIC_KEY]: "" });
      await scene.pass(RETRIES_MS);
      expect([scene.offsets.length, await scene.start()]).toEqual([100, 101]);
    });
  });

  test("must include Create for an automatic creation, which counts against the principal's quota", async () => {
    begin({ hasAcls: true, config: { [DEAD_LETTER_CREATE_KEY]: "true", "num.partitions": "1000" } });
    scene.broker.apply({ quotas: [{ entity: { user: "ann" }, values: { controller_mutation_rate: 1 } }] });
    scene.broker.admin = async () => {
      scene.addTopic();
      const topics = [{ name: "dlq.g", errorCode: 0, errorMessage: null }];
      return { kind: "createTopics", topics } as never;
    };
    scene.allow(["WRITE", "dlq.g"]);
    await scene.reject(["a"]);
    await scene.pass(RETRIES_MS);
    expect([scene.waiting, scene.broker.asked]).toEqual([["CreateNotAuthorized 1"], []]);
    scene.allow(["ALL", "dlq.g"], ["ALL", "dlq.other"]);
    const owner = { namespace: "team", name: "ann", uid: "1", deletionPolicy: "Delete" } as const;
    scene.broker.apply({ security: { decoyKey: "d", users: [{ name: "ann", verifiers: {}, owner }], acls: [] } });
    await scene.pass(RETRIES_MS);
    expect(scene.broker.asked).toMatchObject([
      { kind: "createTopics", topics: [{ name: "dlq.g", config: OPT_IN }], requester: { namespace: "team" } },
    ]);
    expect(scene.offsets).toEqual([0]);
    scene.configure({ [DEAD_LETTER_TOPIC_KEY]: "dlq.other" });
    await scene.reject(["b"]);
    await scene.pass(RETRIES_MS);
    expect([scene.waiting, scene.broker.asked.length]).toEqual([["TopicMissing 1"], 1]);
  });
});
