import { beforeEach, describe, expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import type { BrokerId } from "#base/ids.ts";
import { settle } from "#base/testing/fake-clock.ts";
import type { Network } from "#ports/network.ts";
import { streamPair } from "#ports/testing/stream-pair.ts";
import { LATEST } from "../../../peers/offset-request.ts";
import type { Asked } from "#protocol/question.ts";
import { Peers } from "../../../peers/peers.ts";
import { brokerRow, partitionRow, TestBroker, type TopicSpec } from "../../../testing/test-broker.ts";
import { baseSequenceOf, producerIdOf, recordsCountOf } from "#protocol/records/record-batch.ts";
import { offsetsAt } from "../offsets-at.ts";
import { type BatchOutcome, Producer } from "./producer.ts";
import { RecordAccumulator } from "./record-accumulator.ts";

interface Sent {
  readonly to: BrokerId;
  readonly id: number;
  readonly sequence: number;
  readonly count: number;
}

const spec: TopicSpec = { name: "orders", id: 1, leader: 2, partitions: 2 };

/** A producer whose leaders answer what the test says. */
class World {
  readonly test = new TestBroker();
  readonly sent: Sent[] = [];
  /** Answers to come: an error code (0: appended), or what became of the request. */
  readonly answers: (number | "unsent" | "lost" | "never")[] = [];
  readonly producer: Producer;
  #offset = 100;

  constructor() {
    this.test.addTopic(spec);
    let next = 7;
    this.test.admin = async () => ({ kind: "allocateProducerIds", first: (next += 1000) - 1000, count: 1000 });
    const peers = { ask: (to: BrokerId, question: { body: unknown }) => this.#answer(to, question.body) };
    this.producer = new Producer({ broker: this.test.context, peers: peers as unknown as Peers });
  }

  get topic() {
    return this.test.image.topicByName("orders")!;
  }

  send(partition: number, ...counts: number[]): Promise<BatchOutcome[]> {
    const records = new RecordAccumulator(1);
    for (let left = counts.reduce((sum, count) => sum + count, 0); left > 0; left--) {
      records.add(partition, { key: null, value: null, timestamp: 1, headers: [] });
    }
    return this.producer.send(this.topic, records).then((outcomes) => [...outcomes.values()]);
  }

  async #answer(to: BrokerId, body: unknown): Promise<Asked<unknown>> {
    const { topicData } = body as { topicData: { partitionData: { records: Buffer }[] }[] };
    const { records } = topicData[0]!.partitionData[0]!;
    const count = recordsCountOf(records, 0);
    this.sent.push({ to, id: producerIdOf(records, 0), sequence: baseSequenceOf(records, 0), count });
    const answer = this.answers.shift() ?? 0;
    if (answer === "never") return new Promise(() => {});
    if (typeof answer === "string") return { kind: answer };
    const baseOffset = answer === 0 ? (this.#offset += count) - count : -1;
    return { kind: "answered", body: { responses: [{ partitionResponses: [{ errorCode: answer, baseOffset }] }] } };
  }
}

let world: World;

beforeEach(() => {
  world = new World();
});

const appended = (baseOffset: number): BatchOutcome => ({ kind: "appended", baseOffset });

/** Lets time pass until the outcomes are there. */
async function after<T>(outcome: Promise<T>): Promise<T> {
  let isDone = false;
  void outcome.finally(() => {
    isDone = true;
  });
  while (!isDone) await world.test.clock.advance(100);
  return outcome;
}

describe("a batch", () => {
  test("is sent to its leader with the session's next sequence", async () => {
    expect(await world.send(0, 1)).toEqual([appended(100)]);
    expect(await world.send(0, 1)).toEqual([appended(101)]);
    expect(world.sent).toEqual([
      { to: 2, id: 7, sequence: 0, count: 1 },
      { to: 2, id: 7, sequence: 1, count: 1 },
    ]);
  });

  test("whose response is lost is resent unchanged to the current leader", async () => {
    world.answers.push("lost");
    const outcome = world.send(0, 1);
    await settle();
    world.test.apply({ partitions: [partitionRow({ ...spec, leader: 3, row: { partitionEpoch: 8 as never } }, 0)] });
    expect(await after(outcome)).toEqual([appended(100)]);
    expect(world.sent.map(({ to, id, sequence }) => [to, id, sequence])).toEqual([
      [2, 7, 0],
      [3, 7, 0],
    ]);
  });

  test("for a frozen leader is sent to the next leader as soon as there is one", async () => {
    world.answers.push("never");
    const outcome = world.send(0, 1);
    await world.test.clock.advance(1000);
    expect(world.sent).toHaveLength(1);
    world.test.apply({ partitions: [partitionRow({ ...spec, leader: 3, row: { partitionEpoch: 8 as never } }, 0)] });
    await world.test.clock.advance(1000);
    expect(await outcome).toEqual([appended(100)]);
  });

  test("that may have been appended reports that on failure, and the next batch starts a new session", async () => {
    world.answers.push("lost", ...Array.from({ length: 1000 }, () => "unsent" as const));
    expect(await after(world.send(0, 1))).toEqual([
      {
        kind: "failed",
        isRetriable: true,
        message: "the partition leader is unreachable; the batch may have been appended",
      },
    ]);
    world.answers.length = 0;
    expect(await world.send(0, 1)).toEqual([appended(100)]);
    expect(world.sent.at(-1)).toMatchObject({ id: 8, sequence: 0 });
  });

  test("that was certainly not appended leaves the session unchanged", async () => {
    world.answers.push(0, kafkaErrors.MESSAGE_TOO_LARGE);
    await world.send(0, 1);
    const [refused] = await world.send(0, 1);
    expect(refused).toEqual({ kind: "failed", isRetriable: false, message: "MESSAGE_TOO_LARGE" });
    await world.send(0, 1);
    expect(world.sent.map(({ id, sequence }) => [id, sequence])).toEqual([
      [7, 0],
      [7, 1],
      [7, 1],
    ]);
  });

  test("of a session that its leader has forgotten starts a new session", async () => {
    world.answers.push(0, kafkaErrors.OUT_OF_ORDER_SEQUENCE_NUMBER);
    await world.send(0, 1);
    expect(await after(world.send(0, 1))).toEqual([appended(101)]);
    expect(world.sent.map(({ id, sequence }) => [id, sequence])).toEqual([
      [7, 0],
      [7, 1],
      [8, 0],
    ]);
  });

  test("is retried for a limited time while there are too few in-sync replicas", async () => {
    world.answers.push(...Array.from({ length: 1000 }, () => kafkaErrors.NOT_ENOUGH_REPLICAS));
    expect(await after(world.send(0, 1))).toEqual([
      { kind: "failed", isRetriable: true, message: "NOT_ENOUGH_REPLICAS" },
    ]);
  });

  test("of a partition without a leader waits for one", async () => {
    world.test.apply({ brokers: [brokerRow(2, { isFenced: true, epoch: 9 as never })] });
    const outcome = world.send(0, 1);
    await world.test.clock.advance(500);
    expect(world.sent).toEqual([]);
    world.test.apply({ brokers: [brokerRow(2, { epoch: 10 as never })] });
    expect(await after(outcome)).toEqual([appended(100)]);
  });
});

describe("batches of one request", () => {
  test("are sent in order, and none is sent after a batch with an unknown outcome", async () => {
    world.answers.push(0, "lost", ...Array.from({ length: 1000 }, () => "unsent" as const));
    const outcomes = await after(world.send(0, 3));
    expect(outcomes.map((outcome) => (outcome.kind === "failed" ? outcome.message : "appended"))).toEqual([
      "appended",
      "the partition leader is unreachable; the batch may have been appended",
      "not sent: an earlier batch failed",
    ]);
  });
});

test("concurrent requests have separate sessions, up to a limit", async () => {
  world.answers.push(...Array.from({ length: 8 }, () => "never" as const));
  for (let request = 0; request < 10; request++) void world.send(0, 1);
  await settle();
  expect(new Set(world.sent.map(({ id }) => id)).size).toBe(8);
  expect(world.sent).toHaveLength(8);
  await world.send(1, 1);
  expect(world.sent).toHaveLength(9);
});

test("records that wait for their in-sync replicas do not block offset requests", async () => {
  const leader = new TestBroker();
  const [replica] = leader.addTopic({ name: "orders", id: 1, partitions: 2 });
  const exchange = async () => {
    const [near, far] = streamPair();
    leader.server.acceptPeer(far);
    return { kind: "accepted", stream: near };
  };
  const broker = world.test.context;
  const bugs: unknown[] = [];
  const peers = new Peers({ exchange } as unknown as Network, { broker, onBug: (error) => bugs.push(error) });
  const records = new RecordAccumulator(1);
  records.add(0, { key: null, value: null, timestamp: 1, headers: [] });
  const sent = new Producer({ broker, peers }).send(world.topic, records);
  while (replica!.logEnd === 0) await settle();
  const asked = { topic: world.topic, partitions: [0, 1], timestamp: LATEST };
  expect(await offsetsAt({ broker, peers }, asked)).toEqual([0, 0]);
  replica!.commit();
  expect([...(await sent).values()]).toEqual([appended(0)]);
  expect(bugs).toEqual([]);
});
