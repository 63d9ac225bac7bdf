import { expect, test } from "@jest/globals";
import { controllerEpoch, type Incarnation } from "#base/ids.ts";
import type { Registration } from "#contract/control.ts";
import { FakeBroker, TestCluster } from "./testing/cluster.ts";

const AHEAD = { controllerEpoch: controllerEpoch(65), sequence: 3 };

/** A new process whose copy of the metadata has no checksum, and a version that the store never had. */
const ahead = (id: number, different: Partial<Registration> = {}): FakeBroker =>
  new FakeBroker(id, { incarnation: `new-${id}` as Incarnation, unverifiedMetadataVersion: AHEAD, ...different });

async function afterCrashOf(count: number): Promise<TestCluster> {
  const cluster = new TestCluster();
  await cluster.start(count);
  for (const broker of cluster.brokers) broker.die();
  await cluster.pass(1000);
  return cluster;
}

test("an unverified version that is ahead waits for another broker, and is ignored if that one agrees", async () => {
  const cluster = await afterCrashOf(3);
  const doubtful = ahead(1);
  await cluster.join(doubtful);
  expect([doubtful.registered, cluster.controller.condition]).toEqual([null, "active"]);
  await cluster.join(new FakeBroker(2, { incarnation: "new-2" as Incarnation }));
  doubtful.dial(cluster.controller);
  await cluster.pass(300);
  expect(doubtful.registered).not.toBeNull();
  expect(cluster.controller.condition).toBe("active");
});

test.each([
  ["two of three brokers", 3, [1, 2]],
  ["the only broker", 1, [1]],
])("a store that is behind the unverified versions of %s blocks the controller", async (_, count, ids) => {
  const cluster = await afterCrashOf(count);
  for (const id of ids) await cluster.join(ahead(id));
  expect(cluster.controller.condition).toBe("blocked");
});

test("a broker whose clean stop is in the store cannot be ahead of it", async () => {
  const cluster = new TestCluster();
  await cluster.start(1);
  const stopped = cluster.broker(1);
  stopped.say({ type: "shutdownWish" });
  await cluster.pass(300);
  stopped.die();
  await cluster.pass(20_000);
  expect(cluster.controller.status().brokers).toMatchObject([{ isFenced: true }]);
  const restarted = ahead(1, { cleanStopOf: stopped.registration.incarnation });
  await cluster.join(restarted);
  expect(restarted.registered).not.toBeNull();
});
