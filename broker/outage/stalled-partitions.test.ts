import { expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { silent } from "#base/logging.ts";
import { settle } from "#base/testing/fake-clock.ts";
import { TestCluster } from "../replication/testing/test-cluster.ts";
import { StalledPartitions } from "./stalled-partitions.ts";
import { OutageScene, REPLICATED, SESSION_MS, SINGLE } from "./testing/outage-scene.ts";

const { NOT_ENOUGH_REPLICAS, REQUEST_TIMED_OUT } = kafkaErrors;

async function withUncommittedBatch(): Promise<OutageScene> {
  const scene = await OutageScene.start();
  expect(await scene.write(REPLICATED, { sequence: 0 })).toBe(REQUEST_TIMED_OUT);
  return scene;
}

test.each([
  ["is silent", undefined],
  ["cannot reach its store", { cannotCommit: true }],
])("while the controller %s, a stalled partition rejects only new acks=all batches", async (_, heartbeat) => {
  const scene = await withUncommittedBatch();
  await scene.pass(2 * SESSION_MS, heartbeat);
  expect(scene.metric("stalled_partitions")).toBe(1);
  for (const sequence of [-1, 1, 2]) expect(await scene.write(REPLICATED, { sequence })).toBe(NOT_ENOUGH_REPLICAS);
  expect(await scene.write(REPLICATED, { sequence: 0 })).toBe(REQUEST_TIMED_OUT);
  expect(scene.metric("uncommitted_records")).toBe(1);
  expect(await scene.write(REPLICATED, { acks: 1 })).toBe(0);
  expect(await scene.write(SINGLE)).toBe(0);

  await scene.register();
  await scene.pass(1000, { cannotCommit: false });
  expect(scene.metric("stalled_partitions")).toBe(0);
  expect(await scene.write(REPLICATED, { sequence: 1 })).toBe(REQUEST_TIMED_OUT);
});

test("no partition stalls while the controller can commit, nor in a short outage", async () => {
  const scene = await withUncommittedBatch();
  await scene.pass(3 * SESSION_MS, { cannotCommit: false });
  await scene.pass(SESSION_MS / 2, { cannotCommit: true });
  expect(scene.metric("stalled_partitions")).toBe(0);
});

test("a pause of the broker stalls no partition", async () => {
  const scene = await withUncommittedBatch();
  scene.controller.clock.jump(10 * SESSION_MS);
  await scene.pass(1000);
  expect(scene.metric("stalled_partitions")).toBe(0);
});

test("writes resume with the first commit, even without a controller", async () => {
  const cluster = new TestCluster([1, 2, 3], { minIsr: 2 });
  await cluster.start();
  const session = { canControllerCommit: false, sessionTimeoutMs: SESSION_MS };
  const stalled = new StalledPartitions({ logger: silent, session, replicas: () => [cluster.replica(1)] });
  cluster.separate(1, 3);
  const first = cluster.produce(1, "a");
  for (let tick = 0; tick < 10; tick++) stalled.tick();
  expect(cluster.produce(1, "b").errorCode).toBe(NOT_ENOUGH_REPLICAS);
  cluster.join(1, 3);
  await cluster.clock.advance(1000);
  expect(first.errorCode).toBe(0);
  expect(cluster.append(1, "b").kind).toBe("appended");
  stalled.tick();
  expect(stalled.count).toBe(0);
});

test("a produce timeout is counted even if the client has disconnected", async () => {
  const scene = await OutageScene.start();
  const client = scene.connect();
  void scene.send(REPLICATED, { client });
  await settle();
  client.stream.destroy();
  await scene.pass(500);
  expect(scene.metric("produce_timeouts_total")).toBe(1);
});
