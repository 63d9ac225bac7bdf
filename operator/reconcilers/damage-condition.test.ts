import { expect, test } from "@jest/globals";
import { brokerId, type Offset } from "#base/ids.ts";
import type { DamagedReplica } from "#contract/damage.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { budgetIn } from "../specs/disruption-budget.ts";
import { brokerWith, partitionWith, topicWith } from "./testing/fake-controls.ts";
import { topicObject, World } from "./testing/world.ts";

const ranges = [{ from: 10 as Offset, to: 20 as Offset }];
const on = (brokers: readonly number[], more: Partial<DamagedReplica> = {}): DamagedReplica[] =>
  brokers.map((id) => ({ broker: brokerId(id), ranges, ...more }));

async function worldWith(row: Partial<PartitionRow>): Promise<World> {
  const world = new World();
  await world.start();
  world.control.set({ topics: [topicWith()], partitions: [partitionWith(row)] });
  await world.pass();
  return world;
}

const restarted = ({ kubernetes }: World): number =>
  kubernetes.events.filter(({ reason }) => reason === "RestartingBroker").length;
const maxUnavailable = ({ kubernetes }: World): number =>
  budgetIn(kubernetes.see("PodDisruptionBudget", "shop")!).maxUnavailable;

test("damage, its loss and its repair appear in the conditions and Events of Cluster and Topic", async () => {
  const world = new World();
  await world.start();
  world.kubernetes.put(topicObject({ partitions: 1 }));
  await world.pass();
  const [row] = world.control.status().partitions;
  const reasonsWith = async (damaged: DamagedReplica[] | undefined): Promise<unknown[]> => {
    world.control.set({ partitions: [{ ...row!, damaged }] });
    await world.pass();
    const ofTopic = world.condition("ReplicasIntact", "Topic", "orders");
    return [world.condition("ReplicasIntact")?.reason, ofTopic?.reason, world.condition("Degraded")?.status];
  };
  expect(await reasonsWith(on([1]))).toEqual(["Repairing", "Repairing", "True"]);
  expect(await reasonsWith(on([1], { ranges: [], failure: "f" }))).toEqual(["ReplicaFailed", "ReplicaFailed", "True"]);
  expect(await reasonsWith(on([0, 1, 2]))).toEqual(["NoIntactCopy", "NoIntactCopy", "True"]);
  expect(world.condition("Stalled")?.message).toContain(
    "`tidemark topics skip-damaged orders --partition 0 --offsets 10-19 --cluster apps/shop`",
  );
  expect(await reasonsWith(undefined)).toEqual(["Intact", "Intact", "False"]);
  const events = world.kubernetes.events.filter(({ about }) => about === "Topic orders").slice(-4);
  expect(events.map(({ type, reason }) => `${type} ${reason}`)).toEqual([
    "Warning Repairing",
    "Warning ReplicaFailed",
    "Warning NoIntactCopy",
    "Normal Intact",
  ]);
});

test("neither a roll nor a drain stops the only broker that repair can fetch from", async () => {
  const world = await worldWith({ damaged: on([0, 1]) });
  expect(maxUnavailable(world)).toBe(0);
  world.edit({ podLabels: { a: "b" } });
  await world.pass(30_000);
  expect([world.condition("Progressing")?.reason, restarted(world)]).toEqual(["WaitingForRepair", 0]);
  world.control.set({ partitions: [partitionWith({ damaged: on([0]) })] });
  await world.pass(60_000);
  expect([restarted(world), maxUnavailable(world)]).toEqual([3, 1]);
});

test.each([
  ["no replica has an intact copy", { damaged: on([0, 1, 2]) }],
  ["repair has requested the offsets in vain", { damaged: on([0, 1], { unavailable: ranges }) }],
])("a roll completes when %s", async (_, row) => {
  const world = await worldWith(row);
  expect(maxUnavailable(world)).toBe(1);
  world.edit({ podLabels: { a: "b" } });
  await world.pass(60_000);
  expect(restarted(world)).toBe(3);
});

test.each([
  ["the only intact copy", { damaged: on([0, 1], { unavailable: ranges }) }, {}],
  ["set-aside records", {}, { setAside: { copies: 1, sizeBytes: 100 } }],
])("a volume that may have %s is replaced only if the loss is accepted", async (_, row, broker) => {
  const world = await worldWith({ isr: [0, 1].map(brokerId), ...row });
  world.control.set({ brokers: [brokerWith(0), brokerWith(1), brokerWith(2, { isFenced: true, ...broker })] });
  const claim = (): unknown => world.kubernetes.see("PersistentVolumeClaim", "data-shop-broker-2")?.metadata.uid;
  const before = claim();
  world.edit({}, { "tidemark.dev/replace-broker": "2@disk-2" });
  await world.pass(10_000);
  expect(world.condition("Degraded")?.message).toContain('set the value to "2@disk-2,accept-loss"');
  expect(claim()).toBe(before);
  world.edit({}, { "tidemark.dev/replace-broker": "2@disk-2,accept-loss" });
  await world.pass(10_000);
  expect(claim()).not.toBe(before);
});
