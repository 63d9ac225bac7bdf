import { describe, expect, test } from "@jest/globals";
import { kafkaErrors } from "#base/error-codes.ts";
import { brokerId } from "#base/ids.ts";
import type { AdminResponse } from "#contract/admin-calls.ts";
import type { CopySpaceSample, LoadReport } from "#contract/load.ts";
import { FakeBroker, TestCluster } from "../testing/cluster.ts";
import { COPIES_MAX } from "./automatic-moves.ts";
import { STALLED_AFTER_MS } from "./stall-monitor.ts";

const MB = 1_000_000;
const STALLED_MS = STALLED_AFTER_MS + 15_000;

/** Every partition of topic t has 10 MB. Every disk has 1000 MB. */
class SizedCluster extends TestCluster {
  readonly spaces = new Map<number, CopySpaceSample>();

  async startWith(brokers: number, assignments: number[][]): Promise<this> {
    await this.start(0);
    for (let id = 1; id <= brokers; id++) {
      const broker = new FakeBroker(id, { device: `disk-${id}` });
      broker.load = () => this.#report(id);
      await this.join(broker);
    }
    await this.createTopic("t", assignments);
    return this;
  }

  get stalls() {
    return this.controller.status().stalledMoves ?? [];
  }

  setSpace(broker: number, megabytes: number, { isPaused = false } = {}): void {
    this.spaces.set(broker, { availableBytes: megabytes * MB, isPaused });
  }

  drain(broker: number, isDraining = true): Promise<AdminResponse> {
    return this.admin({ kind: "drainBroker", broker: brokerId(broker), isDraining });
  }

  /** The error message for each partition. */
  async reassign(targets: Record<number, number[] | null>, options = {}): Promise<(string | null)[]> {
    const partitions = Object.entries(targets).map(([partition, replicas]) => ({
      topic: "t",
      partition: Number(partition),
      replicas: replicas?.map(brokerId) ?? null,
    }));
    const request = { kind: "alterReassignments", partitions, mayChangeReplicationFactor: true } as const;
    const response = await this.admin({ ...request, ...options });
    return response.kind === "alterReassignments" ? response.partitions.map((one) => one.errorMessage) : [];
  }

  reportMissing(partition: number, bytes: number): void {
    const { topicId, leader, leaderEpoch, adding } = this.row(partition);
    const missing = adding.map((broker) => ({ broker, bytes }));
    const report = { topicId, partition: this.row(partition).partition, leaderEpoch, missing };
    this.broker(leader).say({ type: "copyProgress", partitions: [report] });
  }

  #report(id: number): LoadReport {
    const led = [...this.metadata.state.partitions.values()].flat().filter(({ leader }) => leader === id);
    const topics = led.map(({ topicId, partition }) => ({
      topicId,
      partitions: [[partition, 10 * MB, 10 * MB, 0, 0] as const],
    }));
    const copySpace = this.spaces.get(id) ?? { availableBytes: 800 * MB, isPaused: false };
    const disk = { totalBytes: 1000 * MB, usedBytes: 900 * MB - copySpace.availableBytes };
    const broker = { sizeBytes: 0, disk, bytesIn: 0, bytesOut: 0, busyMs: 0, copySpace };
    return { type: "loadReport", periodMs: 1000, topics, broker };
  }
}

describe("a move that cannot fit", () => {
  const NO_SPACE = expect.stringContaining("needs 10.0 MB of disk space, but broker 2 has");

  test("is rejected, counting the moves of the same request and those that are running", async () => {
    const cluster = await new SizedCluster().startWith(2, [[1], [1], [1]]);
    cluster.setSpace(2, 15);
    expect(await cluster.reassign({ 0: [2], 1: [2] })).toEqual([null, NO_SPACE]);
    expect(cluster.row(1).replicas).toEqual([1]);
    cluster.reportMissing(0, 8 * MB);
    await cluster.pass(20);
    expect(await cluster.reassign({ 2: [2] })).toEqual([NO_SPACE]);
  });

  test("is accepted if a later move of the request frees the space", async () => {
    const cluster = await new SizedCluster().startWith(2, [[1], [2]]);
    cluster.setSpace(2, 5);
    expect(await cluster.reassign({ 0: [2], 1: [1] })).toEqual([null, null]);
  });

  test("can be repeated and cancelled while all disks are full", async () => {
    const cluster = await new SizedCluster().startWith(2, [[1], [1]]);
    await cluster.reassign({ 0: [2], 1: [2] });
    for (const broker of [1, 2]) cluster.setSpace(broker, 0);
    expect(await cluster.reassign({ 0: [2] })).toEqual([null]);
    expect(await cluster.reassign({ 0: null, 1: [1] })).toEqual([null, null]);
  });

  test("is not part of a higher replication factor, which is rejected if no broker has space", async () => {
    const cluster = await new SizedCluster().startWith(3, [[1], [1]]);
    const raise = { kind: "setReplicationFactor", topic: "t", replicationFactor: 3 } as const;
    cluster.setSpace(2, 5);
    await cluster.pass(6000);
    expect(await cluster.admin(raise)).toMatchObject({ errorMessage: expect.stringContaining("enough disk space") });
    await cluster.admin({ ...raise, replicationFactor: 2 });
    expect([cluster.row(0).adding, cluster.row(1).adding]).toEqual([[3], [3]]);
  });
});

describe("during a drain", () => {
  test("no request gives a partition more replicas than brokers remain", async () => {
    const cluster = await new SizedCluster().startWith(2, [[1]]);
    await cluster.drain(2);
    const errorMessage = expect.stringContaining("that remain after broker 2 is drained");
    const rejected = { errorCode: kafkaErrors.INVALID_REPLICATION_FACTOR, errorMessage };
    const topic = { name: "u", partitionCount: 1, replicationFactor: 2, assignments: null, config: {} };
    const manual = { ...topic, name: "v", assignments: [[1, 2].map(brokerId)] };
    const topics = [topic, manual, { ...topic, name: "w", replicationFactor: 1 }];
    expect(await cluster.admin({ kind: "createTopics", topics, validateOnly: false })).toMatchObject({
      topics: [rejected, rejected, { errorCode: kafkaErrors.NONE }],
    });
    expect(await cluster.reassign({ 0: [1, 2] })).toEqual([errorMessage]);
    expect(await cluster.admin({ kind: "setReplicationFactor", topic: "t", replicationFactor: 2 })).toMatchObject(
      rejected,
    );
  });

  test("no further move starts to a broker that has paused its copies", async () => {
    const assignments = Array.from({ length: 3 * COPIES_MAX }, () => [2]);
    const cluster = await new SizedCluster().startWith(2, assignments);
    await cluster.drain(2);
    await cluster.pass(2000);
    cluster.setSpace(1, 800, { isPaused: true });
    await cluster.pass(STALLED_MS);
    expect(cluster.stalls).toMatchObject([
      { reason: "CopyPaused", partitions: COPIES_MAX },
      { reason: "NoDiskSpace", partitions: 2 * COPIES_MAX },
    ]);
  });
});

describe("status", () => {
  test("names the broker that is down while a drain has no destination, until the drain is cancelled", async () => {
    const cluster = await new SizedCluster().startWith(4, [[1, 3, 4]]);
    cluster.broker(2).die();
    await cluster.pass(1000);
    await cluster.drain(4);
    await cluster.pass(10_000);
    expect(cluster.stalls).toEqual([]);
    await cluster.pass(STALLED_MS - 10_000);
    const message = expect.stringContaining("Start or replace broker 2");
    expect(cluster.stalls).toEqual([{ reason: "NoSpareBroker", partitions: 1, blocksDrain: true, message }]);
    await cluster.drain(4, false);
    await cluster.pass(6000);
    expect(cluster.stalls).toEqual([]);
  });

  test.each([
    [COPIES_MAX, true],
    [COPIES_MAX - 1, false],
  ])("says whether %i stalled manual moves block a drain: %s", async (count, blocksDrain) => {
    const manual = Array.from({ length: count }, () => [1]);
    const cluster = await new SizedCluster().startWith(3, [...manual, [3]]);
    await cluster.reassign(Object.fromEntries(manual.map((_, partition) => [partition, [2]])));
    await cluster.pass(STALLED_MS);
    await cluster.drain(3);
    await cluster.pass(6000);
    expect(cluster.row(count).adding.length === 0).toBe(blocksDrain);
    expect(cluster.stalls).toMatchObject([{ reason: "NoProgress", partitions: count, blocksDrain }]);
    expect(cluster.stalls[0]!.message.includes("use all copy slots")).toBe(blocksDrain);
  });

  test("reports a drain for which no disk has space", async () => {
    const cluster = await new SizedCluster().startWith(2, [[2]]);
    cluster.setSpace(1, 5);
    await cluster.drain(2);
    await cluster.pass(STALLED_MS);
    expect(cluster.stalls).toMatchObject([{ reason: "NoDiskSpace", blocksDrain: true }]);
  });

  test("names the target that is down or has paused its copy, and leaves unreported bytes unknown", async () => {
    const cluster = await new SizedCluster().startWith(3, [[1], [1]]);
    await cluster.reassign({ 0: [2], 1: [3] });
    cluster.setSpace(2, 0, { isPaused: true });
    cluster.broker(3).die();
    await cluster.pass(STALLED_MS);
    expect(cluster.stalls).toMatchObject([
      { reason: "CopyPaused", broker: 2, partitions: 1, blocksDrain: false },
      { reason: "TargetDown", broker: 3, partitions: 1, blocksDrain: false },
    ]);
    expect(cluster.controller.status().reassignments.map((one) => one.missingBytes)).toEqual([null, null]);
  });

  test("names the broker that a cancellation waits for", async () => {
    const cluster = new SizedCluster();
    await cluster.start(3);
    await cluster.createTopic("t", [[1, 2]], { "min.insync.replicas": "2" });
    cluster.broker(2).die();
    await cluster.pass(300);
    await cluster.reassign({ 0: [1, 2, 3] });
    const isr = [1, 3].map((broker) => ({ broker, brokerEpoch: cluster.broker(broker).registered!.brokerEpoch }));
    cluster.broker(1).propose(cluster.row(), isr);
    await cluster.pass(20);
    expect(await cluster.reassign({ 0: null })).toEqual([null]);
    await cluster.pass(STALLED_MS);
    expect([cluster.row().isr, cluster.stalls]).toMatchObject([[1, 3], [{ reason: "ReplicaNeeded", broker: 2 }]]);
  });

  test("reports a broker's copies only when none of them progresses", async () => {
    const cluster = await new SizedCluster().startWith(2, [[1], [1]]);
    await cluster.reassign({ 0: [2], 1: [2] });
    for (let left = 30; left > 0; left--) {
      cluster.reportMissing(0, left);
      await cluster.pass(2000);
      expect(cluster.stalls).toEqual([]);
    }
    await cluster.pass(STALLED_MS);
    expect(cluster.stalls).toMatchObject([{ reason: "NoProgress", broker: 2, partitions: 2 }]);
  });

  test.each([
    ["never reports a throttled copy that waits for its next frame", { produced: 2000, frameBytes: MB }, false],
    ["reports a throttled copy that falls behind, also between frames", { produced: 20_000, frameBytes: MB }, true],
    ["reports a throttled copy whose next frame is overdue", { produced: 0, frameBytes: 0 }, true],
  ])("%s", async (_, { produced, frameBytes }, isStalled) => {
    const cluster = await new SizedCluster().startWith(2, [[1]]);
    await cluster.reassign({ 0: [2] }, { throttleBytesPerSecond: 10_000 });
    const reported = new Set<string | undefined>();
    for (let seconds = 0; seconds < 260; seconds += 2) {
      cluster.reportMissing(0, 10 * MB + produced * seconds - frameBytes * Math.floor(seconds / 100));
      await cluster.pass(2000);
      if (!isStalled || seconds > 150) reported.add(cluster.stalls[0]?.reason);
    }
    expect([...reported]).toEqual([isStalled ? "NoProgress" : undefined]);
  });
});
