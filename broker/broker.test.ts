import { afterEach, describe, expect, jest, test } from "@jest/globals";
import { brokerId, type LeaderEpoch, type PartitionEpoch, type TopicId } from "#base/ids.ts";
import { silent } from "#base/logging.ts";
import { settle } from "#base/testing/fake-clock.ts";
import { replaceFile } from "#ports/disk.ts";
import type { Broker } from "./broker.ts";
import type { MetadataRows } from "#contract/rows.ts";
import { Peers } from "./peers/peers.ts";
import { askingLog } from "./set-aside/testing/leader-responses.ts";
import { DataFolder } from "./storage/directory/data-folder.ts";
import { defaultLogConfig } from "./storage/log-config.ts";
import { PartitionLog } from "./storage/partition-log.ts";
import { batchOf, LogFixture } from "./storage/testing/log-fixture.ts";
import { EMPTY, oneTopic, PlayedController, TOPIC } from "./testing/played-controller.ts";

test("a broker tells a controller that lost its store what it, or its earlier process, was told", async () => {
  const world = new PlayedController();
  const first = await world.start();
  world.say({ type: "queryMetadata" });
  await settle();
  expect(world.heard.filter((message) => message.type === "metadataReport")).toEqual([]);
  await world.register(oneTopic());
  const stop = first.stop();
  await world.clock.advance(20_000);
  await stop;
  await world.start();
  world.say({ type: "queryMetadata" });
  await settle();
  const version = { controllerEpoch: 1, sequence: 1 };
  expect(world.heard.at(-1)).toEqual({ type: "metadataReport", version, rows: oneTopic() });
});

test("a broker deletes no old record before it was told how long its topic keeps them", async () => {
  const world = new PlayedController();
  const { log } = await PartitionLog.open({
    disk: world.disk,
    folder: "orders-0",
    topicId: TOPIC,
    clock: world.clock,
    logger: silent,
    config: defaultLogConfig,
    checkpoint: null,
    isCleanStart: false,
  });
  log.appendAsLeader(batchOf(["old"], { timestamp: 1000 }), { leaderEpoch: 0 as LeaderEpoch, nowMs: 1000 });
  await log.close();
  await world.clock.advance(30 * 86_400_000);
  const { recoveryPoint, logStart } = log;
  const checkpoint = { recoveryPoint, logStart, highWatermark: log.logEnd, cleanedEnd: logStart };
  const random = { next: () => 0, id: () => "0".repeat(32) };
  const folder = await DataFolder.open({ disk: world.disk, random, clusterId: "c1", brokerId: brokerId(1) });
  await folder.writeCheckpoints([
    ["orders-0", { ...checkpoint, topicId: TOPIC, isVerified: true, isStartConfirmed: true }],
  ]);
  await world.start();
  for (let minute = 0; minute < 6; minute++) await world.clock.advance(60_000);
  expect(await world.disk.list("orders-0")).toContain("00000000000000000000.log");
});

describe("a broker whose disk fails", () => {
  test("leaves its mark before the process ends, and says so to the controller", async () => {
    const world = new PlayedController();
    await world.start();
    world.disk.failNextSync = true;
    await world.register(EMPTY);
    expect(world.failures).toEqual([{ error: expect.anything(), hasMark: true }]);
    expect(world.heard.at(-1)).toEqual({ type: "storageFailed" });
  });

  test("starts no background work on that disk", async () => {
    const world = new PlayedController();
    await world.start();
    world.disk.failNextSync = true;
    await world.register(EMPTY);
    const steps: string[] = [];
    world.disk.onStep = (step) => void steps.push(step);
    await world.clock.advance(120_000);
    expect([world.failures.length, steps]).toEqual([1, []]);
  });

  test("ends all the same when the disk does not take the mark", async () => {
    const world = new PlayedController();
    await world.start();
    world.disk.failNextSync = true;
    const mark = Promise.withResolvers<void>();
    world.disk.onStep = (step) => {
      if (step.startsWith("create io-error")) world.disk.stall = mark.promise;
    };
    await world.register(EMPTY);
    expect(world.failures).toEqual([]);
    await world.clock.advance(2000);
    expect(world.failures).toHaveLength(1);
  });

  test("that fails in the last flush of a stop is marked before the stop is over", async () => {
    const world = new PlayedController();
    const broker = await world.start();
    await world.register(oneTopic());
    const stop = broker.stop();
    world.disk.failNextSync = true;
    await world.clock.advance(20_000);
    await stop;
    expect(world.failures).toEqual([{ error: expect.anything(), hasMark: true }]);
    expect(world.disk.contentOf("clean-stop")).toBeNull();
  });

  test("does not register again before it has ended", async () => {
    const world = new PlayedController();
    await world.start();
    world.disk.failNextSync = true;
    world.disk.onStep = (step) => {
      if (step.startsWith("create io-error")) world.disk.stall = new Promise(() => {});
    };
    await world.register(EMPTY);
    world.stream?.destroy();
    await world.clock.advance(900);
    expect(world.dials).toBe(1);
  });
});

describe("a broker that finds less than it had", () => {
  test("reports a partition whose folder is gone as damaged", async () => {
    const world = new PlayedController();
    await stopped(world, await serving(world, oneTopic()));
    await world.disk.remove("orders-0");
    await world.start();
    expect(world.registration.damaged).toEqual([{ topicId: TOPIC, partition: 0 }]);
  });

  test("reports nothing where every folder is there", async () => {
    const world = new PlayedController();
    await stopped(world, await serving(world, oneTopic()));
    await world.start();
    expect(world.registration.damaged).toEqual([]);
  });
});

test("a folder that cannot be opened is told as damaged, harms no other, and is served once it can be", async () => {
  const world = new PlayedController();
  const other = "0".repeat(31).concat("2") as TopicId;
  const both: MetadataRows = {
    ...EMPTY,
    topics: [...oneTopic().topics, { ...oneTopic(other).topics[0]!, name: "others" }],
    partitions: [...oneTopic().partitions, ...oneTopic(other).partitions],
  };
  await stopped(world, await serving(world, both));
  world.disk.refusedFolder = "orders-0";
  const broker = await serving(world, both);
  const isServed = (id: TopicId): boolean => broker.gateway?.broker.replicas.get(id, 0) !== undefined;
  expect([isServed(TOPIC), isServed(other), world.failures]).toEqual([false, true, []]);
  expect(world.registration.damaged).toEqual([{ topicId: TOPIC, partition: 0 }]);
  world.disk.refusedFolder = null;
  await world.clock.advance(60_000);
  expect([isServed(TOPIC), isServed(other), world.failures]).toEqual([true, true, []]);
});

describe("a directory that could not be opened", () => {
  const removedFrom = (id: TopicId): MetadataRows => {
    const rows = oneTopic(id);
    const others = [brokerId(2)];
    const row = { ...rows.partitions[0]!, leader: brokerId(2), replicas: others, isr: others, removed: [brokerId(1)] };
    return { ...rows, partitions: [row] };
  };
  const deleted = (topicId: TopicId): MetadataRows => ({
    ...EMPTY,
    deletions: [{ topicId, name: "orders", waitingFor: [brokerId(1)] }],
  });

  afterEach(() => void jest.restoreAllMocks());

  async function isKeptAfter(rows: MetadataRows, { leaderResponds = true } = {}): Promise<boolean> {
    const leader = new LogFixture();
    await leader.open();
    jest.spyOn(Peers.prototype, "ask").mockImplementation(askingLog(() => (leaderResponds ? leader.log : undefined)));
    const world = new PlayedController();
    await stopped(world, await serving(world, oneTopic()));
    world.disk.refusedFolder = "orders-0";
    await world.start();
    world.disk.refusedFolder = null;
    await world.register(rows);
    expect(world.failures).toEqual([]);
    return (await world.disk.list("")).some((name) => name.startsWith("orders-0"));
  }

  test.each([
    ["replica is removed", removedFrom],
    ["topic is deleted", deleted],
  ])("is deleted when its %s, and not for another topic with the same name", async (_, rowsOf) => {
    expect(await isKeptAfter(rowsOf(TOPIC))).toBe(false);
    expect(await isKeptAfter(rowsOf("f".repeat(32) as TopicId))).toBe(true);
  });

  test("is kept after its replica is removed, until the leader responds", async () => {
    expect(await isKeptAfter(removedFrom(TOPIC), { leaderResponds: false })).toBe(true);
  });
});

describe("a broker whose controller went back to another history", () => {
  const OTHER = "f".repeat(32) as TopicId;

  test("keeps aside what another topic of the same name left, and hosts the one that there is", async () => {
    const world = new PlayedController();
    await stopped(world, await serving(world, oneTopic()));
    await serving(world, oneTopic(OTHER));
    expect(world.failures).toEqual([]);
    expect(await world.disk.list("")).toContain(`orders-0.${TOPIC}.stray`);
    expect(await world.disk.list("")).toContain("orders-0");
  });

  test("does so too while it runs", async () => {
    const world = new PlayedController();
    await serving(world, oneTopic());
    world.stream?.destroy();
    await world.clock.advance(1000);
    await world.register(oneTopic(OTHER));
    expect(world.failures).toEqual([]);
    expect(await world.disk.list("")).toContain(`orders-0.${TOPIC}.stray`);
  });
});

describe("a broker that stops", () => {
  test("applies new leader epochs until its replicas are closed", async () => {
    const world = new PlayedController();
    const rows = oneTopic();
    const broker = await serving(world, rows);
    // The scrub stores its progress before the replicas close.
    world.disk.stall = new Promise(() => {});
    void broker.stop();
    world.say({ type: "shutdownReady" });
    await world.clock.advance(1000);
    expect(broker.isServing).toBe(false);
    world.stream?.destroy();
    await world.clock.advance(1000);
    const row = { ...rows.partitions[0]!, leaderEpoch: 1 as LeaderEpoch, partitionEpoch: 1 as PartitionEpoch };
    await world.register({ ...rows, partitions: [row] });
    expect(broker.gateway?.broker.replicas.get(TOPIC, 0)?.leaderEpoch).toBe(1);
  });

  test("asks the next controller, too, when the one that it asked is gone", async () => {
    const world = new PlayedController();
    const broker = await serving(world, EMPTY);
    const stop = broker.stop();
    await world.clock.advance(100);
    world.stream?.destroy();
    await world.clock.advance(1000);
    await world.register(EMPTY);
    expect(world.heard.at(-1)).toEqual({ type: "shutdownWish" });
    world.say({ type: "shutdownReady" });
    await world.clock.advance(100);
    await stop;
    expect(world.disk.contentOf("clean-stop")).not.toBeNull();
  });
});

test("a broker that stops without a controller serves on until the next one has moved its leaders", async () => {
  const world = new PlayedController();
  const { partitions, ...rows } = oneTopic();
  const led = { ...rows, partitions: partitions.map((row) => ({ ...row, leader: brokerId(1) })) };
  const broker = await serving(world, led);
  world.stream?.destroy();
  await world.clock.advance(100);
  const stop = broker.stop();
  await world.clock.advance(8000);
  expect(broker.isServing).toBe(true);
  await world.register(led);
  expect(world.heard.at(-1)).toEqual({ type: "shutdownWish" });
  world.say({ type: "shutdownReady" });
  await world.clock.advance(100);
  await stop;
  expect(broker.isServing).toBe(false);
});

describe("a broker whose stored metadata is damaged", () => {
  async function damaged(rows: MetadataRows): Promise<PlayedController> {
    const world = new PlayedController();
    await stopped(world, await serving(world, rows));
    world.disk.corrupt("metadata.json", 30);
    return world;
  }

  test("starts, asks for a snapshot, and still reports a missing partition", async () => {
    const world = await damaged(oneTopic());
    await world.disk.remove("orders-0");
    await world.start();
    expect(world.registration).toMatchObject({ metadataVersion: null, damaged: [{ topicId: TOPIC, partition: 0 }] });
    expect(world.registration.unverifiedMetadataVersion).toBeUndefined();
  });

  test.each([
    ["SSL", false],
    ["PLAINTEXT", true],
  ])("remembers security.inter.broker.protocol=%s", async (protocol, allowsPlaintext) => {
    const config = { "security.inter.broker.protocol": protocol };
    const world = await damaged({ ...EMPTY, brokerConfigs: [{ broker: "", config }] });
    expect((await world.start()).allowsPlaintext).toBe(allowsPlaintext);
  });
});

test("the version of an older broker's metadata is reported as unverified", async () => {
  const world = new PlayedController();
  const version = { controllerEpoch: 5, sequence: 1 };
  await replaceFile(world.disk, "metadata.json", Buffer.from(JSON.stringify({ version, rows: EMPTY })));
  await world.start();
  expect(world.registration).toMatchObject({ metadataVersion: null, unverifiedMetadataVersion: version });
  world.say({ type: "queryMetadata" });
  await settle();
  expect(world.heard.at(-1)).toEqual({ type: "metadataReport", version, rows: EMPTY });
});

async function serving(world: PlayedController, snapshot: MetadataRows): Promise<Broker> {
  const broker = await world.start();
  await world.register(snapshot);
  return broker;
}

async function stopped(world: PlayedController, broker: Broker): Promise<void> {
  const stop = broker.stop();
  await world.clock.advance(20_000);
  await stop;
}
