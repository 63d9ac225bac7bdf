import { describe, expect, test } from "@jest/globals";
import { controllerEpoch, type LeaderEpoch } from "#base/ids.ts";
import type { DamageReport } from "#contract/damage.ts";
import type { MetadataRows } from "#contract/rows.ts";
import { batchPositions } from "#protocol/records/record-batch.ts";
import type { Replica } from "./replication/replica.ts";
import { batchOf } from "./storage/testing/log-fixture.ts";
import { EMPTY, oneTopic, partition, PlayedController, TOPIC } from "./testing/played-controller.ts";

const SEGMENT = "orders-0/00000000000000000000.log";
const EPOCH_FILES = ["orders-0/leader-epoch-checkpoint", "orders-0/leader-epoch-checkpoint.checked"];
const MARKER = ["older-versions-delete"];
const LEADING = { leader: 1, isr: [1] };
const FOLLOWING = { leader: 2, isr: [2] };
const OFFLINE = { leader: -1, isr: [], lost: [1] };

/** Broker 1 has written one batch in each of `epochs`, and is down. */
async function stoppedAfter(epochs: number[], { isClean = false } = {}) {
  const world = new PlayedController();
  let broker = await world.start();
  let sequence = 1;
  const rowsOf = (changed: object) =>
    [{ ...partition([1], TOPIC), partitionEpoch: sequence, ...changed }] as unknown as MetadataRows["partitions"];
  const replica = () => broker.gateway!.broker.replicas.get(TOPIC, 0) as Replica;
  const failure = () => world.heard.findLast((one): one is DamageReport => one.type === "replicaDamage")?.failure;
  /** The row lists the failure that the broker has reported last. */
  const commit = async (changed: object): Promise<void> => {
    const version = { controllerEpoch: controllerEpoch(1), sequence: ++sequence };
    const damaged = failure() && [{ broker: 1, ranges: [], failure: failure() }];
    world.say({ type: "delta", version, rows: { ...EMPTY, partitions: rowsOf({ ...changed, damaged }) } });
    await world.clock.advance(2000);
  };
  await world.register(oneTopic());
  for (const leaderEpoch of epochs) {
    await commit({ ...LEADING, leaderEpoch });
    replica().writes.append(batchOf(["value"]), { acks: -1, nowMs: 0 });
    await world.clock.advance(50);
  }
  if (isClean) await Promise.all([broker.stop(), world.clock.advance(20_000)]);
  world.disk.crash({ losesPageCache: false });
  return {
    world,
    replica,
    failure,
    commit,
    /** Kills the broker. The controller has recorded its first failure after `failureEpoch`. */
    crash(failureEpoch: number) {
      const first = world.heard.find((one): one is DamageReport => one.type === "replicaDamage");
      world.disk.crash({ losesPageCache: false });
      return { damaged: [{ broker: 1, ranges: [], failure: first!.failure, failureEpoch }] };
    },
    async restart(row: object): Promise<void> {
      broker = await world.start();
      sequence = 1;
      await world.register({ ...oneTopic(), partitions: rowsOf(row) });
    },
    /** Flips the lowest bit in this byte of the leader epoch of the last `count` batches. */
    flip({ byte = 1, count = 1 } = {}): void {
      const positions = [...batchPositions(world.disk.contentOf(SEGMENT)!)];
      for (const at of positions.slice(-count)) world.disk.corrupt(SEGMENT, at + 12 + byte);
    },
    lose: (paths: string[]) => Promise.all(paths.map((path) => world.disk.mount().remove(path))),
    copies: async () => (await world.disk.mount().list("")).filter((name) => name.startsWith("set-aside.")),
  };
}

describe("a leader epoch that neither the controller nor a file has", () => {
  test.each<[string, object, string[], { isClean?: boolean; byte?: number }]>([
    ["a leader without the marker file", LEADING, MARKER, {}],
    ["a follower without the epoch files", FOLLOWING, EPOCH_FILES, {}],
    ["an offline partition", OFFLINE, EPOCH_FILES, {}],
    ["a log that was closed", LEADING, EPOCH_FILES, { isClean: true }],
    ["a log whose damaged epoch is the next one to be issued", LEADING, MARKER, { byte: 3 }],
  ])("is reported and then truncated from %s", async (_, role, lost, options) => {
    const { flip, lose, restart, commit, replica, failure } = await stoppedAfter([2, 2, 2], options);
    flip(options);
    await lose(lost);
    await restart({ ...role, leaderEpoch: 2 });
    expect([replica().state, replica().log.logEnd, failure()]).toEqual(["failed", 3, expect.any(String)]);
    await commit({ ...FOLLOWING, leaderEpoch: 3 });
    expect([replica().state, replica().log.logEnd, failure()]).toEqual(["following", 2, undefined]);
  });

  test("is truncated from several batches if both files contradict them", async () => {
    const { flip, restart, commit, replica } = await stoppedAfter([2, 2, 2]);
    flip({ count: 2 });
    await restart({ ...LEADING, leaderEpoch: 2 });
    await commit({ ...FOLLOWING, leaderEpoch: 3 });
    expect([replica().state, replica().log.logEnd]).toEqual(["following", 1]);
  });

  test("is not confirmed by the files that an earlier recovery has rebuilt", async () => {
    const { world, flip, lose, restart, commit, replica } = await stoppedAfter([2, 2, 2]);
    flip();
    await lose(EPOCH_FILES);
    const started = await world.start();
    await Promise.all([started.stop(), world.clock.advance(100)]);
    await restart({ ...LEADING, leaderEpoch: 2 });
    await commit({ ...FOLLOWING, leaderEpoch: 3 });
    expect([replica().state, replica().log.logEnd]).toEqual(["following", 2]);
  });

  test.each([
    ["lost", EPOCH_FILES],
    ["intact", []],
  ])("is set aside by the only replica, whose epoch files are %s", async (_, lost) => {
    const { flip, lose, restart, commit, replica, copies } = await stoppedAfter([2, 2, 2]);
    flip();
    await lose(lost);
    await restart({ ...OFFLINE, replicas: [1], leaderEpoch: 3 });
    await commit({ ...OFFLINE, replicas: [1], leaderEpoch: 4 });
    await commit({ ...LEADING, replicas: [1], leaderEpoch: 5, lossyEpoch: 5 });
    expect([replica().state, await copies()]).toEqual(["serving", [expect.stringMatching(/\.0\.2\.3\..*truncated$/)]]);
  });
});

describe("a replica keeps the records of a newer leader epoch", () => {
  test("if its metadata was late", async () => {
    const { lose, restart, commit, replica } = await stoppedAfter([2, 2, 7]);
    await lose(EPOCH_FILES);
    await restart({ ...LEADING, leaderEpoch: 2 });
    await commit({ ...FOLLOWING, leaderEpoch: 8 });
    expect([replica().state, replica().log.logEnd]).toEqual(["following", 3]);
  });

  test.each([
    ["a file", [2, 2, 7], EPOCH_FILES.slice(1)],
    ["a second batch", [2, 7, 7], EPOCH_FILES],
  ])("that %s confirms, and stays offline until rolled-back metadata is recovered", async (_, epochs, lost) => {
    const { world, lose, restart, commit, replica, failure } = await stoppedAfter(epochs, { isClean: true });
    await lose(lost);
    await restart({ ...LEADING, leaderEpoch: 2 });
    const reported = failure();
    await commit({ ...FOLLOWING, leaderEpoch: 3 });
    // Another leader has reused epoch 7, and has failed.
    await commit({ ...OFFLINE, leaderEpoch: 8 });
    expect([replica().state, failure()]).toEqual(["failed", reported]);
    await commit({ ...OFFLINE, leaderEpoch: 1_000_008 });
    await world.clock.advance(1000);
    await commit({ ...LEADING, leaderEpoch: 1_000_009 });
    expect([replica().state, replica().log.logEnd, replica().log.lastEpoch]).toEqual(["serving", 3, 7]);
  });

  test("that an earlier row has confirmed", async () => {
    const { world, lose, restart, commit } = await stoppedAfter([2, 2, 7]);
    await lose(EPOCH_FILES);
    await restart({ ...LEADING, leaderEpoch: 8 });
    await world.clock.advance(50);
    world.disk.crash({ losesPageCache: false });
    await restart({ ...LEADING, leaderEpoch: 2 });
    await commit({ ...FOLLOWING, leaderEpoch: 3 });
    expect([...batchPositions(world.disk.contentOf(SEGMENT)!)]).toHaveLength(3);
  });

  test("that later records have confirmed", async () => {
    const { world, lose, restart, commit, replica } = await stoppedAfter([2, 2, 7]);
    await lose(EPOCH_FILES);
    await restart({ ...LEADING, leaderEpoch: 8 });
    replica().writes.append(batchOf(["value"]), { acks: -1, nowMs: 0 });
    await world.clock.advance(50);
    world.disk.crash({ losesPageCache: false });
    await restart({ ...LEADING, leaderEpoch: 2 });
    await commit({ ...FOLLOWING, leaderEpoch: 3 });
    expect([...batchPositions(world.disk.contentOf(SEGMENT)!)]).toHaveLength(4);
  });
});

describe("after a restart, a failed replica", () => {
  test.each([
    ["stays offline if other leaders have reused its epoch", 2, 8, "failed"],
    ["returns if its metadata was only late", 7, 8, "following"],
    ["returns if the metadata was recovered", 2, 1_000_009, "following"],
  ])("%s", async (_, failureEpoch, leaderEpoch, state) => {
    const { world, restart, crash, replica } = await stoppedAfter([2, 2, 7]);
    await restart({ ...LEADING, leaderEpoch: 2 });
    await restart({ ...FOLLOWING, leaderEpoch, ...crash(failureEpoch) });
    await world.clock.advance(2000);
    expect([replica().state, replica().log.logEnd]).toEqual([state, 3]);
  });

  test("truncates a damaged epoch that its failure has issued, but not the later records of that epoch", async () => {
    const { world, flip, lose, restart, crash, replica } = await stoppedAfter([2, 2, 2]);
    flip({ byte: 3 });
    await lose(MARKER);
    await restart({ ...LEADING, leaderEpoch: 2 });
    const recorded = { ...FOLLOWING, leaderEpoch: 3, ...crash(2) };
    await restart(recorded);
    await world.clock.advance(2000);
    expect([replica().state, replica().log.logEnd]).toEqual(["following", 2]);
    for (const epoch of [2, 3])
      replica().log.appendAsLeader(batchOf(["value"]), { leaderEpoch: epoch as LeaderEpoch, nowMs: 0 });
    await world.clock.advance(50);
    world.disk.crash({ losesPageCache: false });
    await restart(recorded);
    await world.clock.advance(2000);
    expect([replica().state, replica().log.logEnd]).toEqual(["following", 4]);
  });

  test("without other replicas sets its last batch aside once the epoch files are deleted", async () => {
    const { lose, restart, crash, commit, replica, copies } = await stoppedAfter([2, 2, 65_538], { isClean: true });
    await restart({ ...LEADING, replicas: [1], leaderEpoch: 2 });
    await commit({ ...OFFLINE, replicas: [1], leaderEpoch: 3 });
    const recorded = { ...OFFLINE, replicas: [1], leaderEpoch: 3, ...crash(2) };
    await lose(EPOCH_FILES);
    await restart(recorded);
    await commit(recorded);
    await commit({ ...LEADING, replicas: [1], leaderEpoch: 4, lossyEpoch: 4 });
    expect([replica().state, replica().log.logEnd, (await copies()).length]).toEqual(["serving", 2, 1]);
  });
});
