import { setImmediate as nextTurn } from "node:timers/promises";
import type { Offset } from "#base/ids.ts";
import { PRODUCER_BYTES } from "../../broker/replication/producers/producer-limit.ts";
import { ProducerStates } from "../../broker/storage/producers/producer-state.ts";
import { CoordinatorScene } from "../../broker/testing/coordinator-scene.ts";
import { buildBatch } from "#protocol/records/record-batch-builder.ts";

/* Compares the broker's estimates of client state with the memory that is freed when that state is dropped. */

const AT_ONCE = 100;
/** The limits hold while no estimate is below this part of the real memory. */
const ESTIMATE_SHARE_MIN = 0.9;

type Create = (scene: CoordinatorScene, id: string) => Promise<number>;

const names = Array.from({ length: 50 }, (_, at) => `orders-of-region-${at}`);
const kinds: readonly (readonly [name: string, count: number, create: Create])[] = [
  ["group with one offset", 5000, (scene, id) => scene.commit(id)],
  ["group with 100 offsets", 500, (scene, id) => scene.commit(id, { topic: "wide", count: 100 })],
  ["classic group with a member", 2000, (scene, id) => scene.joinClassic(id)],
  ["consumer group with a member", 2000, (scene, id) => scene.consumerHeartbeat(id, { memberId: id })],
  ["consumer group over 100 partitions", 300, (scene, id) => scene.consumerHeartbeat(id, { topics: ["wide"] })],
  ["consumer group with 50 topic names", 300, (scene, id) => scene.consumerHeartbeat(id, { topics: names })],
  ["share group with a member", 2000, (scene, id) => scene.shareHeartbeat(id, { memberId: id })],
  ["share group over 100 partitions", 100, (scene, id) => scene.shareHeartbeat(id, { topics: ["wide"] })],
  ["transactional id", 5000, (scene, id) => scene.initProducer(id)],
];

async function usedBytes(): Promise<number> {
  for (let round = 0; round < 3; round++) {
    await nextTurn();
    globalThis.gc!();
  }
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

function report(name: string, count: number, { estimated, real }: { estimated: number; real: number }): void {
  const isSafe = estimated >= ESTIMATE_SHARE_MIN * real;
  const figures = `${Math.round(real / count)} bytes, estimated ${Math.round(estimated / count)}`;
  console.log(`${name}: ${figures}${isSafe ? "" : "  TOO LOW"}`);
  if (!isSafe) process.exitCode = 1;
}

async function weigh(scene: CoordinatorScene): Promise<{ estimated: number; real: number }> {
  const { memory, context } = scene.broker;
  const estimated = Object.values(memory.pools).reduce((sum, pool) => sum + pool.usedBytes, 0);
  const before = await usedBytes();
  for (const coordinator of [context.groups, context.transactions, context.shareStates]) coordinator.stop();
  return { estimated, real: before - (await usedBytes()) };
}

async function measureCoordinated(name: string, count: number, create: Create): Promise<void> {
  const scene = await CoordinatorScene.start(Number.POSITIVE_INFINITY);
  for (let first = 0; first < count; first += AT_ONCE) {
    const ids = Array.from({ length: AT_ONCE }, (_, at) => `application-${first + at}`);
    const errors = await scene.settled(Promise.all(ids.map((id) => create(scene, id))));
    if (errors.some((errorCode) => errorCode !== 0)) throw new Error(`${name}: errors ${errors.join()}`);
  }
  await scene.pass(2000);
  report(name, count, await weigh(scene));
  report(`${name}, loaded`, count, await weigh(await CoordinatorScene.start(Number.POSITIVE_INFINITY, scene)));
}

async function measureProducers(count: number): Promise<void> {
  const before = await usedBytes();
  const states = new ProducerStates();
  const nowMs = Date.now();
  for (let at = 0; at < 5 * count; at++) {
    const producer = { id: at % count, epoch: 0, baseSequence: Math.floor(at / count) };
    states.update(buildBatch([{ value: "v", timestamp: nowMs }], { producer }), 0, { lastOffset: at as Offset, nowMs });
  }
  const real = (await usedBytes()) - before;
  report("producer id in a partition", count, { estimated: states.size * PRODUCER_BYTES, real });
}

for (const [name, count, create] of kinds) await measureCoordinated(name, count, create);
await measureProducers(20_000);
