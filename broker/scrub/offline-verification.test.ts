import { expect, test } from "@jest/globals";
import { brokerId, type Incarnation, type LeaderEpoch, type PartitionIndex } from "#base/ids.ts";
import { silent } from "#base/logging.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { LogFolders } from "../log-manager/log-folders.ts";
import { DataFolder } from "../storage/directory/data-folder.ts";
import { CHECKPOINTS_NAME, CHECKSUMS_NAME } from "../storage/directory/checkpoint-format.ts";
import { defaultLogConfig } from "../storage/log-config.ts";
import { batchOf, seededRandom, TOPIC_ID } from "../storage/testing/log-fixture.ts";
import { MemoryDisk } from "../storage/testing/memory-disk.ts";
import { uploadedOf } from "../storage/testing/remote-states.ts";
import { verifyBrokerDirectory } from "./offline-verification.ts";

const segment = (baseOffset: number, suffix: string): string =>
  `orders-0/${`${baseOffset}`.padStart(20, "0")}${suffix}`;

/** A broker's directory with one partition of 30 batches, ten in each segment. */
async function directory() {
  const [disk, clock, random] = [new MemoryDisk(), new FakeClock(), seededRandom(1)];
  const folder = await DataFolder.open({ disk, random, clusterId: "c", brokerId: brokerId(1) });
  await folder.begin("first" as Incarnation);
  const logs = new LogFolders({ disk, clock, logger: silent }, folder);
  const name = { topic: "orders", topicId: TOPIC_ID, partition: 0 as PartitionIndex };
  const stored = await logs.open(name, { ...defaultLogConfig, segmentBytes: 11_000 });
  const { log } = stored;
  for (let batch = 0; batch < 30; batch++) {
    log.appendAsLeader(batchOf(["x".repeat(1000)], { timestamp: batch }), { leaderEpoch: 2 as LeaderEpoch, nowMs: 0 });
  }
  await Promise.all([log.flush(), clock.advance(1)]);
  const stop = async (): Promise<void> => {
    await log.close();
    await logs.checkpoint([{ ...stored, highWatermark: log.logEnd }]);
    await folder.markCleanStop("first" as Incarnation, [log]);
  };
  const flip = async (path: string, position: number): Promise<void> => {
    const file = await disk.open(path);
    await file!.write([Uint8Array.of(disk.contentOf(path)![position]! ^ 1)], position);
  };
  const verify = async () => {
    disk.onStep = (step) => {
      throw new Error(`the directory was modified: ${step}`);
    };
    return (await verifyBrokerDirectory({ disk, clock, random })).findings;
  };
  return { disk, log, stop, flip, verify };
}

const FILES: [path: string, position: number][] = [
  [segment(10, ".index"), 7],
  [segment(10, ".timeindex"), 7],
  [segment(10, ".snapshot"), 3],
  ["orders-0/leader-epoch-checkpoint", 4],
  ["orders-0/partition.metadata", 25],
];

test("an intact directory has no findings", async () => {
  const { stop, verify } = await directory();
  await stop();
  expect(await verify()).toEqual([]);
});

test("damaged and missing records are named by offset", async () => {
  const { disk, stop, flip, verify } = await directory();
  await stop();
  await flip(segment(0, ".log"), 2500);
  await disk.remove(segment(10, ".log"));
  expect(await verify()).toEqual([expect.objectContaining({ problem: "offsets 2, 10-19 are damaged" })]);
});

test("a missing partition directory is found", async () => {
  const { disk, stop, verify } = await directory();
  await stop();
  await disk.remove("orders-0");
  expect(await verify()).toEqual([{ path: "orders-0", problem: "the directory is missing" }]);
});

test.each([...FILES, ["log-start-offset-checkpoint", 13]])("a flipped bit in %s is found", async (path, position) => {
  const { stop, flip, verify } = await directory();
  await stop();
  await flip(path, position);
  expect((await verify()).map((finding) => finding.path)).toEqual([path]);
});

test("the scrub of a running log leaves none of its other files damaged", async () => {
  const { log, stop, flip, verify } = await directory();
  for (const [path, position] of FILES) await flip(path, position);
  for (const one of log.segments) await log.verifySegment(one);
  await log.stateFiles.repair();
  await stop();
  expect(await verify()).toEqual([]);
});

test("records are verified even if no file names the owner of the directory", async () => {
  const { disk, stop, flip, verify } = await directory();
  await stop();
  for (const name of [CHECKPOINTS_NAME, CHECKSUMS_NAME]) await disk.remove(name);
  await (await disk.open("meta.properties"))!.truncate(5);
  await flip(segment(0, ".log"), 2500);
  const findings = await verify();
  expect(findings).toContainEqual(expect.objectContaining({ path: "meta.properties" }));
  expect(findings).toContainEqual(expect.objectContaining({ problem: "offsets 2 are damaged" }));
});

test("segments that were dropped after their upload are no finding, unless `remote-state` is damaged", async () => {
  const { disk, log, stop, flip, verify } = await directory();
  await log.setRemote(uploadedOf(log, 20));
  await log.dropLocalBelow(log.remote!.endOffset);
  await stop();
  expect(await verify()).toEqual([]);
  disk.onStep = () => undefined;
  await flip("orders-0/remote-state", 40);
  expect(await verify()).toEqual([
    expect.objectContaining({ path: "orders-0/remote-state" }),
    expect.objectContaining({ problem: "offsets 0-19 are damaged" }),
  ]);
});
