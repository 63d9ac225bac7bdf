import { describe, expect, test } from "@jest/globals";
import { brokerId, type Incarnation, type StorageId } from "#base/ids.ts";
import { DegradedCluster, reportingBroker, saturating, waitsFor } from "../testing/degraded-cluster.ts";

const SLOW_DISK = { diskWaitMs: 2000 };
const SHORT_PROBATION = { "broker.demotion.probation.ms": "10000" };
const suspectsOf = (cluster: DegradedCluster) =>
  (cluster.controller.status().suspects ?? []).map(({ broker, obstacle }) => `${broker} ${obstacle}`);

describe("the verdict", () => {
  test.each([
    ["a slow disk", { 1: SLOW_DISK, 2: waitsFor([1]), 3: waitsFor([1]) }, "SlowDisk", [2, 3]],
    ["repeated pauses", { 1: { pausedMs: 1500 } }, "Pauses", []],
    ["a follower that two leaders await", { 2: waitsFor([1]), 3: waitsFor([1]) }, "SlowReplication", [2, 3]],
    ["a leader that awaits both followers", { 1: waitsFor([2, 3]) }, "SlowReplication", [2, 3]],
    ["the awaited end of one link", { 3: waitsFor([1]) }, "SlowReplication", [3]],
    ["a slow disk under moderate load", { 1: { ...SLOW_DISK, trafficBytes: 4e6 } }, "SlowDisk", []],
    ["a hung disk, whatever the load", { 1: { diskWaitMs: 9000, cpuMs: 500 } }, "SlowDisk", []],
  ])("demotes for %s", async (_, waits, reason, peers) => {
    const cluster = await DegradedCluster.started();
    await cluster.report(waits, 6000);
    expect(cluster.demotions).toEqual({ 1: expect.objectContaining({ reason, peers, probationMs: 60_000 }) });
    expect(suspectsOf(cluster)).toEqual([]);
  });

  test.each([
    ["two disks are slow", { 1: SLOW_DISK, 2: SLOW_DISK, 3: waitsFor([1, 2]) }, ["1 NoSingleCause", "2 NoSingleCause"]],
    [
      "the others are nearly as slow",
      { 1: SLOW_DISK, 2: { diskWaitMs: 450 }, 3: { diskWaitMs: 450 } },
      ["1 NoSingleCause"],
    ],
    ["the broker uses far more CPU time", { 1: { pausedMs: 900, cpuMs: 450 } }, ["1 Busy"]],
    ["the broker serves a backfill", { 1: { ...SLOW_DISK, trafficBytes: 50e6 } }, ["1 Busy"]],
    ["the waits are short", { 1: { diskWaitMs: 499 } }, []],
  ])("changes no metadata if %s", async (_, waits, suspects) => {
    const cluster = await DegradedCluster.started();
    const { version } = cluster.controller.status();
    await cluster.report(waits, 10_000);
    expect([cluster.controller.status().version, suspectsOf(cluster)]).toEqual([version, suspects]);
    await cluster.report({}, 15_000);
    expect([cluster.controller.status().version, suspectsOf(cluster)]).toEqual([version, []]);
  });

  describe("around a general overload", () => {
    const slowest = { 1: waitsFor([2, 3], 1200) };
    const overload = { ...slowest, 2: waitsFor([3], 400), 3: waitsFor([2], 400) };
    async function overloadedCluster(overloadMs = 20_000) {
      const cluster = await DegradedCluster.started();
      await cluster.report(overload, overloadMs);
      return cluster;
    }

    test.each([
      [1500, 8000],
      [1500, 20_000],
      [6000, 20_000],
    ])("does not demote a broker that recovers %i ms after an overload of %i ms", async (delayMs, overloadMs) => {
      const cluster = await overloadedCluster(overloadMs);
      await cluster.report(slowest, delayMs);
      await cluster.report({}, 15_000);
      expect([cluster.demotedIds, suspectsOf(cluster)]).toEqual([[], []]);
    });

    test.each([3000, 6000, 9000])("does not demote a broker for one more slow wait after %i ms", async (delayMs) => {
      const cluster = await overloadedCluster();
      await cluster.report({}, delayMs);
      await cluster.report(slowest, 500);
      await cluster.report({}, 15_000);
      expect([cluster.demotedIds, suspectsOf(cluster)]).toEqual([[], []]);
    });

    test("does not demote a broker that then serves a backlog", async () => {
      const cluster = await overloadedCluster();
      await cluster.report({ 1: { ...slowest[1], trafficBytes: 50e6 } }, 4000);
      await cluster.report({}, 8000);
      await cluster.report({ 1: { diskWaitMs: 600 } }, 1000);
      expect(cluster.demotedIds).toEqual([]);
    });

    test("does not demote a broker that had a few slow waits before", async () => {
      const cluster = await DegradedCluster.started();
      for (let count = 0; count < 3; count++) {
        await cluster.report({ 1: { diskWaitMs: 500 } }, 500);
        await cluster.report({}, 2000);
      }
      await cluster.report(overload, 10_000);
      expect(cluster.demotedIds).toEqual([]);
    });

    test("demotes a broker that stays slow", async () => {
      const cluster = await overloadedCluster();
      await cluster.report(slowest, 9000);
      expect(cluster.demotedIds).toEqual([1]);
    });
  });

  test.each([
    ["the waiting end, if a third broker has begun to wait briefly for it", {}, waitsFor([1], 200), [1]],
    ["the awaited end, if that third broker has always waited", { 3: waitsFor([1], 200) }, waitsFor([1], 200), [2]],
    ["the awaited end, if that third broker waits for several peers", {}, waitsFor([1, 4], 200), [2]],
  ])("of one slow link, demotes %s", async (_, before, third, demoted) => {
    const cluster = await DegradedCluster.started(5);
    await cluster.report(before, 15_000);
    await cluster.report({ 1: waitsFor([2]), 3: third }, 6000);
    expect(cluster.demotedIds).toEqual(demoted);
  });

  test("demotes the end with fewer leaders if both ends of one link wait", async () => {
    const cluster = await DegradedCluster.started();
    await cluster.createTopic("u", [[1]]);
    await cluster.report({ 1: waitsFor([2]), 2: waitsFor([1]) }, 6000);
    expect(cluster.demotedIds).toEqual([2]);
  });

  test("demotes the end of a slow link that shares its node with a demoted broker", async () => {
    const cluster = await DegradedCluster.started(6);
    const racks = [1, 2].map((id) => ({ broker: brokerId(id), rack: null, node: "a" }));
    await cluster.admin({ kind: "setRacks", racks });
    await cluster.report({ 1: waitsFor([3, 4]) }, 6000);
    await cluster.report({ 1: waitsFor([3, 4]), 2: waitsFor([5]) }, 6000);
    expect(cluster.demotedIds).toEqual([1, 2]);
  });

  test("tolerates one pause of 3 s, but not a second one soon after", async () => {
    const cluster = await DegradedCluster.started();
    for (const expected of [[], [1]]) {
      await cluster.report({}, 6000);
      await cluster.report({ 1: { pausedMs: 3000 } }, 500);
      expect(cluster.demotedIds).toEqual(expected);
    }
  });

  test.each([
    [6, [1, 2]],
    [3, []],
  ])("with %i brokers, two slow brokers of one node lead to the demotion of %j", async (count, expected) => {
    const cluster = await DegradedCluster.started(count);
    await cluster.admin({
      kind: "setRacks",
      racks: [1, 2].map((id) => ({ broker: brokerId(id), rack: null, node: "a" })),
    });
    await cluster.report({ 1: SLOW_DISK, 2: SLOW_DISK }, 6000);
    expect(cluster.demotedIds).toEqual(expected);
  });

  test.each([
    ["wait for the same two followers", { 1: waitsFor([3, 5]), 2: waitsFor([3, 5]) }],
    ["are awaited by one leader", { 3: waitsFor([1, 2]) }],
  ])("demotes both brokers of a node if they %s", async (_, waits) => {
    const cluster = await DegradedCluster.started(6);
    const racks = ["a", "a", "b", "b", "c", "c"].map((node, at) => ({ broker: brokerId(at + 1), rack: null, node }));
    await cluster.admin({ kind: "setRacks", racks });
    await cluster.report(waits, 6000);
    expect(cluster.demotedIds).toEqual([1, 2]);
  });

  test("demotes a broker that hangs, although another broker is a little slow", async () => {
    const cluster = await DegradedCluster.started();
    await cluster.report({ 1: { diskWaitMs: 9000 }, 3: { diskWaitMs: 600 } }, 10_000);
    expect(cluster.demotedIds).toEqual([1]);
  });

  test("beside a requested demotion in a cluster of three, demotes only a broker that hangs", async () => {
    const cluster = await DegradedCluster.started();
    await cluster.demote(1);
    await cluster.report({ 2: SLOW_DISK }, 6000);
    expect(suspectsOf(cluster)).toEqual(["2 OtherBrokerDemoted"]);
    await cluster.report({ 2: { diskWaitMs: 9000 } }, 1000);
    expect(cluster.demotedIds).toEqual([1, 2]);
  });

  test("does not count the waits of a backfill after it has ended", async () => {
    const cluster = await DegradedCluster.started();
    await cluster.report({ 1: { ...SLOW_DISK, trafficBytes: 50e6 } }, 10_000);
    await cluster.report({}, 6000);
    await cluster.report({ 1: { diskWaitMs: 600 } }, 1000);
    expect(cluster.demotedIds).toEqual([]);
  });

  test("does not blame a leader for its silent followers", async () => {
    const cluster = await DegradedCluster.started(3, { "broker.session.timeout.ms": "30000" });
    for (const id of [2, 3]) cluster.broker(id).process = "silent";
    await cluster.report({ 1: waitsFor([2, 3]) }, 10_000);
    expect(cluster.demotedIds).toEqual([]);
  });

  test("only names the broker while demotion is off", async () => {
    const cluster = await DegradedCluster.started(3, { "broker.demotion.enable": "false" });
    await cluster.report({ 1: SLOW_DISK }, 6000);
    expect([suspectsOf(cluster), cluster.demotedIds]).toEqual([["1 Disabled"], []]);
  });
});

describe("a leader that waits behind its own traffic", () => {
  test.each([
    ["for both followers", { 1: saturating([2, 3]) }, ["1 Busy"]],
    ["for longer than a hang", { 1: saturating([2, 3], 20_000) }, ["1 Busy"]],
    ["for one follower", { 1: saturating([2]) }, ["1 Busy"]],
    ["and delays its own acks", { 1: saturating([2, 3]), 2: waitsFor([1]), 3: waitsFor([1]) }, ["1 Busy"]],
  ])("%s is busy, and no broker is demoted", async (_, waits, suspects) => {
    const cluster = await DegradedCluster.started();
    await cluster.report(waits, 20_000);
    expect([cluster.demotedIds, suspectsOf(cluster)]).toEqual([[], suspects]);
    await cluster.report({}, 16_000);
    expect([cluster.demotedIds, suspectsOf(cluster)]).toEqual([[], []]);
  });

  test.each([
    ["its own slow disk", { 1: { ...saturating([2, 3]), ...SLOW_DISK } }, 1],
    ["a follower's slow disk", { 1: saturating([2]), 2: SLOW_DISK }, 2],
    ["a follower that is too slow for two leaders", { 1: saturating([2]), 3: saturating([2]) }, 2],
  ])("does not excuse %s", async (_, waits, demoted) => {
    const cluster = await DegradedCluster.started();
    await cluster.report(waits, 6000);
    expect([cluster.demotedIds, suspectsOf(cluster)]).toEqual([[demoted], []]);
  });

  test.each([
    ["now and then is busy", 3000, []],
    ["for most of the time is demoted", 500, [1]],
  ])("and whose links stall %s", async (_, steadyMs, demoted) => {
    const cluster = await DegradedCluster.started();
    for (let count = 0; count < 6; count++) {
      await cluster.report({ 1: saturating([2, 3]) }, steadyMs);
      await cluster.report({ 1: waitsFor([2, 3]) }, 1000);
    }
    expect(cluster.demotedIds).toEqual(demoted);
  });
});

describe("an expired session", () => {
  test("demotes the process when it returns", async () => {
    const cluster = await DegradedCluster.started();
    await cluster.freeze(1);
    expect(cluster.demotions).toMatchObject({ 1: { reason: "SessionExpired" } });
  });

  test("is no evidence if another session expired at the same time", async () => {
    const cluster = await DegradedCluster.started(5);
    await cluster.freeze(1, 2);
    expect(cluster.demotedIds).toEqual([]);
  });

  test("is no evidence against a new process", async () => {
    const cluster = await DegradedCluster.started();
    cluster.broker(1).process = "silent";
    await cluster.report({ 2: waitsFor([1]), 3: waitsFor([1]) }, 7000);
    await cluster.join(reportingBroker(1, { incarnation: "1b" as Incarnation }));
    await cluster.pass(5000);
    expect(cluster.demotedIds).toEqual([]);
  });
});

describe("an automatic demotion", () => {
  async function withDemotedBroker() {
    const cluster = await DegradedCluster.started(3, SHORT_PROBATION);
    await cluster.report({ 1: SLOW_DISK }, 6000);
    return cluster;
  }

  test("ends one probation after the fault, and a relapse doubles the probation", async () => {
    const cluster = await withDemotedBroker();
    const { version } = cluster.controller.status();
    await cluster.pass(15_000);
    await cluster.report({}, 9000);
    expect([cluster.demotedIds, cluster.controller.status().version]).toEqual([[1], version]);
    await cluster.pass(2000);
    expect(cluster.demotedIds).toEqual([]);
    await cluster.report({ 1: SLOW_DISK }, 6000);
    expect(cluster.demotions).toMatchObject({ 1: { probationMs: 20_000 } });
  });

  test.each([
    ["survives a restart", "disk-1", [1]],
    ["ends with a new volume", "disk-new", []],
  ])("%s", async (_, storageId, expected) => {
    const cluster = await withDemotedBroker();
    cluster.broker(1).die();
    await cluster.pass(15_000);
    await cluster.join(reportingBroker(1, { incarnation: "1b" as Incarnation, storageId: storageId as StorageId }));
    await cluster.pass(1000);
    expect(cluster.demotedIds).toEqual(expected);
  });

  test("ends although the broker waits for a demoted peer, and for a peer that reports a pause", async () => {
    const cluster = await DegradedCluster.started(5, SHORT_PROBATION);
    await cluster.demote(5);
    await cluster.freeze(1);
    await cluster.report({ 1: waitsFor([5]) }, 10_000);
    await cluster.report({ 1: waitsFor([2, 5]), 2: { pausedMs: 1600 } }, 500);
    expect(cluster.demotedIds).toEqual([1, 5]);
    await cluster.report({ 1: waitsFor([5]) }, 6000);
    expect(cluster.demotedIds).toEqual([5]);
  });

  test("ends when demotion is turned off", async () => {
    const cluster = await withDemotedBroker();
    cluster.controller.configure({ "broker.demotion.enable": "false" });
    await cluster.pass(500);
    expect(cluster.demotedIds).toEqual([]);
  });

  test("is reverted if the slowness moves to another broker, and the controller then backs off", async () => {
    const cluster = await withDemotedBroker();
    await cluster.report({ 2: SLOW_DISK }, 13_000);
    expect([cluster.demotedIds, suspectsOf(cluster)]).toEqual([[], ["2 BackingOff"]]);
    await cluster.pass(3000);
    expect(cluster.demotedIds).toEqual([2]);
  });

  test.each([
    ["is kept if another broker's disk is less slow, and its link nearly as slow", 800, 1800, [1]],
    ["is reverted if another broker's disk is less slow, but its link slower", 800, 2500, []],
    ["is reverted if another broker's disk is as slow", 2000, 1800, []],
  ])("%s", async (_, diskWaitMs, linkWaitMs, demoted) => {
    const cluster = await withDemotedBroker();
    await cluster.report({ 1: SLOW_DISK, 2: { diskWaitMs }, 3: waitsFor([2], linkWaitMs) }, 8000);
    expect(cluster.demotedIds).toEqual(demoted);
  });

  test("continues through one long pause of another broker", async () => {
    const cluster = await withDemotedBroker();
    const { 1: demotion } = cluster.demotions;
    await cluster.report({ 1: SLOW_DISK, 2: { pausedMs: 12_000 }, 3: waitsFor([2], 12_000) }, 500);
    await cluster.report({ 1: SLOW_DISK }, 15_000);
    await cluster.freeze(2);
    await cluster.pass(15_000);
    expect(cluster.demotions).toEqual({ 1: demotion });
  });

  test.each([
    ["hangs", { 1: SLOW_DISK, 2: { diskWaitMs: 9000 } }, [2]],
    ["stays slower", { 1: SLOW_DISK, 2: { diskWaitMs: 4000 } }, [2]],
    ["is as slow", { 1: SLOW_DISK, 2: SLOW_DISK }, [1]],
    ["is slow after the first has recovered", { 2: SLOW_DISK }, [2]],
    ["hangs like the first", { 1: { diskWaitMs: 9000 }, 2: { diskWaitMs: 9000 } }, [1, 2]],
  ])("that has helped starts no backoff if another broker later %s", async (_, waits, demoted) => {
    const cluster = await withDemotedBroker();
    await cluster.pass(10_000);
    await cluster.report(waits, 7000);
    const { demotions } = cluster;
    expect(cluster.demotedIds).toEqual(demoted);
    await cluster.pass(30_000);
    expect(cluster.demotions).toEqual(demotions);
  });

  test.each([
    ["continues for both brokers of a node if another broker is slower than only one", 2500, [1, 2]],
    ["passes from both brokers of a node to a broker that is slower than both", 4000, [3]],
  ])("%s", async (_, diskWaitMs, demoted) => {
    const cluster = await DegradedCluster.started(6);
    const racks = [1, 2].map((id) => ({ broker: brokerId(id), rack: null, node: "a" }));
    await cluster.admin({ kind: "setRacks", racks });
    const slowNode = { 1: { diskWaitMs: 1000 }, 2: SLOW_DISK };
    await cluster.report(slowNode, 16_000);
    expect(cluster.demotedIds).toEqual([1, 2]);
    await cluster.report({ ...slowNode, 3: { diskWaitMs } }, 8000);
    expect(cluster.demotedIds).toEqual(demoted);
  });

  test("ends although the broker's probes are slow for 3 s now and then", async () => {
    const cluster = await DegradedCluster.started();
    await cluster.report({ 1: SLOW_DISK }, 6000);
    for (let count = 0; count < 3; count++) {
      await cluster.report({}, 19_000);
      await cluster.report({ 1: { diskWaitMs: 1600 } }, 1500);
    }
    expect(cluster.demotedIds).toEqual([]);
  });

  test.each([
    ["a hung fsync", { diskWaitMs: 60_000 }, 500],
    ["lost large packets", waitsFor([2, 3], 60_000), 500],
    ["repeated pauses", { pausedMs: 3000 }, 6000],
  ])("lasts for three probations with %s", async (_, waits, everyMs) => {
    const cluster = await withDemotedBroker();
    const { demotions } = cluster;
    for (let passedMs = 0; passedMs < 30_000; passedMs += everyMs) {
      await cluster.report({ 1: waits }, 500);
      await cluster.report({}, everyMs - 500);
    }
    expect(cluster.demotions).toEqual(demotions);
  });

  test("shows the current evidence and the lag of the broker's replicas", async () => {
    const cluster = await withDemotedBroker();
    const lagging = (records: number) => ({ demotedLags: [{ broker: brokerId(1), partitions: 1, records }] });
    await cluster.report({ 1: { pausedMs: 900 }, 2: lagging(30), 3: lagging(12) }, 8000);
    expect(cluster.controller.status().demotionProgress).toEqual([
      {
        broker: 1,
        evidence: { reason: "Pauses", waitMs: 900, peers: [] },
        healthyMs: 0,
        lag: { partitions: 2, records: 42 },
      },
    ]);
    await cluster.report({}, 7000);
    expect(cluster.controller.status().demotionProgress).toEqual([{ broker: 1, healthyMs: expect.closeTo(7250, -3) }]);
  });

  test("is kept for a broker that hangs, although another broker is slow", async () => {
    const cluster = await withDemotedBroker();
    await cluster.report({ 1: { diskWaitMs: 60_000 }, 2: SLOW_DISK }, 10_000);
    expect([cluster.demotedIds, suspectsOf(cluster)]).toEqual([[1], ["2 OtherBrokerDemoted"]]);
  });

  test("of the wrong end of a link passes to the other end at once", async () => {
    const cluster = await DegradedCluster.started();
    await cluster.report({ 1: waitsFor([2]) }, 6000);
    expect(cluster.demotedIds).toEqual([2]);
    await cluster.report({ 1: waitsFor([2, 3]) }, 6000);
    expect(cluster.demotedIds).toEqual([1]);
  });

  test("does not count towards the wait for healing", async () => {
    const cluster = await DegradedCluster.started(4, { ...SHORT_PROBATION, "replica.reassign.after.ms": "10000" });
    await cluster.freeze(1);
    await cluster.pass(17_000);
    expect([cluster.demotedIds, cluster.row().adding]).toEqual([[], []]);
    await cluster.pass(10_000);
    expect(cluster.row().adding).toEqual([4]);
  });
});
