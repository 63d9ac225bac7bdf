import { expect, test } from "@jest/globals";
import { brokerEpoch, brokerId, controllerEpoch, type Incarnation, leaderEpoch, type StorageId } from "#base/ids.ts";
import type { Registration } from "#contract/control.ts";
import { lossResultOf, pendingCheckOf, possibleLoss } from "#contract/loss-check.ts";
import { packedPartitions, packPartitions, unpackPartitions } from "#contract/packed-partitions.ts";
import { electionCountsOf } from "../machine/election-counts.ts";
import { checkAfterReport, checkAfterTakeover } from "../machine/log-comparison/loss-check.ts";
import { withCurrentStandings } from "../machine/standing/revision.ts";
import { FakeBroker, TestCluster } from "../testing/cluster.ts";

const ELECTED = { lastEpoch: 0, logEnd: 10, highWatermark: 8 };
const SAME = { lastEpoch: 0, logEnd: 10 };

function restart(cluster: TestCluster, id: number, different: Partial<Registration> = {}): Promise<FakeBroker> {
  const incarnation = `${id}-${cluster.brokers.length}` as Incarnation;
  return cluster.join(new FakeBroker(id, { incarnation, ...different }));
}

/** Responds to the controller's next query. */
async function report(cluster: TestCluster, id: number, fields: object): Promise<void> {
  await cluster.pass(550);
  const query = cluster.broker(id).received.findLast((message) => message.type === "queryLogEnds");
  const ends = query?.partitions.map((name) => ({ ...name, ...ELECTED, ...fields }));
  if (query !== undefined) cluster.broker(id).say({ type: "logEnds", query: query.query, ends });
  await cluster.pass(100);
}

/** All three brokers have crashed. Broker 1 has returned, and leads after the wait for brokers 2 and 3 has expired. */
async function afterExpiredWait(beforeElection?: (cluster: TestCluster) => Promise<void>): Promise<TestCluster> {
  const cluster = new TestCluster({ config: { "log.comparison.timeout.ms": "0" } });
  await cluster.start(0);
  for (const id of [1, 2, 3]) await restart(cluster, id);
  await cluster.createTopic("t", [[1, 2, 3]], { "min.insync.replicas": "3" });
  for (const id of [3, 2, 1]) cluster.broker(id).die();
  await cluster.pass(7000);
  await beforeElection?.(cluster);
  await restart(cluster, 1);
  await report(cluster, 1, {});
  expect(cluster.row()).toMatchObject({ leader: 1, lossyEpoch: cluster.row().leaderEpoch });
  return cluster;
}

/** Only broker 2 is still awaited. */
async function awaitingOne(): Promise<TestCluster> {
  const cluster = await afterExpiredWait();
  await restart(cluster, 3);
  await report(cluster, 3, { returned: SAME });
  expect(cluster.row().lossCheck).toMatchObject({ result: "pending", awaited: [{ broker: 2 }] });
  return cluster;
}

async function afterNoLoss(): Promise<TestCluster> {
  const cluster = await awaitingOne();
  await restart(cluster, 2);
  await report(cluster, 2, { returned: SAME });
  return cluster;
}

async function failOver(cluster: TestCluster, ids: readonly number[]): Promise<void> {
  await cluster.controller.stop();
  cluster.controller = cluster.newController();
  await cluster.controller.start();
  for (const id of ids) cluster.broker(id).dial(cluster.controller);
  await cluster.pass(100);
}

test("nothing was lost once every awaited replica has returned with a prefix of the elected log", async () => {
  const cluster = await awaitingOne();
  const { lossyEpoch } = cluster.row();
  await restart(cluster, 2);
  await report(cluster, 2, { returned: { lastEpoch: 0, logEnd: 8 } });
  await cluster.pass(600);
  expect(cluster.row()).toMatchObject({ lossyEpoch, lossCheck: { result: "none" } });
  expect(cluster.controller.status().uncleanElections).toBe(1);
  expect(cluster.broker(1).events.at(-1)).toMatchObject({
    cause: "loss-check",
    brokers: [2],
    changes: [{ topic: "t", effect: "no-loss", partitions: [0] }],
  });
});

test.each([
  ["pending", awaitingOne],
  ["none", afterNoLoss],
])("a follower that sets committed records aside disproves the result %s", async (_, prepare) => {
  const cluster = await prepare();
  const { topicId, partition } = cluster.row();
  cluster.broker(3).say({ type: "committedRecordsLost", topicId, partition });
  await cluster.pass(100);
  expect(lossResultOf(cluster.row())).toBe("possible");
});

test("a broker that was only unreachable can show that nothing was lost", async () => {
  const cluster = await awaitingOne();
  Object.assign(cluster.broker(2), { process: "answers" }).dial(cluster.controller);
  await report(cluster, 2, { returned: SAME });
  expect(lossResultOf(cluster.row())).toBe("none");
});

test("a check continues after failovers of the controller", async () => {
  const cluster = await awaitingOne();
  await failOver(cluster, [1, 3]);
  await failOver(cluster, [1, 3]);
  await restart(cluster, 2);
  await failOver(cluster, [1, 2, 3]);
  await report(cluster, 2, { returned: SAME });
  expect(lossResultOf(cluster.row())).toBe("none");
});

test.each<[string, Partial<Registration>, object | undefined]>([
  ["has more records", {}, { lastEpoch: 0, logEnd: 11 }],
  ["has records of another leader epoch", {}, { lastEpoch: 1, logEnd: 10 }],
  ["lacks committed records", {}, { lastEpoch: 0, logEnd: 7 }],
  ["runs a version that does not keep the log of its return", {}, undefined],
  ["has lost its page cache", { bootId: "boot-2" }, SAME],
  ["has had a disk failure", { hasIoErrorMark: true }, SAME],
  ["has a new disk", { storageId: "new" as StorageId }, SAME],
  ["has an older copy of its disk", { predecessors: [] }, SAME],
])("a loss stays possible if the returned replica %s", async (_, registration, returned) => {
  const cluster = await awaitingOne();
  await restart(cluster, 2, registration);
  await report(cluster, 2, { returned });
  expect(lossResultOf(cluster.row())).toBe("possible");
});

test("a second process proves nothing, because the first may have truncated the log", async () => {
  const cluster = await awaitingOne();
  (await restart(cluster, 2)).die();
  await restart(cluster, 2);
  await report(cluster, 2, { returned: SAME });
  expect(lossResultOf(cluster.row())).toBe("possible");
});

test("a replica that had lost its page cache before the election proves nothing", async () => {
  const cluster = await afterExpiredWait(async (cluster) => {
    (await restart(cluster, 2, { bootId: "boot-2" })).die();
    await cluster.pass(7000);
  });
  expect(lossResultOf(cluster.row())).toBe("possible");
});

test("a loss stays possible if a reassignment replaces the awaited replica", async () => {
  const cluster = await awaitingOne();
  const row = withCurrentStandings(cluster.row(), { ...cluster.row(), replicas: [1, 3].map(brokerId) });
  expect(lossResultOf(row)).toBe("possible");
});

test("a loss stays possible after a controller that does not maintain the check", async () => {
  const cluster = await awaitingOne();
  const { state } = cluster.metadata;
  const later = { ...state, version: { ...state.version, controllerEpoch: controllerEpoch(3) } };
  expect(checkAfterTakeover(later, cluster.row())?.result).toBe("possible");
});

test("the result `none` survives failovers, but not a controller that does not maintain it", async () => {
  const cluster = await afterNoLoss();
  await failOver(cluster, [1, 2, 3]);
  await failOver(cluster, [1, 2, 3]);
  expect(lossResultOf(cluster.row())).toBe("none");
  const { state } = cluster.metadata;
  const later = { ...state, version: { ...state.version, controllerEpoch: controllerEpoch(5) } };
  expect(checkAfterTakeover(later, cluster.row())).toBeUndefined();
});

test("a loss that is found after the result `none` raises the alert again", async () => {
  const cluster = await afterNoLoss();
  const row = { ...cluster.row(), lossCheck: possibleLoss(cluster.row().lossyEpoch!) };
  expect(electionCountsOf(cluster.metadata.state, [{ kind: "partition", row }]).unclean).toHaveLength(1);
});

test("a report does not count for a broker whose interrupted registration had the same broker epoch", async () => {
  const cluster = await afterExpiredWait();
  const awaited = [2, 3].map((id) => ({ broker: brokerId(id), brokerEpoch: brokerEpoch(9) }));
  const check = pendingCheckOf(cluster.row())!;
  const row = { ...cluster.row(), lossCheck: { ...check, awaited } };
  const after = checkAfterReport(cluster.metadata.state, row, { ...awaited[1]!, returned: check.elected });
  expect(after).toMatchObject({ result: "pending", awaited: [{ broker: 2 }] });
});

test("a later lossy election of an older controller outdates the result", () => {
  const lossCheck = { leaderEpoch: leaderEpoch(2), result: "none", controllerEpoch: controllerEpoch(1) } as const;
  expect(lossResultOf({ lossCheck, lossyEpoch: leaderEpoch(4) })).toBe("possible");
});

test("a stored pending check opens unchanged", async () => {
  const row = (await awaitingOne()).row();
  const stored = JSON.parse(JSON.stringify(packPartitions([row])));
  expect([packedPartitions(stored), unpackPartitions(stored)]).toEqual([true, [row]]);
});

test("a result is kept for an hour", async () => {
  const cluster = await afterExpiredWait();
  await restart(cluster, 2, { bootId: "boot-2" });
  await cluster.clock.advance(3_500_000);
  expect(lossResultOf(cluster.row())).toBe("possible");
  await cluster.clock.advance(200_000);
  expect(cluster.row()).not.toHaveProperty("lossCheck");
});
