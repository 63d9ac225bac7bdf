import { expect, test } from "@jest/globals";
import { settle } from "#base/testing/fake-clock.ts";
import type { StorageVerdict } from "#contract/tenant-storage.ts";
import { Peers } from "../../../peers/peers.ts";
import { TestBroker } from "../../../testing/test-broker.ts";
import { type BatchOutcome, Producer } from "./producer.ts";
import { RecordAccumulator } from "./record-accumulator.ts";

/**
 * Sends one record to a topic with this verdict of its storage budget. `outcomes` is filled with the response. The
 * sender's row of the topic has `staleVerdict`.
 */
async function sendUnder(verdict: StorageVerdict, valueBytes: number, staleVerdict = verdict) {
  const broker = new TestBroker();
  broker.admin = async () => ({ kind: "allocateProducerIds", first: 7, count: 1000 });
  const [replica] = broker.addTopic({ name: "t", id: 1, config: { "max.message.bytes": "9000000" } });
  const topic = { ...broker.image.topicByName("t")!, madeIn: "team", budget: { verdict, segmentBytes: 1024 * 1024 } };
  broker.apply({ topics: [topic] });
  const peers = new Peers(null as never, { broker: broker.context, onBug: (error) => broker.bugs.push(error) });
  const records = new RecordAccumulator(9_000_000);
  records.add(0, { key: null, value: Buffer.alloc(valueBytes), timestamp: 1, headers: [] });
  const outcomes: BatchOutcome[] = [];
  const producer = new Producer({ broker: broker.context, peers });
  const stale = { ...topic, budget: { ...topic.budget, verdict: staleVerdict } };
  void producer.send(stale, records).then((sent) => outcomes.push(...sent.values()));
  await settle();
  replica!.commit();
  await settle();
  return { broker, outcomes };
}

test("near a storage budget, the response is delayed once for the bytes above the rate", async () => {
  const { broker, outcomes } = await sendUnder("throttled", 1.5 * 1024 * 1024);
  await broker.clock.advance(490);
  expect(outcomes).toEqual([]);
  await broker.clock.advance(20);
  expect(outcomes).toEqual([{ kind: "appended", baseOffset: 0 }]);
});

test("the current verdict applies, not the verdict from when a stream opened", async () => {
  expect((await sendUnder("throttled", 1.5 * 1024 * 1024, "ok")).outcomes).toEqual([]);
  expect((await sendUnder("ok", 1.5 * 1024 * 1024, "throttled")).outcomes).toHaveLength(1);
});

test("above a storage budget, records fail at once, and the client may retry", async () => {
  const { outcomes } = await sendUnder("exceeded", 10);
  const message = expect.stringMatching(/exceeds its storage budget.*maxStorage$/);
  expect(outcomes).toEqual([{ kind: "failed", isRetriable: true, message }]);
});

test("above a storage budget, tombstones are written although the partition has expired the producer", async () => {
  const broker = new TestBroker();
  broker.admin = async () => ({ kind: "allocateProducerIds", first: 7, count: 1000 });
  const [replica] = broker.addTopic({ name: "t", id: 1, config: { "cleanup.policy": "compact" } });
  const budget = { verdict: "exceeded", segmentBytes: 1024 * 1024 } as const;
  const topic = { ...broker.image.topicByName("t")!, madeIn: "team", budget };
  broker.apply({ topics: [topic] });
  const peers = new Peers(null as never, { broker: broker.context, onBug: (error) => broker.bugs.push(error) });
  const producer = new Producer({ broker: broker.context, peers });
  const outcomes: BatchOutcome[] = [];
  // A FakeReplica remembers no producer.
  for (let count = 0; count < 2; count++) {
    const records = new RecordAccumulator(1000);
    records.add(0, { key: Buffer.from("k"), value: null, timestamp: 1, headers: [] });
    void producer.send(topic, records).then((sent) => outcomes.push(...sent.values()));
    await settle();
    await broker.clock.advance(100);
    replica!.commit();
    await settle();
  }
  expect(outcomes).toEqual([0, 1].map((baseOffset) => ({ kind: "appended", baseOffset })));
});
