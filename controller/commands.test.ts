import { expect, test } from "@jest/globals";
import { brokerId } from "#base/ids.ts";
import { TestCluster } from "./testing/cluster.ts";

test("a broker that is said to have ended is looked at: one that answers is left alone", async () => {
  const cluster = new TestCluster();
  await cluster.start(3);
  await cluster.createTopic("t", [[1, 2, 3]]);
  cluster.controller.suspect(brokerId(1));
  await cluster.pass(2000);
  expect(cluster.row().leader).toBe(1);
  // Its machine is gone: no stream breaks, but somebody was told that the container ended.
  cluster.broker(1).process = "dead";
  cluster.controller.suspect(brokerId(1));
  await cluster.pass(300);
  expect(cluster.row().leader).toBe(2);
});

test("what brokers are started with may change under a running controller, and rows follow", async () => {
  const cluster = new TestCluster({ config: { "min.insync.replicas": "2" } });
  await cluster.start(2);
  await cluster.createTopic("t", [[1, 2]]);
  expect(cluster.row().minIsr).toBe(2);
  cluster.controller.configure({ "min.insync.replicas": "1" });
  await cluster.pass(50);
  expect(cluster.row().minIsr).toBe(1);
});

test("a host of many controllers has each look at its claim less often", async () => {
  const cluster = new TestCluster({ claimCheckMs: () => 10_000 });
  await cluster.start(1);
  await cluster.pass(1500);
  await cluster.newController().start();
  await cluster.pass(5000);
  expect(cluster.ends).toEqual([]);
  await cluster.pass(6000);
  expect(cluster.ends).toEqual([{ kind: "deposed" }]);
});
