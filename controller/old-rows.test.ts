import { expect, test } from "@jest/globals";
import { brokerId } from "#base/ids.ts";
import type { Change } from "./machine/changes.ts";
import { TestCluster } from "./testing/cluster.ts";

test("a controller normalizes the rows that it loads, and keeps their unknown fields in later commits", async () => {
  const cluster = new TestCluster();
  await cluster.start(3);
  await cluster.createTopic("t", [[1, 2, 3]]);
  await cluster.controller.stop();
  const { state, newest } = cluster.metadata;
  const { isDraining: _, ...oldest } = state.brokers.get(brokerId(1))!;
  const changes = [
    { kind: "broker", broker: { ...oldest, later: 1 } },
    { kind: "broker", broker: { ...state.brokers.get(brokerId(2))!, replacement: { nodesMin: 3 } } },
    // Once broker 3 has left the ISR, the ended declaration would apply again.
    { kind: "partition", row: { ...cluster.row(), declaredLost: [3], later: 1 } },
  ] as unknown as Change[];
  const version = { ...newest.version, sequence: newest.version.sequence + 1 };
  cluster.metadata.write({ expected: newest.version, version, writer: newest.writer, changes });

  cluster.controller = cluster.newController();
  await cluster.controller.start();
  for (const broker of cluster.brokers) broker.dial(cluster.controller);
  await cluster.pass(100);
  const drains = cluster.controller.status().brokers.map(({ isDraining, replacement }) => [isDraining, replacement]);
  expect(drains).toEqual(Array(3).fill([false, undefined]));

  cluster.broker(3).die();
  await cluster.pass(1000);
  expect(cluster.row()).toMatchObject({ isr: [1, 2], later: 1 });
  expect(cluster.row()).not.toHaveProperty("declaredLost");
  cluster.broker(1).die();
  await cluster.pass(1000);
  expect(cluster.metadata.state.brokers.get(brokerId(1))).toMatchObject({
    isFenced: true,
    isDraining: false,
    later: 1,
  });
});
