import { mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterEach, beforeEach, expect, test } from "@jest/globals";
import { nodeClock } from "#adapters/node-clock.ts";
import { NodeDisk } from "#adapters/node-disk.ts";
import {
  type BrokerId,
  type Incarnation,
  leaderEpoch,
  offset,
  type PartitionIndex,
  type TimestampMs,
} from "#base/ids.ts";
import { silent } from "#base/logging.ts";
import { LogFolders } from "./log-folders.ts";
import { DataFolder } from "../storage/directory/data-folder.ts";
import { defaultLogConfig } from "../storage/log-config.ts";
import type { PartitionLog } from "../storage/partition-log.ts";
import { batchOf, seededRandom, TOPIC_ID, valuesOf } from "../storage/testing/log-fixture.ts";

const config = { ...defaultLogConfig, segmentBytes: 600, indexIntervalBytes: 100 };
let root = "";

class WatchedDisk extends NodeDisk {
  /** The folders of partitions that recovery has looked into. */
  readonly listed: string[] = [];

  override list(folder: string): Promise<string[]> {
    if (folder !== "") this.listed.push(folder);
    return super.list(folder);
  }
}

async function start() {
  const disk = new WatchedDisk(root);
  const folder = await DataFolder.open({ disk, random: seededRandom(1), clusterId: "c1", brokerId: 1 as BrokerId });
  const logs = new LogFolders({ disk, clock: nodeClock, logger: silent }, folder);
  const stored = await disk.undisturbed(() => logs.recover(() => config));
  return { disk, folder, logs, stored };
}

async function describeLog(log: PartitionLog) {
  const { logStart, logEnd, recoveryPoint, sizeBytes, segmentCount, lastEpoch } = log;
  return {
    ends: [logStart, logEnd, recoveryPoint, sizeBytes, segmentCount, lastEpoch],
    epochs: [0, 1, 2, 9].map((epoch) => log.endOffsetFor(leaderEpoch(epoch))),
    producers: [...log.producers.stored()],
    times: [await log.offsetOfMaxTimestamp(), await log.offsetForTimestamp(1003 as TimestampMs)],
    last: valuesOf(await log.read(offset(Math.max(0, logEnd - 1)), { endOffset: logEnd, maxBytes: 1000 })),
  };
}

/** What a start finds, and which folders it reads for that. It changes nothing. */
async function look() {
  const { disk, logs, stored } = await start();
  const found = await Promise.all(stored.map(({ log }) => describeLog(log)));
  await logs.close();
  return { listed: disk.listed.toSorted(), found };
}

// An empty log, a short one, and one with several segments and more producers than a summary takes.
beforeEach(async () => {
  root = mkdtempSync(path.join(tmpdir(), "tidemark-clean-start-"));
  const { folder, logs } = await start();
  const closed: PartitionLog[] = [];
  for (const [partition, count] of [0, 5, 14].entries()) {
    const stored = await logs.open({ topic: "t", topicId: TOPIC_ID, partition: partition as PartitionIndex }, config);
    const { log } = stored;
    for (let id = 0; id < count; id++) {
      const batch = batchOf([`v${id}`], { timestamp: 1000 + id, producer: { id, epoch: 0, baseSequence: 0 } });
      log.appendAsLeader(batch, { leaderEpoch: leaderEpoch(id >> 2), nowMs: Date.now() });
    }
    log.advanceLogStart(offset(1));
    log.startEpoch(leaderEpoch(9));
    await log.close();
    await logs.checkpoint([{ ...stored, highWatermark: log.logEnd }]);
    closed.push(log);
  }
  await folder.markCleanStop("first" as Incarnation, closed);
});

afterEach(() => rmSync(root, { recursive: true }));

const at = (name: string): string => path.join(root, name);

test.each([
  ["is missing", () => rmSync(at("closed-logs"))],
  [
    "is damaged",
    () => writeFileSync(at("closed-logs"), readFileSync(at("closed-logs"), "utf8").replace("[[0,", "[[1,")),
  ],
  ["is of a process before the last", () => writeFileSync(at("clean-stop"), "second\n")],
])("a start by the summaries reads no folder, and finds what it finds when their file %s", async (_, spoil) => {
  const { listed, found } = await look();
  expect([listed, found.map(({ last }) => last)]).toEqual([[], [[], ["v4"], ["v13"]]]);
  spoil();
  expect(await look()).toEqual({ listed: ["t-0", "t-1", "t-2"], found });
});

test("a folder that somebody has changed since the stop is recovered", async () => {
  rmSync(at("t-1/00000000000000000000.log"));
  truncateSync(at("t-2/00000000000000000008.log"), 10);
  const { disk, logs } = await start();
  await logs.close();
  expect(disk.listed.toSorted()).toEqual(["t-1", "t-2"]);
});
