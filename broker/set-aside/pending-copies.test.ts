import { expect, test } from "@jest/globals";
import { TidemarkError } from "#base/errors.ts";
import { brokerId, leaderEpoch, offset, partitionIndex } from "#base/ids.ts";
import { silent } from "#base/logging.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { LogFolders } from "../log-manager/log-folders.ts";
import { extendLog, strandedSupply } from "../repair/log-extension.ts";
import { PAGE_BYTES } from "../storage/damage/segment-survey.ts";
import { DataFolder } from "../storage/directory/data-folder.ts";
import { logName } from "../storage/files/file-names.ts";
import { defaultLogConfig } from "../storage/log-config.ts";
import type { PartitionLog } from "../storage/partition-log.ts";
import type { Source } from "../storage/repair/supply.ts";
import { putFile } from "../storage/testing/file-damage.ts";
import { stampPosition } from "#protocol/records/record-batch.ts";
import { batchOf, FOLDER, seededRandom, TOPIC_ID, valuesOf } from "../storage/testing/log-fixture.ts";
import { MemoryDisk } from "../storage/testing/memory-disk.ts";
import { Scheduler } from "../tasks/scheduler.ts";
import type { Cursor } from "./copy-reader.ts";
import { SetAsideRecords } from "./set-aside-records.ts";
import { askingLog } from "./testing/leader-responses.ts";

const NAME = { topic: "orders", topicId: TOPIC_ID, partition: partitionIndex(0) };
const SEGMENT = `${FOLDER}/${logName(offset(0))}`;
const BATCH_BYTES = batchOf(["a"]).length;
const [ME, EPOCH] = [brokerId(1), leaderEpoch(2)];
const IN_SYNC = { ...NAME, leaderEpoch: EPOCH, replicas: [ME], isr: [ME], adding: [], removing: [], removed: [] };

/** Starts a broker's storage after a power loss. */
async function start(disk: MemoryDisk, leaderLog?: PartitionLog) {
  disk.crash({ losesPageCache: true });
  const clock = new FakeClock();
  const ports = { disk: disk.mount(), clock, logger: silent, random: seededRandom(1) };
  let row: PartitionRow | undefined;
  let log: PartitionLog | undefined;
  const setAside = new SetAsideRecords({
    ...ports,
    me: ME,
    cluster: { topic: () => undefined, partition: () => row, isDeleted: () => false },
    ask: askingLog(() => leaderLog),
    replicaOf: () => log && { log, alignedEpoch: EPOCH, isClosed: false, damageReport: { ...NAME, ranges: [] } },
    tasks: new Scheduler(clock),
    retentionOf: () => null,
    onFirstCopy: () => undefined,
    onBug: (error) => expect(error).toBeUndefined(),
  });
  const folder = await DataFolder.open({ ...ports, clusterId: "c1", brokerId: ME });
  const logs = new LogFolders({ ...ports, setAside }, folder);
  await setAside.load();
  log = (await logs.recover(() => defaultLogConfig))[0]?.log;
  await folder.begin();
  return {
    logs,
    pending: setAside.pending,
    logEnd: log?.logEnd,
    compareRemoved: () => setAside.keepMissing(NAME, { row: row!, isWanted: () => true }),
    source: (async ({ from }) => strandedSupply(await setAside.pending.read(NAME, from))) as Source,
    extend: (sources: Source[], leader = -1) =>
      extendLog(
        {
          log: log!,
          isClosed: false,
          rowOrNull: { leader } as PartitionRow,
          maintain: async (work) => {
            await work();
          },
        },
        sources,
      ),
    append: async (values: Iterable<string>, epoch = leaderEpoch(0)) => {
      log ??= (await logs.open(NAME, defaultLogConfig)).log;
      for (const value of values) log.appendAsLeader(batchOf([value]), { leaderEpoch: epoch, nowMs: 0 });
      while (log.writtenEnd < log.logEnd) await clock.advance(0);
      return log;
    },
    publish: async (changed: Partial<PartitionRow> = {}) => {
      row = { ...IN_SYNC, ...changed } as PartitionRow;
      setAside.pending.start();
      for (let step = 0; step < 10; step++) await clock.advance(200);
    },
    copies: async () => ({
      pending: (await disk.list("")).filter((name) => name.endsWith(".pending")).length,
      reported: await reportedValues(setAside),
    }),
  };
}

async function reportedValues(setAside: SetAsideRecords): Promise<string> {
  let values = "";
  for (const copy of setAside.copies) {
    let cursor: Cursor | null = null;
    do {
      const page = await setAside.read(copy, cursor);
      values += valuesOf([page!.records]).join("");
      cursor = page!.next;
    } while (cursor !== null);
  }
  return values;
}

/** The first batch is synced, and `epoch` begins at `epochStart`. The `lost` batches never reached the disk. */
async function withLostWrites({ last = "f", lost = [1, 3], epoch = 0, epochStart = 1 } = {}): Promise<MemoryDisk> {
  const disk = new MemoryDisk();
  const { append } = await start(disk);
  await (await append("a")).flush();
  const values = [..."bcde", last];
  await append(values.slice(0, epochStart - 1));
  await append(values.slice(epochStart - 1), leaderEpoch(epoch));
  const content = disk.contentOf(SEGMENT)!.slice();
  for (const at of lost) content.fill(0, at * BATCH_BYTES, (at + 1) * BATCH_BYTES);
  await putFile(disk, logName(offset(0)), content);
  return disk;
}

test("the batches after a lost write are reported once the replica is in sync after a lossy election", async () => {
  const large = "f".repeat(1_100_000);
  const { logEnd, append, publish, copies } = await start(await withLostWrites({ last: large }));
  await publish({ isr: [], lossyEpoch: EPOCH });
  expect([logEnd, await copies()]).toEqual([1, { pending: 1, reported: "" }]);
  await append("uvwxyz", EPOCH);
  await publish();
  expect(await copies()).toEqual({ pending: 0, reported: `ce${large}` });
});

test.each([
  ["reported if the election has lost them", 1, "cef"],
  ["released if the elected log had them", 6, ""],
])("below the log start, they are %s", async (_, keptEnd, reported) => {
  const { append, publish, copies } = await start(await withLostWrites());
  (await append("uvwxyz", EPOCH)).advanceLogStart(offset(7));
  const knownLoss = { lossyEpoch: EPOCH, keptEpoch: leaderEpoch(0), keptEnd: offset(keptEnd) };
  await publish({ lossyEpoch: EPOCH, knownLoss });
  expect(await copies()).toEqual({ pending: 0, reported });
});

test("they are released once the log has them again, and is synced", async () => {
  const disk = await withLostWrites();
  const { append, publish, copies } = await start(disk);
  await append("bcdef");
  await publish({ lossyEpoch: EPOCH });
  expect(await copies()).toEqual({ pending: 0, reported: "" });
  expect((await start(disk)).logEnd).toBe(6);
});

test("they are released as uncommitted if every election was clean", async () => {
  const { publish, copies } = await start(await withLostWrites());
  await publish();
  expect(await copies()).toEqual({ pending: 0, reported: "" });
});

test("they are reported before their offsets are skipped", async () => {
  const { pending, copies } = await start(await withLostWrites());
  await pending.reportWithin(NAME, { from: offset(0), to: offset(2) });
  expect(await copies()).toEqual({ pending: 1, reported: "" });
  await pending.reportWithin(NAME, { from: offset(2), to: offset(3) });
  expect(await copies()).toEqual({ pending: 0, reported: "cef" });
});

test("they survive another power loss, which may hide a lossy election", async () => {
  const disk = await withLostWrites();
  await start(disk);
  const { publish, copies } = await start(disk);
  await publish();
  expect(await copies()).toEqual({ pending: 0, reported: "cef" });
});

test.each([
  [undefined, "a", ""],
  [EPOCH, "a", "cef"],
  [EPOCH, "abcdef", ""],
])(
  "a removed replica with the lossy epoch %s and a leader that has %j reports %j",
  async (lossyEpoch, has, reported) => {
    const leaderLog = await (await start(new MemoryDisk())).append(has);
    const { compareRemoved, publish, copies } = await start(await withLostWrites(), leaderLog);
    await publish({ replicas: [], isr: [], removed: [ME], lossyEpoch });
    await compareRemoved();
    expect(await copies()).toEqual({ pending: 0, reported });
  },
);

test("without space for the copy, the broker starts and leaves the segment as it is", async () => {
  const disk = await withLostWrites();
  disk.onStep = (step) => {
    if (step.startsWith("write set-aside.")) throw new TidemarkError("DISK_FULL", "no space");
  };
  const { logEnd, logs, copies } = await start(disk);
  expect([logEnd, disk.contentOf(SEGMENT)!.length]).toEqual([undefined, 6 * BATCH_BYTES]);
  disk.onStep = () => undefined;
  expect((await logs.open(NAME, defaultLogConfig)).log.logEnd).toBe(1);
  expect((await copies()).pending).toBe(1);
});

test.each([
  ["fill each other's gaps", { lost: [1, 3] }, -1, 6],
  ["stop at a batch that both have lost", { lost: [1, 4] }, -1, 4],
  ["do not mix the batches of different leaders", { lost: [1], epoch: 1 }, -1, 2],
  ["leave the log alone once there is a leader", { lost: [1] }, 2, 2],
])("two replicas %s", async (_, others, leader, syncedEnd) => {
  const disk = await withLostWrites({ lost: [2, 4] });
  const [best, other] = [await start(disk), await start(await withLostWrites(others))];
  expect(await best.extend([best.source, other.source], leader)).toBe("done");
  expect((await start(disk)).logEnd).toBe(syncedEnd);
});

test.each([
  ["continues if a replica has its last batch and two more", { lost: [1], epochStart: 3 }, "abcdef"],
  ["stops if no replica has its last batch", { lost: [1, 2], epochStart: 3 }, "abc"],
  ["stops if the other replica has diverged", { lost: [1], epochStart: 2 }, "abc"],
  ["stops if only one batch has the new epoch", { lost: [1, 4], epochStart: 3 }, "abc"],
])("at a leader change, the extension of a log %s", async (_, others, values) => {
  const disk = await withLostWrites({ lost: [3, 4, 5] });
  const [best, other] = [await start(disk), await start(await withLostWrites({ ...others, epoch: 1 }))];
  expect(await best.extend([best.source, other.source])).toBe("done");
  expect(valuesOf([disk.contentOf(SEGMENT)!]).join("")).toBe(values);
});

test.each([
  ["continues if two replicas have the same single batch", 1, "abcd"],
  ["stops if their single batches differ in the epoch", 2, "abc"],
])("at a leader change, the extension of a log %s", async (_, epoch, values) => {
  const disk = await withLostWrites({ lost: [3, 4, 5] });
  const withEpoch = async (epoch: number) => await start(await withLostWrites({ lost: [1, 4], epochStart: 3, epoch }));
  const others = [await withEpoch(1), await withEpoch(epoch)];
  await (await start(disk)).extend(others.map(({ source }) => source));
  expect(valuesOf([disk.contentOf(SEGMENT)!]).join("")).toBe(values);
});

test("a pending copy names the offset at which it has batches again", async () => {
  const { pending } = await start(await withLostWrites());
  const starts = await Promise.all([1, 3, 4].map((from) => pending.startAfter(NAME, offset(from))));
  expect(starts).toEqual([2, 4, undefined]);
});

test("the extension of a log is retried if a replica does not respond", async () => {
  const { extend, source } = await start(await withLostWrites());
  expect(await extend([source, async () => null])).toBe("retry");
});

test.each([
  ["its neighbours contradict it", [2], 3, "abcdef"],
  ["another replica contradicts it", [1, 2, 4], 3, "ab"],
])("a batch with a damaged base offset does not enter the log if %s", async (_, lost, damaged, values) => {
  const [disk, faulty] = [await withLostWrites({ lost: [2] }), await withLostWrites({ lost })];
  const content = faulty.contentOf(SEGMENT)!.slice();
  content[damaged * BATCH_BYTES + 7] = 2;
  await putFile(faulty, logName(offset(0)), content);
  const others = [await start(faulty), await start(await withLostWrites({ lost: [1] }))];
  await (await start(disk)).extend(others.map(({ source }) => source));
  expect(valuesOf([disk.contentOf(SEGMENT)!]).join("")).toBe(values);
});

test("another partition's batches in a synced page are kept, but supply no replica", async () => {
  const [disk, other] = [new MemoryDisk(), new MemoryDisk()];
  const count = Math.floor((1.9 * PAGE_BYTES) / BATCH_BYTES);
  const { logs, append } = await start(disk);
  const log = await append("a".repeat(count));
  await log.flush();
  await logs.checkpoint([{ ...NAME, log, highWatermark: log.logEnd }]);
  await (await start(other)).append(["bbb", ..."b".repeat(count)]);
  const content = disk.contentOf(SEGMENT)!.slice();
  content.set(other.contentOf(SEGMENT)!.subarray(PAGE_BYTES, content.length), PAGE_BYTES);
  await putFile(disk, logName(offset(0)), content);
  const { pending, copies } = await start(disk);
  expect(valuesOf(await pending.read(NAME, offset(count - 5)))).toEqual([]);
  await pending.reportWithin(NAME, { from: offset(0), to: offset(count) });
  expect((await copies()).reported).toMatch(/^b{40,}$/);
});

test.each([
  ["two recoveries supply their batches", ["234", "34"], "34"],
  ["one recovery, whose batches were out of order, supply nothing", ["23434"], ""],
])("overlapping copies of %s", async (_, recoveries, supplied) => {
  const { pending } = await start(new MemoryDisk());
  async function* batchesAt(offsets: string) {
    for (const at of offsets) {
      const batch = batchOf([at]);
      stampPosition(batch, 0, { baseOffset: offset(Number(at)), leaderEpoch: leaderEpoch(0) });
      yield Object.assign(batch, { fitsNeighbours: true });
    }
  }
  for (const offsets of recoveries) await pending.keep(NAME, batchesAt(offsets));
  expect(valuesOf(await pending.read(NAME, offset(3))).join("")).toBe(supplied);
});

test("a copy that fails halfway leaves nothing behind for its retries to repeat", async () => {
  const disk = new MemoryDisk();
  const { pending, copies } = await start(disk);
  disk.onStep = (step) => {
    if (step.startsWith("write") && step.includes(logName(offset(40)))) throw new TidemarkError("DISK_FULL", "full");
  };
  async function* outOfOrder() {
    for (const at of [5000, 5001, 40, 41]) {
      const batch = Buffer.from(batchOf(["x"]));
      batch.writeUInt32BE(at, 4);
      yield batch;
    }
  }
  await expect(pending.keep(NAME, outOfOrder())).rejects.toThrow("cannot set aside");
  expect(await copies()).toEqual({ pending: 0, reported: "" });
});
