import { describe, expect, test } from "@jest/globals";
import { brokerId } from "#base/ids.ts";
import type { ReplacementDrain } from "#contract/drain.ts";
import { targetOf } from "../machine/reassignment.ts";
import { parseAdminRequest } from "../sessions/parse-messages.ts";
import { TestCluster } from "../testing/cluster.ts";

const DRAIN = { kind: "drainBroker", broker: brokerId(1), isDraining: true } as const;

/** Drains broker 1 of the replicas 2, 1, 3. `nodes` has one letter for each broker whose node is known. */
async function draining(nodes: string, replacement?: ReplacementDrain): Promise<TestCluster> {
  const cluster = new TestCluster();
  await cluster.start(4);
  const racks = [...nodes].map((node, index) => ({ broker: brokerId(index + 1), rack: null, node }));
  await cluster.admin({ kind: "setRacks", racks });
  await cluster.createTopic("t", [[2, 1, 3]]);
  await cluster.admin({ ...DRAIN, ...(replacement && { replacement }) });
  await cluster.pass(600);
  return cluster;
}

describe("the drain of a volume replacement", () => {
  test.each([
    ["abcd", 3, [2, 4, 3]],
    ["abca", 3, [2, 4, 3]],
    ["abcb", 3, [2, 1, 3]],
    ["abc", 3, [2, 1, 3]],
    ["abcb", 2, [2, 4, 3]],
    ["aabb", 3, [2, 4, 3]],
  ])("on nodes %s with nodesMin %d has the target %j", async (nodes, nodesMin, target) => {
    expect(targetOf((await draining(nodes, { nodesMin })).row())).toEqual(target);
  });

  test("records substitutes, unlike the drain of a scale-down, which also accepts a shared node", async () => {
    const [replaced, scaled] = [await draining("abcd", { nodesMin: 3 }), await draining("abcb")];
    expect(replaced.row().substitutes).toEqual([{ broker: 4, replaces: 1, isPlanned: true }]);
    expect([scaled.row().adding, scaled.row().substitutes]).toEqual([[4], undefined]);
  });

  test("keeps new replicas off the broker", async () => {
    const cluster = await draining("abcd", { nodesMin: 3 });
    const why = "broker 1, which is being drained for a volume replacement";
    await expect(cluster.createTopic("u", [[1]])).rejects.toThrow(why);
    cluster.broker(2).die();
    await cluster.pass(200);
    const topics = [{ name: "u", partitionCount: 1, replicationFactor: 3, assignments: null, config: {} }];
    await cluster.admin({ kind: "createTopics", topics, validateOnly: false });
    expect(cluster.row().replicas.toSorted((a, b) => a - b)).toEqual([2, 3, 4]);
    const partitions = [{ topic: "u", partition: 0, replicas: [brokerId(1)] }];
    const response = await cluster.admin({ kind: "alterReassignments", partitions, mayChangeReplicationFactor: true });
    expect(JSON.stringify(response)).toContain(why);
  });

  test("ends with a request without the new field, and its replicas are then due to move back", async () => {
    const cluster = await draining("abcd", { nodesMin: 3 });
    await cluster.admin({ ...DRAIN, isDraining: false });
    expect(cluster.metadata.state.brokers.get(brokerId(1))).not.toHaveProperty("replacement");
    expect(cluster.controller.status().hasPendingReturns).toBe(true);
  });

  test("cannot be requested over the network", () => {
    expect(parseAdminRequest(DRAIN)).toEqual(DRAIN);
    expect(parseAdminRequest({ ...DRAIN, replacement: { nodesMin: 3 } })).toBeNull();
  });
});
