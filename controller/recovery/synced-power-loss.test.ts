import { expect, test } from "@jest/globals";
import type { Incarnation } from "#base/ids.ts";
import type { Registration } from "#contract/control.ts";
import { lossResultOf } from "#contract/loss-check.ts";
import { FakeBroker, TestCluster } from "../testing/cluster.ts";

const LOG = { lastEpoch: 0, logEnd: 10, highWatermark: 8 };
const WAIT_MS = 30_500;

/** The three brokers of a synced partition have lost power at once. */
async function afterPowerLoss({ minIsr = 2, config = {} } = {}): Promise<TestCluster> {
  const cluster = new TestCluster({ config });
  await cluster.start(0);
  for (const id of [1, 2, 3]) await cluster.join(new FakeBroker(id));
  await cluster.createTopic("t", [[1, 2, 3]], { "min.insync.replicas": String(minIsr), "flush.messages": "1" });
  const { topicId, partition, leaderEpoch, partitionEpoch } = cluster.row();
  cluster.broker(1).say({ type: "synced", topicId, partition, leaderEpoch, partitionEpoch, synced: true });
  await cluster.pass(50);
  for (const id of [3, 2, 1]) cluster.broker(id).die();
  await cluster.pass(20_000);
  expect(cluster.row()).toMatchObject({ leader: -1, elr: [1, 2, 3], synced: true });
  return cluster;
}

/** Starts a broker after a reboot, and responds to the controller's next query with `log`. */
async function boot(
  cluster: TestCluster,
  id: number,
  { log = {}, ...fields }: Partial<Registration> & { log?: object } = {},
) {
  const incarnation = `${id}-${cluster.brokers.length}` as Incarnation;
  const broker = await cluster.join(new FakeBroker(id, { incarnation, bootId: "boot-2", ...fields }));
  await cluster.pass(550);
  const query = broker.received.findLast((message) => message.type === "queryLogEnds");
  const ends = query?.partitions.map((name) => ({ ...name, ...LOG, ...log, returned: { ...LOG, ...log } }));
  if (query !== undefined) broker.say({ type: "logEnds", query: query.query, ends });
  await cluster.pass(100);
}

function tearOf(cluster: TestCluster) {
  const { topicId, partition } = cluster.row();
  return { damaged: [{ topicId, partition }], torn: [{ topicId, partition }] };
}

async function ledWithoutThird(): Promise<TestCluster> {
  const cluster = await afterPowerLoss();
  await boot(cluster, 1);
  await boot(cluster, 2, { log: { logEnd: 12 } });
  await cluster.pass(WAIT_MS);
  expect([cluster.row().leader, lossResultOf(cluster.row())]).toEqual([2, "pending"]);
  return cluster;
}

test.each([
  ["a prefix of the elected log", "none", () => ({})],
  ["a torn prefix", "none", tearOf],
  ["a longer log", "possible", () => ({ log: { logEnd: 13 } })],
  ["records after a gap", "possible", () => ({ log: { strandedEnd: 13 } })],
  ["other damage", "possible", (cluster) => ({ damaged: tearOf(cluster).damaged })],
])("if a late broker boots with %s, the loss is %s", async (_, result, fieldsOf) => {
  const cluster = await ledWithoutThird();
  await boot(cluster, 3, fieldsOf(cluster));
  expect(lossResultOf(cluster.row())).toBe(result);
});

test.each([1, 2])("nothing is lost if one broker boots a minute before the others, with min ISR %d", async (minIsr) => {
  const cluster = await afterPowerLoss({ minIsr });
  await boot(cluster, 1);
  await cluster.pass(60_000);
  expect(cluster.row().leader).toBe(1);
  for (const id of [2, 3]) await boot(cluster, id);
  expect(lossResultOf(cluster.row())).toBe("none");
});

test("no absent replica can disprove a loss while a running one has records after a gap", async () => {
  const cluster = await afterPowerLoss();
  await boot(cluster, 1, { log: { strandedEnd: 13 } });
  await cluster.pass(WAIT_MS + 10_500);
  expect(lossResultOf(cluster.row())).toBe("possible");
});

test("torn replicas elect a leader cleanly", async () => {
  const cluster = await afterPowerLoss();
  for (const id of [1, 2, 3]) await boot(cluster, id, tearOf(cluster));
  expect([cluster.row().leader, cluster.row().torn, cluster.row().lossyEpoch]).toEqual([1, undefined, undefined]);
});

test("a second member ends the wait of a torn replica, and the wait for the third starts then", async () => {
  const cluster = await afterPowerLoss();
  await boot(cluster, 1, tearOf(cluster));
  await cluster.pass(60_000);
  await boot(cluster, 2, tearOf(cluster));
  expect(cluster.row().leader).toBe(-1);
  await cluster.pass(WAIT_MS);
  expect(cluster.row().leader).toBe(1);
});

test("a torn replica also waits for last members that may have lost records", async () => {
  const cluster = await afterPowerLoss();
  for (const id of [2, 3]) await boot(cluster, id, { hasIoErrorMark: true });
  for (const id of [2, 3]) cluster.broker(id).die();
  await cluster.pass(20_000);
  await boot(cluster, 1, tearOf(cluster));
  await cluster.pass(600_000);
  expect(cluster.row()).toMatchObject({ leader: -1, elr: [1], lost: [2, 3] });
});

test("a torn replica alone waits for another member without a limit", async () => {
  const cluster = await afterPowerLoss();
  await boot(cluster, 1, tearOf(cluster));
  await cluster.pass(600_000);
  expect(cluster.controller.status().partitions[0]).toMatchObject({
    waitReason: "EligibleReplicaDown",
    waitingFor: [2, 3],
  });
});

test("unclean.recovery.timeout.ms ends the wait of a torn replica", async () => {
  const cluster = await afterPowerLoss({ config: { "unclean.recovery.timeout.ms": "1000" } });
  await boot(cluster, 1, tearOf(cluster));
  await cluster.pass(1500);
  expect([cluster.row().leader, lossResultOf(cluster.row())]).toEqual([1, "pending"]);
});

test.each([
  ["without a reboot", { bootId: "boot-1" }],
  ["after an I/O error", { hasIoErrorMark: true }],
  ["in an older copy of the directory", { predecessors: [] }],
])("a tear %s is a possible loss", async (_, fields) => {
  const cluster = await afterPowerLoss();
  await boot(cluster, 1, { ...tearOf(cluster), ...fields });
  expect(cluster.row()).toMatchObject({ elr: [2, 3], lost: [1] });
});
