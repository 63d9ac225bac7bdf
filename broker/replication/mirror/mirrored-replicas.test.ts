import { afterEach, beforeEach, expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { type BrokerId, offset, plusRecords } from "#base/ids.ts";
import { closingMarkers } from "../producers/closing-markers.ts";
import type { Replica } from "../replica.ts";
import { CompactedReplicas } from "../testing/compacted-replicas.ts";
import { COPYING, copyTo, firstOf, sourceBatch, sourceMarker, transactionOf } from "../testing/source-log.ts";
import type { TestCluster } from "../testing/test-cluster.ts";

const DAY_MS = 86_400_000;

let replicas: CompactedReplicas;
let cluster: TestCluster;

beforeEach(async () => {
  replicas = new CompactedReplicas();
  cluster = replicas.cluster;
  cluster.topicFields = { mirror: COPYING };
  await cluster.start();
  await replicas.wait(50);
});

afterEach(() => expect(cluster.failures).toEqual([]));

const leader = (): Replica => cluster.replica(cluster.row.leader);

async function copy(...batches: Uint8Array[]): Promise<void> {
  expect(copyTo(leader(), ...batches).kind).toBe("appended");
  await replicas.wait(200);
}

async function promote(): Promise<void> {
  const { writes, log, leaderEpoch } = leader();
  const codes: number[] = [];
  writes.closeMirrored();
  writes.whenSynced(plusRecords(log.logEnd, -1), { timeoutMs: 1000 }, (code) => codes.push(code));
  await replicas.wait(200);
  expect(codes).toEqual([0]);
  cluster.topicFields = { closedLogs: [{ leaderEpoch, logEnd: log.logEnd }] };
  await cluster.configure(cluster.config);
}

const produce = (producerId: number): string =>
  leader().writes.append(sourceBatch(0, firstOf(producerId)), { acks: 1, nowMs: 0 }).kind;

test("below min ISR, the leader accepts a heartbeat but no batch", async () => {
  await cluster.commit({ isr: [1 as BrokerId] });
  expect(copyTo(leader()).kind).toBe("appended");
  expect(copyTo(leader(), sourceBatch(0))).toMatchObject({ errorCode: kafkaErrors.NOT_ENOUGH_REPLICAS });
});

test("an empty partition with followers can be promoted", async () => {
  await promote();
  expect(produce(1)).toBe("appended");
});

test("a follower that reconnects with an open transaction truncates nothing at a gap of the source", async () => {
  await copy(sourceBatch(0, transactionOf(7)), sourceBatch(1));
  await cluster.elect(2, [1, 2, 3]);
  await copy(sourceBatch(5));
  expect([leader().highWatermark, cluster.replica(3).log.compaction.cuts]).toEqual([6, 0]);
});

test("a follower still copies an open transaction again if the leader's cleaner has removed its marker", async () => {
  await copy(sourceBatch(0, transactionOf(7)));
  await replicas.kill(3);
  await copy(sourceMarker(3, 7, { isCommit: false }), sourceBatch(6), sourceBatch(7), sourceBatch(8));
  leader().log.producers.expire({ nowMs: DAY_MS, expirationMs: Number.NEGATIVE_INFINITY });
  for (const days of [1, 3]) await replicas.compact(1, days * DAY_MS);
  await cluster.startBroker(3);
  await replicas.wait(2000);
  const { log } = cluster.replica(3);
  expect([log.logEnd, log.producers.hasOpenTransaction]).toEqual([9, false]);
});

test("a replica that copies a promoted and compacted log does not learn the mirrored producers", async () => {
  await replicas.kill(3);
  await copy(sourceBatch(2, firstOf(1)), sourceBatch(4, transactionOf(2)));
  await promote();
  for (const id of [5, 6, 7]) produce(id);
  await replicas.wait(200);
  for (const days of [1, 3, 5]) await replicas.compact(1, days * DAY_MS);
  await cluster.startBroker(3);
  await replicas.wait(2000);
  await cluster.elect(3, [1, 2, 3]);
  expect(replicas.compactions).toBeGreaterThan(0);
  expect([leader().log.logEnd, produce(1), produce(2), produce(7)]).toEqual([10, "appended", "appended", "duplicate"]);
});

test("a leader from a lossy election closes a promoted log that lacks its markers, once", async () => {
  await copy(sourceBatch(0, firstOf(1)), sourceBatch(1, transactionOf(2)));
  await replicas.kill(3);
  await copy(sourceBatch(9));
  await promote();
  for (const id of [1, 2]) await cluster.kill(id);
  await cluster.elect(3, [3]);
  await cluster.startBroker(3);
  await replicas.wait(200);
  expect(await leader().log.abortedBetween(offset(0), offset(4))).toMatchObject([{ producerId: 2 }]);
  expect([produce(1), produce(2)]).toEqual(["appended", "appended"]);
  await cluster.elect(3, [3]);
  expect([leader().log.logEnd, produce(1)]).toEqual([6, "duplicate"]);
});

test("a leader finishes closing a promoted log if an earlier leader began it after a lossy election", async () => {
  await copy(sourceBatch(0, firstOf(1)), sourceBatch(1, transactionOf(2)), sourceBatch(2, transactionOf(3)));
  await replicas.kill(3);
  await promote();
  const promoted = cluster.topicFields;
  for (const id of [1, 2]) await cluster.kill(id);
  // The log gets only the first marker, as after a crash.
  cluster.topicFields = { mirror: { ...COPYING, state: "closing" } };
  await cluster.elect(3, [3]);
  await cluster.startBroker(3);
  await replicas.wait(200);
  const { log, leaderEpoch } = leader();
  log.appendAsLeader(closingMarkers(log.producers, 0)[0]!, { leaderEpoch, nowMs: 0 });
  cluster.topicFields = promoted;
  await cluster.elect(3, [3]);
  await replicas.wait(200);
  expect([log.producers.hasOpenTransaction, produce(1), produce(2)]).toEqual([false, "appended", "appended"]);
  await cluster.elect(3, [3]);
  expect([log.logEnd, produce(1)]).toEqual([8, "duplicate"]);
});
