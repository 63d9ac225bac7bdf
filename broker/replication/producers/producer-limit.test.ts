import { expect, test } from "@jest/globals";
import type { Offset } from "#base/ids.ts";
import { silent } from "#base/logging.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import type { TopicMirror } from "#contract/mirror.ts";
import { StatePool } from "../../client-state/state-pool.ts";
import { ProducerStates } from "../../storage/producers/producer-state.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";
import { COPYING } from "../testing/source-log.ts";
import { IDLE_MS_MIN, PRODUCER_BYTES, ProducerLimit } from "./producer-limit.ts";

const batchOf = (id: number, baseSequence = 0, isTransactional = false): Uint8Array =>
  buildBatch([{ value: "v", timestamp: 0 }], { producer: { id, epoch: 0, baseSequence }, isTransactional });

/** One followed partition in a broker with memory for ten producers. `led`: those of a partition that it leads. */
function setUp(led = new ProducerStates(), mirror: TopicMirror | null = null) {
  const clock = new FakeClock();
  const producers = new ProducerStates();
  const snapshots: unknown[] = [];
  const limit = new ProducerLimit({
    clock,
    logger: silent,
    pool: new StatePool("producers", 10 * PRODUCER_BYTES, { freeBytes: () => 0, onRejected: () => {} }),
    expirationMs: 86_400_000,
    replicas: () => [
      { log: { producers }, leadership: null },
      { log: { producers: led }, mirror, leadership: { verification: { size: 0 }, expireGuards: () => {} } },
    ],
    onExpired: (replica) => snapshots.push(replica),
  });
  let offset = 0;
  const append = (batch: Uint8Array): void => {
    const { size } = producers;
    producers.update(batch, 0, { lastOffset: offset++ as Offset, nowMs: clock.now() });
    limit.count(producers.size - size);
  };
  const ids = (): number[] => Array.from(producers.describe(), ({ producerId }) => producerId);
  return { clock, limit, snapshots, append, ids, admits: (batch: Uint8Array) => limit.admits(producers, batch) };
}

test("near the limit idle producers expire early, but no recent one and none with an open transaction", async () => {
  const { clock, limit, snapshots, append, ids } = setUp();
  append(batchOf(0, 0, true));
  for (let id = 1; id < 8; id++) append(batchOf(id));
  await clock.advance(IDLE_MS_MIN);
  limit.review();
  expect([ids().length, limit.isNear]).toEqual([8, false]);
  append(batchOf(8));
  limit.review();
  expect([ids(), snapshots.length]).toEqual([[0, 8], 1]);
});

test("a producer's second batch does not overtake its rejected first one when memory becomes free", async () => {
  const { clock, limit, append, admits } = setUp();
  for (let id = 0; id < 10; id++) append(batchOf(id));
  await clock.advance(IDLE_MS_MIN);
  expect(admits(batchOf(10))).toBe(false);
  limit.review();
  expect([limit.isNear, admits(batchOf(10, 1)), admits(batchOf(10))]).toEqual([true, false, true]);
});

test("a follower appends every producer, and keeps the newest when they are twice the limit", () => {
  const { append, ids } = setUp();
  for (let id = 0; id < 100; id++) append(batchOf(id));
  expect(ids().length).toBeLessThanOrEqual(20);
  expect(ids().slice(-10)).toEqual([90, 91, 92, 93, 94, 95, 96, 97, 98, 99]);
});

test("a leader still recognises every retry when followed partitions take the broker to twice the limit", () => {
  const led = new ProducerStates();
  const { clock, limit, append } = setUp(led);
  for (let id = 0; id < 12; id++) led.update(batchOf(id), 0, { lastOffset: id as Offset, nowMs: clock.now() });
  limit.review();
  for (let id = 100; id < 200; id++) append(batchOf(id));
  expect(led.check(batchOf(0), 0).kind).toBe("duplicate");
});

test("the leader of a mirrored partition forgets the source's producers, except those with an open transaction", () => {
  const led = new ProducerStates();
  const { clock, limit } = setUp(led, COPYING);
  for (let id = 0; id < 100; id++) {
    led.update(batchOf(id, 0, id === 0), 0, { lastOffset: id as Offset, nowMs: clock.now() });
    limit.count(1);
  }
  limit.review();
  expect([led.size < 10, led.hasOpenTransaction, limit.isNear]).toEqual([true, true, false]);
});
