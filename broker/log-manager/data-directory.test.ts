import { describe, expect, test } from "@jest/globals";
import { TidemarkError } from "#base/errors.ts";
import { brokerId, type Incarnation, leaderEpoch, offset, partitionIndex, topicId } from "#base/ids.ts";
import { silent } from "#base/logging.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { type Disk, replaceFile } from "#ports/disk.ts";
import type { HostIdentity } from "#ports/host-identity.ts";
import { LogFolders } from "./log-folders.ts";
import { DataFolder } from "../storage/directory/data-folder.ts";
import { checkDirectoryFiles } from "../storage/directory/directory-files.ts";
import { defaultLogConfig } from "../storage/log-config.ts";
import { encodePartitionMetadata } from "../storage/files/partition-metadata.ts";
import { batchOf, seededRandom, TOPIC_ID } from "../storage/testing/log-fixture.ts";
import { MemoryDisk } from "../storage/testing/memory-disk.ts";

const HOST: HostIdentity = { bootId: "boot", device: "1", mountId: "7", superblockId: "ext4:1", directoryId: "2" };
const LOG_STARTS = "log-start-offset-checkpoint";
const CANARY = "older-versions-delete";
const FILES = [
  "checkpoints",
  "checkpoints.crc",
  "meta.properties",
  "recovery-point-offset-checkpoint",
  LOG_STARTS,
  "replication-offset-checkpoint",
  "clean-stop",
  "t-0/partition.metadata",
];
const nameOf = (partition: number) => ({ topic: "t", topicId: TOPIC_ID, partition: partitionIndex(partition) });
const INTACT = { start: 2, end: 5, highWatermark: 4, isStartConfirmed: true, isDamaged: false };

/** A data directory, and the processes that run in it one after the other. */
class Directory {
  readonly disk = new MemoryDisk();
  readonly clock = new FakeClock();
  /** Reads of these paths, and of everything below them, fail with an I/O error until the path is replaced. */
  readonly unreadable = new Set<string>();
  /** So many of these reads fail before all paths are readable again. */
  readErrorsLeft = Number.POSITIVE_INFINITY;
  warnings: string[] = [];
  #processes = 0;

  /** Two partitions that are `INTACT`, stopped cleanly. */
  static async written(): Promise<Directory> {
    const directory = new Directory();
    const { logs, stop } = await directory.start();
    const closed = [];
    for (const partition of [0, 1]) {
      const { log } = await logs.open(nameOf(partition), defaultLogConfig);
      for (const value of "abcde") log.appendAsLeader(batchOf([value]), { leaderEpoch: leaderEpoch(0), nowMs: 0 });
      log.advanceLogStart(offset(INTACT.start));
      await log.close();
      closed.push({ ...nameOf(partition), log, highWatermark: offset(INTACT.highWatermark) });
    }
    await logs.checkpoint(closed);
    await stop();
    return directory;
  }

  async start({ host = HOST, clusterId = "c1" } = {}) {
    this.disk.crash({ losesPageCache: false });
    this.warnings = [];
    const incarnation = `process${++this.#processes}` as Incarnation;
    const logger = { ...silent, warn: (line: string) => void this.warnings.push(line) };
    const ports = { disk: this.#mount(), clock: this.clock, logger, random: seededRandom(this.#processes) };
    const folder = await DataFolder.open({ ...ports, clusterId, brokerId: brokerId(1), host, path: "/data" });
    const logs = new LogFolders(ports, folder);
    const stored = await logs.recover(() => defaultLogConfig);
    await folder.begin(incarnation);
    const found = stored.map(({ log, highWatermark, isStartConfirmed, isDamaged }) => {
      return { start: log.logStart, end: log.logEnd, highWatermark, isStartConfirmed, isDamaged };
    });
    return { folder, logs, stored, found, stop: () => folder.markCleanStop(incarnation) };
  }

  text(path: string): string {
    return Buffer.from(this.disk.contentOf(path)!).toString();
  }

  edit(path: string, from: string | RegExp, to: string): Promise<void> {
    expect(this.text(path)).toMatch(from);
    return replaceFile(this.disk, path, Buffer.from(this.text(path).replace(from, to)));
  }

  /** What version 0.1.0 does to the top of the directory between its start and a clean stop. */
  async runOlderVersion(): Promise<void> {
    await this.disk.remove(CANARY);
    await replaceFile(this.disk, "clean-stop", Buffer.from("older\n"));
  }

  #mount(): Disk {
    const disk = this.disk.mount();
    const checked = <T>(path: string, read: () => Promise<T>): Promise<T> =>
      this.unreadable.has(path) && this.readErrorsLeft-- > 0
        ? Promise.reject(new TidemarkError("DISK_FAILED", `${path}: EIO`))
        : read();
    return {
      ...disk,
      readFile: (path) => checked(path, () => disk.readFile(path)),
      list: (path) => checked(path, () => disk.list(path)),
      rename: (from, to) => {
        for (const path of [from, to]) this.unreadable.delete(path);
        return disk.rename(from, to);
      },
    };
  }
}

type Damage = (directory: Directory, file: string) => unknown;

const flips = (file: string, directory: Directory): Damage[] =>
  Array.from(directory.disk.contentOf(file)!.keys())
    .filter((at) => at < 40 || at % 7 === 0)
    .map(
      (at): Damage =>
        (one) =>
          (one.disk.contentOf(file)![at]! ^= 1 << (at % 8)),
    );

const OTHER_DAMAGE: readonly Damage[] = [
  ({ disk }, file) => disk.remove(file),
  ({ disk }, file) => replaceFile(disk, file, new Uint8Array()),
  ({ disk }, file) => replaceFile(disk, file, disk.contentOf(file)!.slice(0, -30)),
  ({ unreadable }, file) => unreadable.add(file),
];

test.each(FILES)("any damage to %s costs nothing, and is repaired", async (file) => {
  const directory = await Directory.written();
  const first = await directory.start();
  await first.stop();
  for (const [index, damage] of [...flips(file, directory), ...OTHER_DAMAGE].entries()) {
    await damage(directory, file);
    const { folder, found, stop } = await directory.start();
    directory.unreadable.clear();
    expect([index, found, folder.unreported, folder.storageId]).toEqual([
      index,
      [INTACT, INTACT],
      [],
      first.folder.storageId,
    ]);
    await folder.adopt("c1");
    await stop();
    expect([index, await checkDirectoryFiles(directory.disk)]).toEqual([index, []]);
  }
});

test.each(FILES.slice(0, -2))("an older copy of %s is not used", async (file) => {
  const directory = await Directory.written();
  const older = directory.disk.contentOf(file)!.slice();
  const { logs, stored } = await directory.start();
  for (const { log } of stored) {
    log.advanceLogStart(offset(3));
    await log.flush();
  }
  await logs.checkpoint(stored);
  await replaceFile(directory.disk, file, older);
  expect((await directory.start()).found).toEqual([0, 1].map(() => ({ ...INTACT, start: 3 })));
});

test("a power failure at any step of a checkpoint leaves the old or the new one", async () => {
  for (let steps = 0, isDone = false; !isDone; steps++) {
    const directory = await Directory.written();
    const { logs, stored } = await directory.start();
    let left = steps;
    directory.disk.onStep = () => {
      if (left-- <= 0) throw new Error("power failure");
    };
    const raised = stored.map((one) => ({ ...one, highWatermark: offset(5) }));
    isDone = await logs.checkpoint(raised).then(
      () => true,
      () => false,
    );
    directory.disk.onStep = () => undefined;
    directory.disk.crash({ losesPageCache: true, random: seededRandom(steps) });
    const { found } = await directory.start();
    const expected = { ...INTACT, highWatermark: isDone || found[0]!.highWatermark === 5 ? 5 : 4 };
    expect(found).toEqual([expected, expected]);
  }
});

describe("with both copies of a checkpoint damaged", () => {
  const UNKNOWN = { start: 0, end: 5, highWatermark: 0, isStartConfirmed: true, isDamaged: true };

  test("only that partition is incomplete, and it hides nothing by the damaged log start", async () => {
    const directory = await Directory.written();
    await directory.edit("checkpoints", /(t-1 \w+ 5) 2/, "$1 3");
    await directory.edit(LOG_STARTS, "t 1 2", "t 1 3");
    expect((await directory.start()).found).toEqual([INTACT, UNKNOWN]);
  });

  test("lost checksums do not pass for an older version, and are reported until a registration", async () => {
    const directory = await Directory.written();
    for (const file of ["checkpoints", "checkpoints.crc", CANARY]) await directory.disk.remove(file);
    await directory.edit(LOG_STARTS, "t 1 2", "t 1 3");
    expect((await directory.start()).found).toEqual([UNKNOWN, UNKNOWN]);
    const { folder } = await directory.start();
    expect(folder.unreported).toHaveLength(2);
    await folder.adopt("c1");
    expect((await directory.start()).folder.unreported).toEqual([]);
  });
});

describe("after an older version", () => {
  test("its checkpoints are used as unverified, and no damage is reported", async () => {
    const directory = await Directory.written();
    await directory.runOlderVersion();
    await directory.edit(LOG_STARTS, "t 1 2", "t 1 3");
    await directory.edit("replication-offset-checkpoint", "t 1 4", "t 1 5");
    const changed = { ...INTACT, start: 3, highWatermark: 5, isStartConfirmed: false };
    for (let start = 0; start < 2; start++) {
      const { found, folder } = await directory.start();
      expect([found, directory.warnings]).toEqual([[{ ...INTACT, highWatermark: 0 }, changed], []]);
      expect(folder.predecessors[0]).toEqual({ incarnation: "older" });
    }
  });

  test("a log start above everything that was committed is damage", async () => {
    const directory = await Directory.written();
    await directory.runOlderVersion();
    await directory.edit(LOG_STARTS, "t 1 2", "t 1 6");
    expect((await directory.start()).found[1]).toMatchObject({ start: 0, isDamaged: true });
  });

  test("the topic id of a log whose offsets have not changed can still be restored", async () => {
    const directory = await Directory.written();
    await directory.runOlderVersion();
    await directory.disk.remove("t-1/partition.metadata");
    expect((await directory.start()).found.map(({ end }) => end)).toEqual([5, 5]);
  });

  test("a lost canary is no evidence of one", async () => {
    const directory = await Directory.written();
    await directory.disk.remove(CANARY);
    await directory.edit(LOG_STARTS, "t 1 2", "t 1 3");
    expect((await directory.start()).found).toEqual([INTACT, INTACT]);
    // After a crash, only the controller knows which version ran: it gets no process that it could recognize.
    await directory.disk.remove(CANARY);
    await directory.edit(LOG_STARTS, "t 1 2", "t 1 3");
    const { found, folder } = await directory.start();
    expect([found[1]!.isStartConfirmed, folder.predecessors]).toEqual([false, [{ incarnation: null }]]);
  });
});

describe("meta.properties", () => {
  test("is not needed to reject the directory of another cluster", async () => {
    const directory = await Directory.written();
    await replaceFile(directory.disk, "meta.properties", new Uint8Array());
    await expect(directory.start({ clusterId: "c2" })).rejects.toMatchObject({ code: "FOLDER_OF_ANOTHER_CLUSTER" });
  });

  test("without any other copy needs one command, which keeps the logs", async () => {
    const directory = await Directory.written();
    for (const file of ["checkpoints", "checkpoints.crc", CANARY]) await directory.disk.remove(file);
    await replaceFile(directory.disk, "meta.properties", new Uint8Array());
    await expect(directory.start()).rejects.toThrow("run: rm '/data/meta.properties'");
    await directory.disk.remove("meta.properties");
    expect((await directory.start()).found.map(({ end }) => end)).toEqual([5, 5]);
  });
});

describe("earlier processes", () => {
  test.each<[string, Partial<HostIdentity>, boolean]>([
    ["a new container", { mountId: "8" }, true],
    ["a remount with the same mount id", { superblockId: "ext4:2" }, false],
    ["a reboot", { bootId: "other" }, false],
  ])("and their page cache after %s, also behind a process that never registered", async (_, other, isKept) => {
    const directory = new Directory();
    await directory.start();
    const host = { ...HOST, ...other };
    expect((await directory.start({ host })).folder.hasPageCache).toBe(isKept);
    const { folder } = await directory.start({ host });
    expect(folder.predecessors.slice(-2)).toEqual([
      { incarnation: "process1", hasPageCache: isKept },
      { incarnation: "process2", hasPageCache: true },
    ]);
  });

  test("include the registered one, however many have started since", async () => {
    const directory = new Directory();
    const { folder, stop } = await directory.start();
    await folder.adopt("c1");
    await stop();
    for (let count = 0; count < 30; count++) await directory.start();
    const { predecessors } = (await directory.start()).folder;
    expect([predecessors[0]!.incarnation, predecessors.length]).toEqual(["process1", 16]);
  });

  test("are unknown in a copy that was taken while one ran", async () => {
    const directory = new Directory();
    await directory.start();
    expect((await directory.start({ host: { ...HOST, directoryId: "3" } })).folder.predecessors).toEqual([]);
  });

  test("are unknown after an I/O error, also if io-error is lost", async () => {
    const directory = new Directory();
    await (await directory.start()).folder.markIoError();
    await directory.disk.remove("io-error");
    expect((await directory.start()).folder.predecessors).toEqual([]);
  });

  test("do not make a crash look clean with their old clean-stop", async () => {
    const directory = await Directory.written();
    await directory.start();
    await replaceFile(directory.disk, "clean-stop", Buffer.from("process1\n"));
    expect((await directory.start()).folder.cleanStopOf).toBeNull();
  });
});

describe("a partition directory", () => {
  const reported = [{ topicId: TOPIC_ID, partition: 1 }];

  test("that has vanished, or that holds another topic, is reported", async () => {
    const other = encodePartitionMetadata(topicId("f".repeat(32)));
    const damages = [
      (disk: Disk) => disk.remove("t-1"),
      (disk: Disk) => replaceFile(disk, "t-1/partition.metadata", other),
    ];
    for (const damage of damages) {
      const directory = await Directory.written();
      await damage(directory.disk);
      const { folder, stored } = await directory.start();
      expect([folder.unreported, stored.filter((one) => one.topicId === TOPIC_ID).length]).toEqual([reported, 1]);
    }
  });

  test("that cannot be read is replaced only if the error lasts and another replica has its records", async () => {
    const directory = await Directory.written();
    directory.unreadable.add("t-1");
    const { folder, logs, found } = await directory.start();
    expect([found, folder.unreported]).toEqual([[INTACT], reported]);
    const open = (mayDiscard: boolean) => logs.open(nameOf(1), defaultLogConfig, { mayDiscard });
    await expect(open(true)).rejects.toMatchObject({ code: "LOG_CORRUPT" });
    await directory.clock.advance(30_000);
    await expect(open(false)).rejects.toMatchObject({ code: "LOG_CORRUPT" });
    expect(await directory.disk.list("t-1")).toContain("00000000000000000000.log");
    expect((await open(true)).log.logEnd).toBe(0);
  });

  test.each([
    ["checkpoints", "t-1/partition.metadata"],
    ["t-1/partition.metadata", "checkpoints"],
  ])("keeps its topic id if five reads of %s fail and %s is lost", async (failing, lost) => {
    const directory = await Directory.written();
    for (const path of [lost, "closed-logs"]) await directory.disk.remove(path);
    directory.unreadable.add(failing);
    directory.readErrorsLeft = 5;
    expect((await directory.start()).found.map(({ end }) => end)).toEqual([INTACT.end, INTACT.end]);
  });

  test("keeps its topic id if both partition.metadata and the checkpoints are lost", async () => {
    const directory = await Directory.written();
    for (const path of ["t-1/partition.metadata", "checkpoints", "closed-logs"]) await directory.disk.remove(path);
    expect((await directory.start()).found).toEqual([INTACT, INTACT]);
  });

  test("that is opened late gets its topic id restored", async () => {
    const directory = await Directory.written();
    await directory.disk.remove("t-1/partition.metadata");
    directory.unreadable.add("t-1");
    const { logs } = await directory.start();
    directory.unreadable.clear();
    expect((await logs.open(nameOf(1), defaultLogConfig)).log.logEnd).toBe(INTACT.end);
  });

  test("without a checkpoint or leader epochs reports its lost first segment as damage", async () => {
    const directory = new Directory();
    const { log } = await (await directory.start()).logs.open(nameOf(0), { ...defaultLogConfig, segmentBytes: 100 });
    for (const value of "abc") log.appendAsLeader(batchOf([value]), { leaderEpoch: leaderEpoch(0), nowMs: 0 });
    await log.close();
    for (const name of await directory.disk.list("t-0"))
      if (/^(leader-epoch|0+\.)/.test(name)) await directory.disk.remove(`t-0/${name}`);
    const [stored] = (await directory.start()).stored;
    expect([stored!.log.logStart, stored!.log.damage.ranges]).toEqual([0, [{ from: 0, to: 1 }]]);
  });

  /** Three segments of one record each, checkpointed by a process that then crashes. */
  async function withSegments({ logStart }: { logStart: number }): Promise<Directory> {
    const directory = new Directory();
    const { logs } = await directory.start();
    const { log } = await logs.open(nameOf(0), { ...defaultLogConfig, segmentBytes: 100, fileDeleteDelayMs: 0 });
    for (const value of "abc") log.appendAsLeader(batchOf([value]), { leaderEpoch: leaderEpoch(0), nowMs: 0 });
    log.advanceLogStart(offset(logStart));
    await log.flush();
    await logs.checkpoint([{ ...nameOf(0), log, highWatermark: offset(3) }]);
    await log.removeSegmentsBelow(offset(logStart));
    await log.close();
    return directory;
  }

  test("reports its lost first segment as damage although an older version may have run", async () => {
    const directory = await withSegments({ logStart: 0 });
    for (const path of [CANARY, "t-0/00000000000000000000.log"]) await directory.disk.remove(path);
    const [stored] = (await directory.start()).stored;
    expect([stored!.log.logStart, stored!.log.damage.ranges]).toEqual([0, [{ from: 0, to: 1 }]]);
  });

  test("does not report deleted segments as damage if both checkpoints are lost", async () => {
    const directory = await withSegments({ logStart: 2 });
    for (const path of ["checkpoints", "checkpoints.crc"]) await directory.disk.remove(path);
    const [stored] = (await directory.start()).stored;
    expect([stored!.log.logStart, stored!.log.damage.ranges]).toEqual([2, []]);
  });

  test("counts as opened after a crash, although the last process with a clean stop could not open it", async () => {
    const directory = await Directory.written();
    directory.unreadable.add("t-1");
    await (await directory.start()).stop();
    directory.unreadable.clear();
    await directory.start();
    directory.disk.crash({ losesPageCache: false });
    const options = { clusterId: "c1", brokerId: brokerId(1), host: HOST, path: "/data", random: seededRandom(0) };
    const folder = await DataFolder.open({ disk: directory.disk.mount(), ...options });
    expect(folder.wasOpened("t-1")).toBe(true);
  });

  test("that is opened late and has lost records gets a lower high watermark before any append", async () => {
    const directory = await Directory.written();
    directory.unreadable.add("t-1");
    const { logs } = await directory.start();
    directory.unreadable.clear();
    for (const name of await directory.disk.list("t-1"))
      if (name.startsWith("0")) await directory.disk.remove(`t-1/${name}`);
    await logs.open(nameOf(1), defaultLogConfig);
    expect(directory.text("replication-offset-checkpoint")).toContain("t 1 2\n");
  });

  test.each(["before", "after"])("that is opened %s the registration reports its damage only once", async (when) => {
    const directory = await Directory.written();
    directory.unreadable.add("t-1");
    const { folder, logs } = await directory.start();
    directory.unreadable.clear();
    await replaceFile(directory.disk, "t-1/damaged", new Uint8Array(1));
    if (when === "after") await folder.adopt("c1");
    expect((await logs.open(nameOf(1), defaultLogConfig)).isDamaged).toBe(true);
    expect((await directory.disk.list("t-1")).includes("damaged")).toBe(when === "before");
    if (when === "before") await folder.adopt("c1");
    expect((await directory.start()).folder.unreported).toEqual([]);
  });
});

test("a running broker rewrites a damaged file", async () => {
  const directory = await Directory.written();
  const { folder } = await directory.start();
  directory.disk.corrupt(LOG_STARTS, 8);
  expect(await folder.repairFiles()).toMatchObject([{ file: LOG_STARTS }]);
  expect(await folder.repairFiles()).toEqual([]);
});

describe("the last deleted record", () => {
  const lastDeleted = { epoch: leaderEpoch(0), endOffset: offset(INTACT.start) };

  async function checkpointed(record = lastDeleted): Promise<Directory> {
    const directory = await Directory.written();
    const { logs, stored } = await directory.start();
    const start = { toStore: offset(INTACT.start), isConfirmed: true, lastDeleted: record };
    await logs.checkpoint([{ ...stored[0]!, start }]);
    return directory;
  }

  const foundIn = async (directory: Directory) => (await directory.start()).stored.map((one) => one.lastDeleted);

  test("outlasts a power loss and further restarts", async () => {
    const directory = await checkpointed();
    directory.disk.crash({ losesPageCache: true });
    await directory.start();
    expect(await foundIn(directory)).toEqual([lastDeleted, undefined]);
  });

  test("keeps the offset from which only the follower has deleted records", async () => {
    const expired = { ...lastDeleted, followerOnlyFrom: offset(0) };
    expect(await foundIn(await checkpointed(expired))).toEqual([expired, undefined]);
  });

  test("ends at the stored log start, if a later deletion was not yet synced", async () => {
    const directory = await checkpointed({ ...lastDeleted, endOffset: offset(INTACT.start + 1) });
    expect(await foundIn(directory)).toEqual([lastDeleted, undefined]);
  });

  test("is unknown after damage to its line, which costs nothing else", async () => {
    const directory = await checkpointed();
    await directory.edit("checkpoints", '["t-0",0,2]', '["t-0",1,2]');
    const { stored, found } = await directory.start();
    expect([stored[0]!.lastDeleted, found]).toEqual([undefined, [INTACT, INTACT]]);
  });

  test("is unknown after version 0.1.0 has run", async () => {
    const directory = await checkpointed();
    await directory.runOlderVersion();
    expect(await foundIn(directory)).toEqual([undefined, undefined]);
  });
});
