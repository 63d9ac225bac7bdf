import { describe, expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { brokerId } from "#base/ids.ts";
import { isCopying } from "../moves/move-queue.ts";
import { reassignmentObstacle } from "../moves/stall-causes.ts";
import { DegradedCluster, waitsFor } from "../testing/degraded-cluster.ts";

const isrsOf = (cluster: DegradedCluster) =>
  [0, 1, 2].map((partition) =>
    cluster
      .row(partition)
      .isr.toSorted((a, b) => a - b)
      .join(),
  );

describe("a demoted broker", () => {
  test("hands over its leaders, leaves the ISRs, and may not rejoin until the demotion ends", async () => {
    const cluster = await DegradedCluster.started();
    await cluster.demote(1);
    await cluster.proposeIsr(0, [1, 2, 3]);
    expect(isrsOf(cluster)).toEqual(["2,3", "2,3", "2,3"]);
    expect(cluster.broker(2).events.map(({ cause }) => cause)).not.toContain("demotion-forced");
    await cluster.demote(1, { isDemoted: false });
    await cluster.proposeIsr(0, [1, 2, 3]);
    expect(cluster.row().isr).toEqual([1, 2, 3]);
  });

  test.each([
    [[1, 2], "1"],
    [[1, 2, 3], "3"],
  ])("stays in the ISR of %j with min ISR %s, also after a forced election", async (replicas, minIsr) => {
    const cluster = await DegradedCluster.started();
    await cluster.createTopic("u", [replicas], { "min.insync.replicas": minIsr });
    cluster.broker(1).isObliging = false;
    await cluster.demote(1, { isForced: true });
    await cluster.pass(3000);
    expect(cluster.row().leader).not.toBe(1);
    expect(cluster.row().isr).toEqual(replicas);
  });

  test("rejoins an ISR that has lost another member, and leaves it when that member is back", async () => {
    const cluster = await DegradedCluster.started();
    await cluster.demote(1);
    await cluster.proposeIsr(1, [2]);
    await cluster.proposeIsr(1, [2, 1]);
    expect(cluster.row(1).isr).toEqual([2, 1]);
    await cluster.proposeIsr(1, [2, 1, 3]);
    expect(cluster.row(1).isr).toEqual([2, 3]);
  });

  test("takes over from a leader that shuts down if no other replica can", async () => {
    const cluster = await DegradedCluster.started();
    await cluster.createTopic("u", [[2, 1]]);
    await cluster.demote(1);
    cluster.broker(2).say({ type: "shutdownWish" });
    await cluster.pass(500);
    expect(cluster.row().leader).toBe(1);
  });

  test("is replaced by an ELR member if it has removed both followers from the ISR", async () => {
    const cluster = await DegradedCluster.started();
    await cluster.proposeIsr(0, [1]);
    await cluster.report({ 1: waitsFor([2, 3]) }, 8000);
    expect(cluster.row()).toMatchObject({ leader: 2, isr: [2], elr: [1, 3] });
  });

  test("keeps leading if no other replica is known to have every committed record", async () => {
    const cluster = await DegradedCluster.started();
    await cluster.createTopic("u", [[1, 2, 3]], { "min.insync.replicas": "1" });
    await cluster.proposeIsr(0, [1]);
    await cluster.report({ 1: waitsFor([2, 3]) }, 10_000);
    expect([cluster.demotedIds, cluster.row().leader]).toEqual([[1], 1]);
  });

  test("stalls a move onto it, which then uses no copy slot", async () => {
    const cluster = await DegradedCluster.started(4);
    const partitions = [{ topic: "t", partition: 0, replicas: [1, 2, 4].map(brokerId) }];
    await cluster.admin({ kind: "alterReassignments", partitions, mayChangeReplicationFactor: false });
    expect(isCopying(cluster.metadata.state, cluster.row())).toBe(true);
    await cluster.demote(4);
    const { state } = cluster.metadata;
    expect(isCopying(state, cluster.row())).toBe(false);
    expect(reassignmentObstacle(state, cluster.row(), () => false)).toEqual({ reason: "TargetDemoted", broker: 4 });
  });

  test("still gets a replica of a new topic that needs every broker", async () => {
    const cluster = await DegradedCluster.started();
    await cluster.demote(1);
    const topic = { name: "u", partitionCount: 3, replicationFactor: 3, assignments: null, config: {} };
    const response = await cluster.admin({ kind: "createTopics", topics: [topic], validateOnly: false });
    await cluster.pass(500);
    expect(response).toMatchObject({ topics: [{ errorCode: 0 }] });
    expect(isrsOf(cluster)).toEqual(["2,3", "2,3", "2,3"]);
  });
});

describe("a degraded leader that does not finish its hand-over", () => {
  const CUT = { 1: waitsFor([2, 3]) };

  /** Returns just after broker 1 was demoted, and asked to hand over the last topic's partition 0. */
  async function asked(replicas?: number[]) {
    const cluster = await DegradedCluster.started();
    if (replicas !== undefined) await cluster.createTopic("u", [replicas], { "min.insync.replicas": "1" });
    const leader = cluster.broker(1);
    leader.isObliging = false;
    const requests = () =>
      leader.received
        .filter((sent) => sent.type === "handOver")
        .filter((sent) => sent.topicId === cluster.row().topicId);
    while (requests().length === 0) await cluster.report(CUT, 100);
    return { cluster, leader, request: requests()[0]!, requests };
  }

  test.each([
    ["2 s without progress", false, 1500],
    ["5 s, despite progress", true, 4500],
  ])("is replaced after %s", async (_, hasProgress, keptMs) => {
    const { cluster, leader, request } = await asked();
    for (let passedMs = 0; passedMs < keptMs; passedMs += 500) {
      if (hasProgress) leader.say({ ...request, type: "handOverProgress" });
      await cluster.pass(500);
    }
    expect(cluster.row().leader).toBe(1);
    await cluster.pass(700);
    expect(cluster.row().isr).toEqual([2, 3]);
  });

  test("holds the appends of every partition before any election is forced", async () => {
    const cluster = await DegradedCluster.started();
    await cluster.createTopic(
      "u",
      Array.from({ length: 100 }, () => [1, 2, 3]),
    );
    cluster.broker(1).isObliging = false;
    await cluster.report(CUT, 8000);
    const held = cluster.broker(1).received.filter((sent) => sent.type === "handOver" && sent.ultimatum !== undefined);
    expect([held.length, cluster.row(99).isr]).toEqual([101, [2, 3]]);
  });

  test("keeps leading if the third replica lags for another reason", async () => {
    const cluster = await DegradedCluster.started();
    await cluster.proposeIsr(0, [1, 2]);
    cluster.broker(1).isObliging = false;
    await cluster.report({ 1: { diskWaitMs: 2000 } }, 15_000);
    expect([cluster.demotedIds, cluster.row().leader]).toEqual([[1], 1]);
  });

  test("may hand over to another in-sync replica than the target", async () => {
    const { cluster, leader, request } = await asked();
    const [target] = request.ultimatum!.alternatives;
    leader.say({ ...request, type: "handOverReady", target: target!, isReady: true });
    await cluster.pass(100);
    expect([request.target, cluster.row().leader]).toEqual([2, 3]);
  });

  test("resumes appends when its demotion ends", async () => {
    const { cluster, leader, request } = await asked();
    await cluster.report({}, 0);
    await cluster.demote(1, { isDemoted: false });
    expect(leader.received).toContainEqual(expect.objectContaining({ type: "handOverVoid", attempt: request.attempt }));
  });

  test("keeps leading, without a long hold, where commits would wait for it as before", async () => {
    const { cluster, requests } = await asked([1, 2]);
    await cluster.report({ 1: waitsFor([2, 3], 20_000) }, 20_000);
    await cluster.demote(1);
    await cluster.pass(10_000);
    expect([cluster.row().leader, requests().some(({ ultimatum }) => ultimatum !== undefined)]).toEqual([1, false]);
    await cluster.demote(1, { isForced: true });
    expect(cluster.row().leader).toBe(2);
  });

  test("is replaced there too if its disk hangs", async () => {
    const { cluster } = await asked([1, 2]);
    await cluster.pass(3000);
    await cluster.report({ 1: { diskWaitMs: 9000 } }, 3000);
    expect(cluster.row()).toMatchObject({ leader: 2, isr: [1, 2] });
  });
});

describe("a requested demotion", () => {
  test("forces elections only on request", async () => {
    const cluster = await DegradedCluster.started();
    cluster.broker(1).isObliging = false;
    await cluster.demote(1);
    await cluster.pass(10_000);
    expect(cluster.row().leader).toBe(1);
    await cluster.demote(1, { isForced: true });
    expect(cluster.row().isr).toEqual([2, 3]);
  });

  test("still forces elections if it replaces an automatic demotion", async () => {
    const cluster = await DegradedCluster.started();
    await cluster.report({ 1: waitsFor([2, 3]) }, 6000);
    await cluster.demote(1);
    expect(cluster.demotions).toMatchObject({ 1: { reason: "Requested", isForced: true } });
  });

  test("has no probation", async () => {
    const cluster = await DegradedCluster.started(3, { "broker.demotion.probation.ms": "1000" });
    await cluster.demote(1);
    await cluster.pass(5000);
    expect(cluster.demotedIds).toEqual([1]);
  });

  test("is rejected for an unknown broker, and for the last available broker", async () => {
    const cluster = await DegradedCluster.started();
    for (const id of [1, 2]) await cluster.demote(id);
    expect(await cluster.demote(3)).toMatchObject({ errorCode: kafkaErrors.INVALID_REQUEST });
    expect(await cluster.demote(9)).toMatchObject({ errorCode: kafkaErrors.BROKER_ID_NOT_REGISTERED });
  });

  test("of the Cluster resource is ended only by that resource", async () => {
    const cluster = await DegradedCluster.started();
    await cluster.demote(1, { isManaged: true });
    await cluster.demote(1, { isForced: true });
    expect(await cluster.demote(1, { isDemoted: false })).toMatchObject({ errorCode: kafkaErrors.POLICY_VIOLATION });
    await cluster.demote(1, { isDemoted: false, isManaged: true });
    expect(cluster.demotedIds).toEqual([]);
  });
});
