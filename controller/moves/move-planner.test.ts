import { expect, jest, test } from "@jest/globals";
import { brokerId } from "#base/ids.ts";
import { REASSIGN_AFTER_KEY } from "#contract/healing.ts";
import { Layout } from "#planner/layout.ts";
import { FakeBroker } from "../testing/cluster.ts";
import { BALANCING, LoadedCluster } from "../testing/loaded-cluster.ts";

test.each<[string, (cluster: LoadedCluster) => unknown, object]>([
  ["healing", (cluster) => cluster.broker(2).die(), { healing: { blocked: [{ reason: "PlanningFailed" }] } }],
  ["drain", (cluster) => cluster.admin({ kind: "drainBroker", broker: brokerId(2), isDraining: true }), {}],
  ["rebalance", (cluster) => cluster.admin({ kind: "rebalance" }), {}],
  ["load", ({ controller }) => controller.configureMoves(BALANCING), { balancing: { state: "blocked" } }],
])("the controller survives an exception of the planner, and plans again: %s", async (cause, trigger, status) => {
  const cluster = new LoadedCluster({ config: { [REASSIGN_AFTER_KEY]: "1000" } });
  await cluster.startWith([[1], [1], [1], [1], [1], [2, 3]]);
  const defect = jest.spyOn(Layout.prototype, "add").mockImplementation(() => {
    throw new Error("a defect");
  });
  await trigger(cluster);
  await cluster.pass(7000);
  defect.mockRestore();
  expect(cluster.ends).toEqual([]);
  expect(cluster.controller.status()).toMatchObject(status);
  await cluster.pass(11_000);
  expect(cluster.rows.map(({ moveCause }) => moveCause)).toContain(cause);
});

test.each<[string, (cluster: LoadedCluster) => unknown]>([
  ["a rebalance", (cluster) => cluster.admin({ kind: "rebalance" })],
  ["continuous balancing", ({ controller }) => controller.configureMoves(BALANCING)],
])("%s is stalled while the planner keeps failing", async (_, trigger) => {
  const cluster = await new LoadedCluster().startWith([[1], [1], [1], [1], [1], [2, 3]]);
  const stalls = (): unknown => cluster.controller.status().stalledMoves;
  const defect = jest.spyOn(Layout.prototype, "add").mockImplementation(() => {
    throw new Error("a defect");
  });
  await trigger(cluster);
  await cluster.pass(25_000);
  const early = stalls();
  await cluster.pass(25_000);
  defect.mockRestore();
  expect([early, stalls()]).toMatchObject([undefined, [{ reason: "PlanningFailed", partitions: 0 }]]);
  await cluster.pass(15_000);
  expect(stalls()).toBeUndefined();
});

test.each([{ kind: "drainBroker", broker: brokerId(2), isDraining: true }, { kind: "rebalance" }] as const)(
  "$kind moves replicas to a broker only after its first load report",
  async (request) => {
    const cluster = await new LoadedCluster().startWith(Array.from({ length: 4 }, () => [1, 2, 3]));
    const partial = { type: "loadReport", periodMs: 0, topics: [] } as const;
    await cluster.join(Object.assign(new FakeBroker(4), { load: () => partial }));
    void cluster.admin(request);
    await cluster.pass(3000);
    expect(cluster.assignments.flat()).not.toContain(4);
    cluster.broker(4).say({ ...partial, broker: { sizeBytes: 0, disk: null, bytesIn: 0, bytesOut: 0, busyMs: 0 } });
    await cluster.pass(3000);
    expect(cluster.assignments.flat()).toContain(4);
  },
);
