import { expect, jest, test } from "@jest/globals";
import { brokerId } from "#base/ids.ts";
import { REASSIGN_AFTER_KEY } from "#contract/healing.ts";
import { Layout } from "#planner/layout.ts";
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
