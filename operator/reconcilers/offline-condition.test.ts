import { expect, test } from "@jest/globals";
import { brokerId } from "#base/ids.ts";
import type { PartitionHealth } from "../ports/cluster-overview.ts";
import { offlineConditionOf } from "./offline-condition.ts";

test("the condition names the awaited broker, the reason, and the command that ends the wait", () => {
  const health: Partial<PartitionHealth> = {
    offline: { count: 1, names: ["4"] },
    advisedPartition: { topic: "orders", partition: 4 },
    waits: [{ reason: "ProvenLoss", brokers: [brokerId(2)] }],
  };
  const cluster = { namespace: "shop", name: "main" };
  const { reason, message } = offlineConditionOf(health as PartitionHealth, { cluster, topic: "orders" });
  expect(reason).toBe("PartitionsOffline");
  expect(message).toMatch(/^Waiting for broker 2 to return: a checkpoint shows .* No leader: partition 4\.$/);
  expect(message).toContain("`tidemark reassign elect --unclean --topic orders --partition 4 --cluster shop/main`");
});
