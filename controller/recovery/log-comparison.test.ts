import { expect, test } from "@jest/globals";
import type { Incarnation, StorageId } from "#base/ids.ts";
import type { Registration } from "#contract/control.ts";
import { FakeBroker, TestCluster } from "../testing/cluster.ts";

const LIMITS = { "log.comparison.timeout.ms": "3000", "log.comparison.loss.timeout.ms": "6000" };

/** Broker 3 has left the ISR, and then brokers 1 and 2 have crashed. */
async function afterOutage(config = {}, { limits = LIMITS }: { limits?: object } = {}): Promise<TestCluster> {
  const cluster = new TestCluster({ config: { ...limits, ...config } });
  await cluster.start(0);
  for (const id of [1, 2, 3]) await cluster.join(new FakeBroker(id));
  await cluster.createTopic("t", [[1, 2, 3]], { "min.insync.replicas": "2" });
  for (const id of [3, 2, 1]) {
    cluster.broker(id).die();
    await cluster.pass(7000);
  }
  expect(cluster.row()).toMatchObject({ leader: -1, elr: [1, 2] });
  return cluster;
}

/** Starts a new process, which reports `tail` for its log. */
async function restart(cluster: TestCluster, id: number, options: Partial<Registration> & Record<string, unknown>) {
  const { bootId = "boot-1", storageId, predecessors, ...tail } = options;
  const disk = { bootId, ...(storageId && { storageId }), ...(predecessors && { predecessors }) };
  const incarnation = `${id}-${cluster.brokers.length}` as Incarnation;
  const broker = await cluster.join(new FakeBroker(id, { incarnation, ...disk }));
  const { query, partitions } = broker.received.findLast((message) => message.type === "queryLogEnds")!;
  broker.say({ type: "logEnds", query, ends: [{ ...partitions[0], lastEpoch: 0, logEnd: 10, ...tail }] });
  await cluster.pass(50);
}

const waitOf = (cluster: TestCluster) => {
  const { waitingFor, waitReason } = cluster.controller.status().partitions[0]!;
  return [waitReason, waitingFor];
};

test("the election is clean once all last in-sync replicas have responded", async () => {
  const cluster = await afterOutage();
  await restart(cluster, 1, {});
  await restart(cluster, 2, { logEnd: 20 });
  expect([cluster.row().leader, cluster.controller.status().uncleanElections]).toEqual([2, 0]);
});

test("the wait starts with the first candidate's response, and a crash loop does not prolong it", async () => {
  const cluster = await afterOutage();
  await restart(cluster, 3, {});
  await cluster.pass(7000);
  await restart(cluster, 1, {});
  await cluster.pass(2000);
  cluster.broker(1).die();
  await restart(cluster, 1, {});
  expect(waitOf(cluster)).toEqual(["UncleanShutdown", [2]]);
  await cluster.pass(1500);
  expect([cluster.row().leader, cluster.controller.status().uncleanElections]).toEqual([1, 1]);
});

test("a replica outside the last ISR is awaited if a member has returned with an empty disk", async () => {
  const cluster = await afterOutage();
  const replaced = { incarnation: "2b" as Incarnation, storageId: "new" as StorageId };
  await cluster.join(Object.assign(new FakeBroker(2, replaced), { logEnd: 0 }));
  await restart(cluster, 1, {});
  expect(waitOf(cluster)).toEqual(["UncleanShutdown", [3]]);
});

test("a timeout of -1 never expires, and a log that cannot be opened counts as absent", async () => {
  const cluster = await afterOutage({ "log.comparison.timeout.ms": "-1" });
  await restart(cluster, 1, {});
  await restart(cluster, 2, { isUnreadable: true, logEnd: 0 });
  await cluster.pass(10_000);
  expect(waitOf(cluster)).toEqual(["UncleanShutdown", [2]]);
});

test("after a power loss, a replica outside the last ISR is awaited for the longer timeout", async () => {
  const cluster = await afterOutage();
  for (const id of [1, 2]) await restart(cluster, id, { bootId: "boot-2" });
  await cluster.pass(5000);
  expect(waitOf(cluster)).toEqual(["OutOfSyncReplicaDown", [3]]);
  await cluster.pass(1500);
  expect([cluster.row().leader, cluster.controller.status().uncleanElections]).toEqual([1, 1]);
});

test("by default, a replica outside the last ISR is awaited without a limit after a power loss", async () => {
  const cluster = await afterOutage({}, { limits: {} });
  for (const id of [1, 2]) await restart(cluster, id, { bootId: "boot-2" });
  await cluster.pass(600_000);
  expect(waitOf(cluster)).toEqual(["OutOfSyncReplicaDown", [3]]);
});

test.each([
  ["responds", 50],
  ["does not respond", 10_500],
])("a lossy election first asks the best replica to extend its log, which %s", async (outcome, waitMs) => {
  const cluster = await afterOutage();
  await restart(cluster, 1, { bootId: "boot-2", logEnd: 5, strandedEnd: 30 });
  await restart(cluster, 3, { bootId: "boot-2", logEnd: 5, strandedEnd: 8 });
  await restart(cluster, 2, { bootId: "boot-2" });
  const best = cluster.broker(2);
  const { query, partitions, extendFrom } = best.received.findLast((message) => message.type === "queryLogEnds")!;
  expect([cluster.row().leader, extendFrom]).toEqual([-1, [1]]);
  const ends = [{ ...partitions[0], lastEpoch: 0, logEnd: 20 }];
  if (outcome === "responds") best.say({ type: "logEnds", query, ends });
  await cluster.pass(waitMs);
  expect(cluster.row().leader).toBe(2);
});

test.each([
  ["the wait for an absent replica expires", false],
  ["the other last in-sync replica has lost records", true],
])("the log of a crashed candidate is extended if %s", async (_, haveAllReturned) => {
  const cluster = await afterOutage();
  await restart(cluster, 1, {});
  await restart(cluster, haveAllReturned ? 2 : 3, { bootId: "boot-2", logEnd: 5, strandedEnd: 11 });
  if (haveAllReturned) await restart(cluster, 3, { logEnd: 5 });
  await cluster.pass(3500);
  const { extendFrom } = cluster.broker(1).received.findLast((message) => message.type === "queryLogEnds")!;
  expect([cluster.row().leader, extendFrom]).toEqual([-1, [haveAllReturned ? 2 : 3]]);
});

test("a clean election extends the best log with the batches that continue it in a pending copy", async () => {
  const cluster = await afterOutage();
  await restart(cluster, 1, { strandedEnd: 11 });
  await restart(cluster, 2, {});
  const best = cluster.broker(1);
  const { query, partitions, extendFrom } = best.received.findLast((message) => message.type === "queryLogEnds")!;
  expect([cluster.row().leader, extendFrom]).toEqual([-1, [1]]);
  best.say({ type: "logEnds", query, ends: [{ ...partitions[0], lastEpoch: 0, logEnd: 11 }] });
  await cluster.pass(50);
  expect([cluster.row().leader, cluster.controller.status().uncleanElections]).toEqual([1, 0]);
});

test.each([
  ["clean if the extension reaches", 12, 0],
  ["lossy if a gap separates the extended log from", 10, 1],
])("the election of a crashed candidate is %s a last in-sync replica's stranded batches", async (_, logEnd, lossy) => {
  const cluster = await afterOutage();
  await restart(cluster, 1, {});
  await restart(cluster, 2, { bootId: "boot-2", logEnd: 5, strandedEnd: 12 });
  await restart(cluster, 3, { logEnd: 5 });
  const best = cluster.broker(1);
  const { query, partitions } = best.received.findLast((message) => message.type === "queryLogEnds")!;
  best.say({ type: "logEnds", query, ends: [{ ...partitions[0], lastEpoch: 0, logEnd }] });
  await cluster.pass(50);
  expect([cluster.row().leader, cluster.controller.status().uncleanElections]).toEqual([1, lossy]);
});

/** Broker 2 was asked to extend its log with the batches of broker 1. */
async function duringExtension(): Promise<TestCluster> {
  const cluster = await afterOutage();
  await restart(cluster, 1, { bootId: "boot-2", logEnd: 5, strandedEnd: 30 });
  await restart(cluster, 3, { bootId: "boot-2", logEnd: 5 });
  await restart(cluster, 2, { bootId: "boot-2" });
  return cluster;
}

test("an extension is requested again after a storage failure has interrupted it", async () => {
  const cluster = await duringExtension();
  const best = cluster.broker(2);
  const lastQuery = () => best.received.findLast((message) => message.type === "queryLogEnds")!;
  const respond = (tail: object): void => {
    const { query, partitions } = lastQuery();
    best.say({ type: "logEnds", query, ends: [{ ...partitions[0], lastEpoch: 0, logEnd: 20, ...tail }] });
  };
  respond({ isUnreadable: true });
  for (const failure of ["1.1@10", undefined]) {
    best.say({ type: "replicaDamage", ...lastQuery().partitions[0], ranges: [], failure });
    await cluster.pass(300);
  }
  respond({});
  await cluster.pass(50);
  expect([cluster.row().leader, lastQuery().extendFrom]).toEqual([-1, [1]]);
});

const extensionsOf = (cluster: TestCluster) =>
  cluster.broker(2).received.flatMap((one) => (one.type === "queryLogEnds" && one.extendFrom ? [one] : []));

test.each([
  ["the best replica", 2, 2],
  ["a source", 1, 2],
  ["another replica", 3, 1],
])("if %s (broker %d) reconnects, the extension is requested %d times in all", async (_, id, requests) => {
  const cluster = await duringExtension();
  await cluster.join(cluster.broker(id));
  await cluster.pass(300);
  expect([extensionsOf(cluster).length, cluster.row().leader]).toEqual([requests, -1]);
});

test("the response to a replaced request prolongs the wait for the extension", async () => {
  const cluster = await duringExtension();
  await cluster.join(cluster.broker(1));
  await cluster.pass(8000);
  const { query, partitions } = extensionsOf(cluster)[0]!;
  cluster.broker(2).say({ type: "logEnds", query, ends: [{ ...partitions[0], lastEpoch: 0, logEnd: 10 }] });
  await cluster.pass(8000);
  expect(cluster.row().leader).toBe(-1);
});

test("a broker that keeps reconnecting neither skips the last attempt nor postpones the election", async () => {
  const cluster = await duringExtension();
  const reconnectFor = async (seconds: number): Promise<number> => {
    for (let second = 0; second < seconds; second++) {
      await cluster.join(cluster.broker(1));
      await cluster.pass(1000);
    }
    return cluster.row().leader;
  };
  expect([await reconnectFor(15), await reconnectFor(5)]).toEqual([-1, 2]);
});

test("the wait for an eligible replica does not shorten the wait for a replica outside the last ISR", async () => {
  const cluster = await afterOutage();
  await restart(cluster, 1, { bootId: "boot-2" });
  await cluster.pass(7000);
  await restart(cluster, 2, { bootId: "boot-2" });
  await cluster.pass(5000);
  expect(waitOf(cluster)).toEqual(["OutOfSyncReplicaDown", [3]]);
});

test("the timeline names unclean.leader.election.enable if it ends a wait", async () => {
  const cluster = await afterOutage({ "unclean.leader.election.enable": "true" });
  await restart(cluster, 3, {});
  await cluster.pass(300);
  expect(cluster.broker(3).events.at(-1)?.cause).toBe("unclean-election");
});

test("a proven loss is awaited until unclean.recovery.timeout.ms", async () => {
  const cluster = await afterOutage({ "unclean.recovery.timeout.ms": "9000" });
  for (const id of [1, 2]) await restart(cluster, id, { bootId: "boot-2", missingEnd: 100 });
  await cluster.pass(8000);
  expect(waitOf(cluster)).toEqual(["ProvenLoss", [3]]);
  await cluster.pass(1500);
  expect(cluster.row().leader).toBe(1);
});

test("a rebooted member's response starts unclean.recovery.timeout.ms for an eligible replica", async () => {
  const cluster = await afterOutage({ "unclean.recovery.timeout.ms": "9000" });
  await restart(cluster, 3, {});
  await cluster.pass(5000);
  await restart(cluster, 1, { bootId: "boot-2" });
  await cluster.pass(8000);
  expect(waitOf(cluster)).toEqual(["EligibleReplicaDown", [2]]);
  await cluster.pass(1500);
  expect([cluster.row().leader, cluster.controller.status().uncleanElections]).toEqual([1, 1]);
});

test("by default, no timeout ends the wait for an eligible replica", async () => {
  const cluster = await afterOutage();
  await restart(cluster, 1, { bootId: "boot-2" });
  await cluster.pass(10_000);
  expect(waitOf(cluster)).toEqual(["EligibleReplicaDown", [2]]);
});

test.each<[string, (cluster: TestCluster) => Promise<unknown>]>([
  ["was out of sync", (cluster) => restart(cluster, 3, { bootId: "boot-2" })],
  ["has a new disk", (cluster) => restart(cluster, 1, { bootId: "boot-2", storageId: "new" as StorageId, logEnd: 0 })],
  ["has lost its directory", (cluster) => restart(cluster, 1, { bootId: "boot-2", logEnd: 0, missingEnd: 10 })],
  ["has an older copy of its disk", (cluster) => restart(cluster, 1, { bootId: "boot-2", predecessors: [] })],
  [
    "is down again",
    async (cluster) => {
      await restart(cluster, 3, {});
      await restart(cluster, 1, { bootId: "boot-2" });
      cluster.broker(1).die();
    },
  ],
])("a replica that %s does not limit the wait for an eligible replica", async (_, arrange) => {
  const cluster = await afterOutage({ "unclean.recovery.timeout.ms": "8000" });
  await arrange(cluster);
  await cluster.pass(10_000);
  expect(waitOf(cluster)).toEqual(["EligibleReplicaDown", expect.arrayContaining([2])]);
});

/** Replaces the controller. No broker has connected to the new one yet. */
async function failOver(cluster: TestCluster): Promise<void> {
  await cluster.controller.stop();
  cluster.controller = cluster.newController();
  await cluster.controller.start();
}

function reconnect(cluster: TestCluster, id: number, logEnd: number | null): void {
  Object.assign(cluster.broker(id), { process: "answers", logEnd }).dial(cluster.controller);
}

async function force(cluster: TestCluster, meanwhile: () => Promise<void>): Promise<unknown> {
  const response = cluster.admin({ kind: "electLeaders", election: "unclean", partitions: null });
  await meanwhile();
  return await response;
}

const WAYS_TO_END_A_WAIT: [string, Record<string, string>, typeof force][] = [
  ["a forced election", {}, force],
  ["unclean.leader.election.enable", { "unclean.leader.election.enable": "true" }, (_, run) => run()],
  ["an expired timeout", { "unclean.recovery.timeout.ms": "0" }, (_, run) => run()],
];

test.each(WAYS_TO_END_A_WAIT)("after a failover, %s waits for a registered replica", async (_, config, endWait) => {
  const cluster = await afterOutage(config);
  // Brokers 1 and 3 register, and the controller fails before they report their logs.
  for (const id of [1, 3]) {
    const incarnation = `${id}b` as Incarnation;
    await cluster.join(new FakeBroker(id, { incarnation, bootId: "boot-2" }));
  }
  await failOver(cluster);
  reconnect(cluster, 1, 10);
  await cluster.pass(300);
  await endWait(cluster, async () => {
    await cluster.pass(2500);
    reconnect(cluster, 3, 20);
    await cluster.pass(500);
  });
  expect(cluster.row().leader).toBe(3);
});

test.each(WAYS_TO_END_A_WAIT)("after a failover, %s lets a fenced broker reconnect", async (_, config, endWait) => {
  const cluster = await afterOutage(config);
  await failOver(cluster);
  await restart(cluster, 1, { bootId: "boot-2" });
  await endWait(cluster, async () => {
    await cluster.pass(1000);
    await restart(cluster, 3, { logEnd: 20 });
    await cluster.pass(1500);
  });
  expect(cluster.row().leader).toBe(3);
});

test("a forced election names a running replica that does not respond, which counts as absent after 30 s", async () => {
  const cluster = await afterOutage({ "log.comparison.timeout.ms": "-1" });
  await restart(cluster, 1, {});
  await cluster.join(new FakeBroker(2, { incarnation: "2b" as Incarnation }));
  expect(await force(cluster, () => cluster.pass(5500))).toMatchObject({
    partitions: [{ errorCode: 83, errorMessage: expect.stringContaining("broker 2 has not reported its log") }],
  });
  await cluster.pass(25_000);
  expect(waitOf(cluster)).toEqual(["UncleanShutdown", [2]]);
  await force(cluster, () => cluster.pass(50));
  expect(cluster.row().leader).toBe(1);
});

test("a running replica that never responds does not block an expired wait", async () => {
  const cluster = await afterOutage();
  await restart(cluster, 1, {});
  await cluster.join(new FakeBroker(2, { incarnation: "2b" as Incarnation }));
  await cluster.pass(29_000);
  expect(cluster.row().leader).toBe(-1);
  await cluster.pass(1500);
  expect(cluster.row().leader).toBe(1);
});
