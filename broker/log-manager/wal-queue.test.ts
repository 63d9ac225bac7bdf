import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { expect, jest, test } from "@jest/globals";
import { leaderEpoch, offset } from "#base/ids.ts";
import { delayedDisk } from "../storage/testing/delayed-disk.ts";
import { batchOf } from "../storage/testing/log-fixture.ts";
import { BLOCK_BYTES, CommitBuilder } from "../storage/wal/commit-format.ts";
import type { WalLimits } from "../storage/wal/wal-limits.ts";
import { nameOf, SMALL_WAL, SYNCED, WalDirectory } from "./testing/wal-directory.ts";

/* Writes that arrive faster than the write-ahead log can commit them. */

const RING = /^write-ahead-log\./;
const SEGMENTS = /\.log$/;
/** Two such records fill a commit of one block. */
const HALF = "half".padEnd(1800, ".");
const LIMITS = { ...SMALL_WAL, ringBytesMax: 128 * 1024, commitBytesMax: BLOCK_BYTES, queuedCommitsMax: 8 };

/** A directory with a ring in use, whose fsyncs wait from `hold` until they are released. */
class Scene extends WalDirectory {
  #held: RegExp | null = null;
  readonly #waiting: (() => void)[] = [];

  static async of(limits: Partial<WalLimits> = {}, partitions = 2): Promise<Scene> {
    const scene = new Scene();
    scene.wrapDisk = (disk) =>
      delayedDisk(disk, (operation, path) =>
        operation === "sync" && scene.#held?.test(path) ? new Promise((resolve) => scene.#waiting.push(resolve)) : null,
      );
    return await (await scene.start({ partitions, limits: { ...LIMITS, ...limits } })).useWal();
  }

  hold(files: RegExp | null): void {
    this.#held = files;
  }

  get heldSyncCount(): number {
    return this.#waiting.length;
  }

  async releaseOne(): Promise<void> {
    this.#waiting.shift()!();
    await this.clock.advance(0);
  }

  async releaseAll(): Promise<void> {
    this.#held = null;
    for (const resolve of this.#waiting.splice(0)) resolve();
    await this.until(() => this.unacknowledged.every((count) => count === 0));
  }

  /** Each record is a write of its own. No time passes. */
  async write(partition: number, count: number, value = HALF): Promise<void> {
    for (let at = 0; at < count; at++) {
      this.logs[partition]!.appendAsLeader(batchOf([value]), { leaderEpoch: leaderEpoch(0), nowMs: 0 });
      await this.clock.advance(0);
    }
  }

  /** Like a leader. */
  async writeUntilThrottled(partition: number): Promise<void> {
    while (!this.logs[partition]!.isThrottled) await this.write(partition, 1);
  }

  get unacknowledged(): number[] {
    return this.logs.map((log) => log.logEnd - log.ackableEnd);
  }

  async expectSurvival(): Promise<void> {
    const values = await this.values();
    this.hold(null);
    await this.losePower();
    expect([await this.values(), this.incomplete]).toEqual([values, []]);
  }
}

const segmentSyncs = (steps: string[]): string[] => steps.filter((step) => /^sync .*\.log$/.test(step));

test("a burst of several commits syncs no segment, and each commit is synced before the next is written", async () => {
  const scene = await Scene.of();
  const steps = scene.recordSteps();
  scene.hold(RING);
  await scene.write(0, 9);
  expect(scene.store.wal.usage!.queuedBytes).toBe(4 * BLOCK_BYTES);
  await scene.releaseOne();
  await scene.releaseOne();
  expect(scene.unacknowledged).toEqual([6, 0]);
  await scene.releaseAll();
  const ofRing = steps.filter((step) => step.includes("write-ahead-log.")).map((step) => step.split(" ")[0]);
  expect(ofRing.join("")).toMatch(/^(?:(?:write)+sync){5}$/);
  expect(segmentSyncs(steps)).toEqual([]);
  await scene.expectSurvival();
});

test("a long queue throttles the logs that have entries in it, until it is short again", async () => {
  const scene = await Scene.of();
  const throttled = (): boolean[] => scene.logs.map((log) => log.isThrottled);
  scene.hold(RING);
  await scene.write(0, 3);
  expect(throttled()).toEqual([false, false]);
  await scene.write(0, 1);
  expect(throttled()).toEqual([true, false]);
  await scene.releaseOne();
  expect(throttled()).toEqual([false, false]);
});

test("a commit that hangs delays the logs once, and they return to the ring after it", async () => {
  const scene = await Scene.of();
  const log = scene.logs[0]!;
  const atThrottleEnd: boolean[] = [];
  log.listen({ onThrottleEnd: () => void atThrottleEnd.push(log.isThrottled) });
  scene.hold(RING);
  for (const partition of [0, 1]) await scene.writeUntilThrottled(partition);
  await scene.clock.advance(2000);
  expect(scene.unacknowledged).toEqual([4, 1]);
  await scene.clock.advance(2000);
  expect([scene.unacknowledged, atThrottleEnd]).toEqual([[0, 0], [false]]);
  await scene.write(0, 20);
  expect([scene.unacknowledged, log.isThrottled]).toEqual([[0, 0], false]);
  await scene.releaseAll();
  await scene.clock.advance(1);
  await scene.write(0, 2);
  expect([scene.unacknowledged, log.syncedEnd < log.logEnd]).toEqual([[0, 0], true]);
  await scene.expectSurvival();
});

test("a pass that ends while a commit hangs does not send the logs back to the ring", async () => {
  const scene = await Scene.of();
  scene.hold(/^checkpoints/);
  while (scene.store.wal.usage!.fill < 0.75) await scene.write(0, 1);
  scene.hold(RING);
  await scene.writeUntilThrottled(0);
  await scene.clock.advance(4000);
  await scene.releaseOne();
  await scene.until(() => scene.store.wal.usage!.fill < 0.5);
  await scene.write(0, 4);
  expect(scene.unacknowledged).toEqual([0, 0]);
});

test("the queue is bounded: a write beyond it is synced in its segment", async () => {
  const scene = await Scene.of({ ringBytesMax: 512 * 1024 });
  scene.hold(RING);
  await scene.write(0, 40);
  expect(scene.store.wal.usage!.queuedBytes).toBe(LIMITS.queuedCommitsMax * BLOCK_BYTES);
  expect(scene.unacknowledged).toEqual([0, 0]);
  await scene.expectSurvival();
});

test("a power loss with a queue keeps the acknowledged records, and reports no log", async () => {
  const scene = await Scene.of();
  scene.hold(RING);
  await scene.write(0, 12);
  await scene.releaseOne();
  await scene.releaseOne();
  const ends = scene.logs.map((log) => log.ackableEnd);
  scene.hold(null);
  await scene.losePower();
  expect([scene.logs.map((log) => log.logEnd), scene.incomplete]).toEqual([ends, []]);
});

test("an entry that is queued during a pass is not replayed over the record that follows a truncation", async () => {
  const scene = await Scene.of({ queuedCommitsMax: 64 });
  const [log, { wal }] = [scene.logs[0]!, scene.store];
  scene.hold(RING);
  while (wal.usage!.fill < 0.9) await scene.write(1, 1);
  await scene.write(0, 1, "old");
  // This commit starts a pass, which covers every queued commit but the open one.
  await scene.releaseOne();
  await scene.until(() => wal.usage!.fill < 0.5);
  await scene.run(log.truncateTo(offset(log.logEnd - 1)));
  await scene.write(0, 1, "new");
  await scene.releaseAll();
  await scene.until(() => wal.usage!.queuedBytes === 0);
  await scene.expectSurvival();
  expect((await scene.values())[0]!.at(-1)).toBe("new");
});

/** Fills the ring while the fsyncs of these files wait, so that a commit of partition 1 waits for room. */
async function fill(scene: Scene, files: RegExp): Promise<void> {
  scene.hold(files);
  while (scene.unacknowledged[1] === 0) await scene.write(1, 1);
}

test("commits wait in a full ring while its reclaiming makes progress", async () => {
  const scene = await Scene.of({}, 8);
  await fill(scene, /^orders-[^1]\/.*\.log$/);
  await scene.write(1, 4);
  const { syncedEnd } = scene.logs[1]!;
  for (let count = 0; count < 6; count++) {
    await scene.clock.advance(LIMITS.stallMsMax - 1);
    await scene.releaseOne();
  }
  expect([scene.unacknowledged[1], scene.logs[1]!.syncedEnd]).toEqual([5, syncedEnd]);
  await scene.releaseAll();
  await scene.expectSurvival();
});

test("the wait in a full ring ends although its reclaiming makes progress", async () => {
  const scene = await Scene.of({ commitWaitMsMax: 4 * (LIMITS.stallMsMax - 1) }, 8);
  await fill(scene, /^orders-[^1]\/.*\.log$/);
  for (let count = 0; count < 4; count++) {
    expect(scene.unacknowledged[1]).toBe(1);
    await scene.releaseOne();
    await scene.clock.advance(LIMITS.stallMsMax - 1);
  }
  expect(scene.unacknowledged[1]).toBe(0);
  await scene.releaseAll();
  await scene.expectSurvival();
});

test("reclaiming syncs more segments at once while a commit waits for room", async () => {
  const scene = await Scene.of({ ringBytesMax: 512 * 1024 }, 12);
  const files = /^orders-(?!1\/).*\.log$/;
  scene.hold(files);
  while (scene.store.wal.usage!.fill < 0.9) await scene.write(1, 1);
  expect(scene.heldSyncCount).toBe(4);
  await fill(scene, files);
  expect(scene.heldSyncCount).toBe(8);
  await scene.releaseAll();
  await scene.expectSurvival();
});

test("a segment that hangs delays the other logs once, and they return to the ring after it", async () => {
  const scene = await Scene.of();
  const log = scene.logs[1]!;
  const atThrottleEnd: boolean[] = [];
  log.listen({ onThrottleEnd: () => void atThrottleEnd.push(log.isThrottled) });
  await fill(scene, /^orders-0\/.*\.log$/);
  await scene.write(1, 6);
  expect(log.isThrottled).toBe(true);
  await scene.clock.advance(LIMITS.stallMsMax);
  await scene.write(1, 20);
  expect([scene.unacknowledged, atThrottleEnd]).toEqual([[0, 0], [false]]);
  expect(scene.store.diskWaits.isIdle).toBe(true);
  await scene.releaseAll();
  await scene.clock.advance(1);
  await scene.write(1, 2);
  expect([scene.unacknowledged, log.syncedEnd < log.logEnd]).toEqual([[0, 0], true]);
  await scene.expectSurvival();
});

test("a ring that stops while a commit waits for room is deleted, and its logs sync their segments", async () => {
  const scene = await Scene.of({ stallMsMax: 60_000 });
  await fill(scene, /^orders-0\/.*\.log$/);
  const closed = scene.store.wal.close();
  await scene.until(() => scene.unacknowledged[1] === 0);
  await scene.releaseAll();
  await scene.run(closed);
  expect(await scene.walFiles()).toEqual([]);
});

test.each([
  ["with a queue", 0],
  ["while idle", 5],
])("a ring that stops %s frees its commits before its members have left", async (_, syncedCommits) => {
  const scene = await Scene.of({ ringBytesMax: 512 * 1024 });
  const add = jest.spyOn(CommitBuilder.prototype, "add");
  scene.hold(RING);
  await scene.write(0, 9);
  const builders = add.mock.contexts.map((builder) => new WeakRef(builder as CommitBuilder));
  add.mockRestore();
  for (let count = 0; count < syncedCommits; count++) await scene.releaseOne();
  scene.hold(SEGMENTS);
  scene.isEnabled = false;
  await scene.clock.advance(1000);
  await scene.releaseOne();
  setFlagsFromString("--expose-gc");
  await new Promise(setImmediate);
  (runInNewContext("gc") as () => void)();
  expect(builders.filter((builder) => builder.deref() !== undefined).length).toBe(0);
  expect(await scene.walFiles()).toHaveLength(1);
});

test("some logs return to the ring although the memory cannot hold the writes of all", async () => {
  const scene = await Scene.of({ heldBytesMax: 4000 }, 8);
  scene.hold(SEGMENTS);
  for (const partition of scene.logs.keys()) await scene.write(partition, 1, "large".padEnd(3000, "."));
  for (let turn = 0; turn < 10; turn++)
    for (const partition of scene.logs.keys()) await scene.write(partition, 1, "x".repeat(100));
  await scene.releaseAll();
  expect(scene.logs.filter((log) => log.syncedEnd < log.logEnd).length).toBeGreaterThan(0);
});

test("a segment that hangs holds no more than one commit's worth of writes", async () => {
  const scene = await Scene.of();
  scene.hold(SEGMENTS);
  await scene.write(0, 1, "large".padEnd(3000, "."));
  await scene.write(0, 50);
  expect(scene.store.wal.heldBytes).toBeLessThanOrEqual(LIMITS.commitBytesMax);
});

test("a large write uses the ring while many logs wait for an fsync, unless the ring's queue is long too", async () => {
  const scene = await Scene.of({ crowdedSyncsMin: 2 }, 5);
  scene.hold(SEGMENTS);
  for (const partition of [0, 1, 2]) await scene.write(partition, 1, "large".padEnd(3000, "."));
  expect(scene.unacknowledged).toEqual([1, 1, 0, 0, 0]);
  scene.hold(/^write-ahead-log\.|^orders-[01]\//);
  await scene.write(3, 4);
  await scene.write(4, 1, "large".padEnd(3000, "."));
  expect(scene.unacknowledged).toEqual([1, 1, 0, 4, 0]);
});

/** The blocks of the ring that these steps have written. */
function blocksIn(steps: string[]): number[] {
  const writes = steps.filter((step) => step.startsWith("write write-ahead-log."));
  return [...new Set(writes.map((step) => Math.floor(Number(step.split(" ")[2]) / BLOCK_BYTES)))];
}

test("a new ring has its full size, although only its start and its last block are written", async () => {
  const directory = await new WalDirectory().start({ limits: LIMITS });
  const steps = directory.recordSteps();
  await directory.append(0, "creates the ring");
  const [name] = await directory.walFiles();
  expect(blocksIn(steps)).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 31]);
  directory.crash({ losesPageCache: true });
  expect(directory.disk.contentOf(name!)).toHaveLength(LIMITS.ringBytesMax);
});

test("only a commit that passes the written part of a new ring writes zeros, one step ahead", async () => {
  const scene = await Scene.of({ ringBytesMax: 256 * 1024, prewriteBytes: 3 * BLOCK_BYTES });
  const counts: number[] = [];
  for (let commit = 0; commit < 8; commit++) {
    const steps = scene.recordSteps();
    await scene.write(0, 1, "small");
    counts.push(blocksIn(steps).length);
  }
  expect(counts.sort((one, other) => one - other)).toEqual([1, 1, 1, 1, 1, 1, 4, 4]);
  await scene.expectSurvival();
});

/** Partition 2 has a write that waits for the checkpoint, while partition 0 waits for an fsync. */
async function withJoiningLog(): Promise<Scene> {
  const scene = await Scene.of({ crowdedSyncsMin: 1 });
  scene.logs[2] = (await scene.store.open(nameOf(2), SYNCED)).log;
  scene.hold(/^orders-0\/|^checkpoints/);
  await scene.write(0, 1, "large".padEnd(3000, "."));
  await scene.write(2, 2, "small");
  expect(scene.unacknowledged).toEqual([1, 0, 1]);
  return scene;
}

test("while fsyncs are crowded, the writes of a joining log wait for the ring", async () => {
  const scene = await withJoiningLog();
  await scene.releaseAll();
  expect(scene.logs[2]!.syncedEnd).toBe(1);
  await scene.expectSurvival();
});

test("a checkpoint that hangs does not stop a joining log", async () => {
  const scene = await withJoiningLog();
  await scene.clock.advance(LIMITS.stallMsMax);
  expect(scene.unacknowledged).toEqual([1, 0, 0]);
});
