import { describe, expect, test } from "@jest/globals";
import { TidemarkError } from "#base/errors.ts";
import { FIRST_OFFSET, type LeaderEpoch, offset } from "#base/ids.ts";
import { type Disk, replaceFile } from "#ports/disk.ts";
import { CHECKPOINTS_NAME, decodeCheckpoints, encodeCheckpoints } from "../storage/directory/checkpoint-format.ts";
import { batchOf } from "../storage/testing/log-fixture.ts";
import { BLOCK_BYTES, commitsIn, walFileIdOf } from "../storage/wal/commit-format.ts";
import { nameOf, SMALL_WAL, SYNCED, WalDirectory } from "./testing/wal-directory.ts";

const SEGMENT = "orders-0/00000000000000000000.log";
const SECTOR_BYTES = 512;
const TORN = { incomplete: [0], torn: [0] };
const DAMAGED = { incomplete: [0], torn: [] };

const reportOf = ({ incomplete, torn }: WalDirectory): object => ({ incomplete, torn });
const contentOf = ({ disk }: WalDirectory, path: string): Buffer => Buffer.from(disk.contentOf(path)!);

/** What the disk has from now on. */
const change = (directory: WalDirectory, path: string, how: (bytes: Buffer) => Uint8Array): Promise<void> =>
  replaceFile(directory.disk, path, how(contentOf(directory, path)));

const withZeroTail = (bytes: Buffer): Buffer => Buffer.concat([bytes, Buffer.alloc(200)]);

/** Of the first sector that lies completely after the start of `text`. */
function sectorAfter(bytes: Buffer, text: string): [from: number, to: number] {
  const from = Math.ceil(bytes.indexOf(text) / SECTOR_BYTES) * SECTOR_BYTES;
  return [from, from + SECTOR_BYTES];
}

const zeroing = (text: string) => (bytes: Buffer) => bytes.fill(0, ...sectorAfter(bytes, text));
const flipping = (text: string) => (bytes: Buffer) =>
  bytes.fill(text.charCodeAt(0) ^ 1, bytes.indexOf(text), bytes.indexOf(text) + 1);
const long = (text: string): string => text.padEnd(1200, ".");

/** Partition 0 has three records, and no checkpoint says that they are synced. */
async function withoutWal(): Promise<WalDirectory> {
  const directory = new WalDirectory();
  directory.isEnabled = false;
  await directory.start();
  await directory.checkpoint();
  for (const text of ["first", "second", "third"]) await directory.append(0, long(text));
  return directory;
}

async function afterPowerLoss(directory: WalDirectory, path: string, how: (bytes: Buffer) => Uint8Array) {
  directory.crash({ losesPageCache: true });
  await change(directory, path, how);
  return reportOf(await directory.start());
}

describe("a segment", () => {
  const TEARS: [string, (bytes: Buffer) => Uint8Array, number][] = [
    ["a zero tail", withZeroTail, 3],
    ["a zeroed sector in the last batch", zeroing("third"), 2],
    ["a zeroed sector before an intact batch", zeroing("second"), 1],
    ["a missing end", (bytes) => bytes.subarray(0, -100), 2],
  ];

  test.each(TEARS)("with %s is torn after a power loss", async (_, tear, logEnd) => {
    const directory = await withoutWal();
    expect([await afterPowerLoss(directory, SEGMENT, tear), directory.logs[0]!.logEnd]).toEqual([TORN, logEnd]);
  });

  test("with a zero tail is torn although its checkpoint covers every record", async () => {
    const directory = await withoutWal();
    await directory.store.checkpoint([{ ...nameOf(0), log: directory.logs[0]!, highWatermark: offset(3) }]);
    expect(await afterPowerLoss(directory, SEGMENT, withZeroTail)).toEqual(TORN);
  });

  test.each([
    ["high watermark", { highWatermark: offset(3), syncedEnd: FIRST_OFFSET }],
    ["synced end", { highWatermark: FIRST_OFFSET, syncedEnd: offset(3) }],
  ])("with a zeroed sector below the checkpointed %s is damaged", async (_, ends) => {
    const directory = await withoutWal();
    await directory.folder.writeCheckpoints([["orders-0", { ...directory.folder.checkpointOf("orders-0")!, ...ends }]]);
    expect(await afterPowerLoss(directory, SEGMENT, zeroing("third"))).toEqual(DAMAGED);
  });

  test.each(["second", "third"])("with a flipped bit in the %s batch is damaged, despite a zero tail", async (text) => {
    const directory = await withoutWal();
    expect(await afterPowerLoss(directory, SEGMENT, (bytes) => withZeroTail(flipping(text)(bytes)))).toEqual(DAMAGED);
  });

  test("with a damaged range is damaged, despite a tear after it", async () => {
    const directory = await withoutWal();
    const report = await afterPowerLoss(directory, SEGMENT, (bytes) => withZeroTail(flipping("first")(bytes)));
    expect([report, directory.logs[0]!.damage.ranges]).toEqual([DAMAGED, [{ from: 0, to: 1 }]]);
  });

  test("with a zero tail is damaged after a process crash", async () => {
    const directory = await withoutWal();
    directory.crash({ losesPageCache: false });
    await change(directory, SEGMENT, withZeroTail);
    expect(reportOf(await directory.start())).toEqual(DAMAGED);
  });

  test.each<[string, (directory: WalDirectory) => Promise<void>]>([
    ["an I/O error mark", ({ folder }) => folder.markIoError()],
    ["a failure of its log", ({ store }) => store.markFailed(nameOf(0))],
  ])("with a zero tail is damaged after %s", async (_, fail) => {
    const directory = await withoutWal();
    await fail(directory);
    expect(await afterPowerLoss(directory, SEGMENT, withZeroTail)).toEqual(DAMAGED);
  });
});

describe("before the registration", () => {
  async function torn(): Promise<WalDirectory> {
    const directory = await withoutWal();
    await afterPowerLoss(directory, SEGMENT, withZeroTail);
    return directory;
  }

  test.each([true, false])(
    "a tear stays a tear after a crash that loses the page cache: %s",
    async (losesPageCache) => {
      const directory = await torn();
      directory.crash({ losesPageCache });
      expect(reportOf(await directory.start())).toEqual(TORN);
      await directory.folder.adopt("c1");
      expect(reportOf(directory)).toEqual({ incomplete: [], torn: [] });
    },
  );

  test.each([
    ["a tear stays a tear", withZeroTail, TORN],
    ["damage stays damage", flipping("third"), DAMAGED],
  ])("%s if the power fails at any step of recovery", async (_, fault, expected) => {
    for (let steps = 0, isInterrupted = true; isInterrupted; steps++) {
      const directory = await withoutWal();
      directory.crash({ losesPageCache: true });
      await change(directory, SEGMENT, fault);
      let left = steps;
      directory.disk.onStep = () => {
        if (left-- <= 0) throw new TidemarkError("DISK_FAILED", "killed at this step");
      };
      await directory.start().catch(() => undefined);
      isInterrupted = left < 0;
      directory.disk.onStep = () => undefined;
      await directory.losePower();
      expect([steps, reportOf(directory)]).toEqual([steps, expected]);
    }
  });

  test("a tear does not replace earlier damage", async () => {
    const directory = await withoutWal();
    await afterPowerLoss(directory, SEGMENT, flipping("third"));
    expect(await afterPowerLoss(directory, SEGMENT, withZeroTail)).toEqual(DAMAGED);
  });

  test("later damage replaces a tear", async () => {
    const directory = await torn();
    expect(await afterPowerLoss(directory, SEGMENT, flipping("third"))).toEqual(DAMAGED);
    await directory.losePower();
    expect(reportOf(directory)).toEqual(DAMAGED);
  });

  test("an I/O error replaces a tear", async () => {
    const directory = await torn();
    await directory.folder.markIoError();
    await directory.losePower();
    expect(reportOf(directory)).toEqual(DAMAGED);
  });

  test("a tear counts as damage after version 0.7.0 has written a checkpoint", async () => {
    const asOfOlderVersion = (bytes: Buffer): Buffer => {
      const { header, entries } = decodeCheckpoints(bytes);
      return Buffer.concat(encodeCheckpoints({ generation: header!.generation + 1, state: header!.state }, entries));
    };
    expect(await afterPowerLoss(await torn(), CHECKPOINTS_NAME, asOfOlderVersion)).toEqual(DAMAGED);
  });

  test("a tear counts as damage after version 0.7.0 has truncated the log further, without a checkpoint", async () => {
    const marker = contentOf(await torn(), "orders-0/damaged");
    const directory = await withoutWal();
    await replaceFile(directory.disk, "orders-0/damaged", marker);
    const withoutThird = (bytes: Buffer): Buffer => bytes.subarray(0, bytes.length - 1 - bytes.readInt32BE(8) - 11);
    expect([await afterPowerLoss(directory, SEGMENT, withoutThird), directory.logs[0]!.logEnd]).toEqual([DAMAGED, 2]);
  });
});

/** The writes that arrive during a stalled commit share the next one. */
const withStalledCommits = (disk: Disk, stall: () => Promise<void> | null): Disk => ({
  ...disk,
  async open(path, options) {
    const file = await disk.open(path, options);
    if (file === null || walFileIdOf(path) === null) return file;
    const sync = file.sync.bind(file);
    return Object.assign(file, { sync: () => Promise.resolve(stall()).then(() => sync()) });
  },
});

describe.each([
  ["in its first lap", 0],
  ["that has wrapped", 40],
])("a write-ahead log %s", (_, commits) => {
  const limits = { ...SMALL_WAL, ringBytesMax: 128 * 1024 };

  /** The last commit has two entries of partition 0. `before` is the ring without that commit. */
  async function withWal(
    writeEarlier = (directory: WalDirectory): Promise<void> => directory.append(0, long("earlier")),
  ): Promise<{ directory: WalDirectory; path: string; before: Buffer; acknowledged: number }> {
    const directory = new WalDirectory();
    let stall: Promise<void> | null = null;
    directory.wrapDisk = (disk) => withStalledCommits(disk, () => stall);
    await (await directory.start({ limits })).useWal();
    for (let count = 0; count < commits; count++) await directory.append(1, long("previous lap"));
    await writeEarlier(directory);
    const [path, log] = [(await directory.walFiles())[0]!, directory.logs[0]!];
    const acknowledged = log.logEnd;
    const { promise, resolve } = Promise.withResolvers<void>();
    stall = promise;
    for (const [partition, value] of [
      [1, "stalled"],
      [0, long("last")],
      [0, long("very last")],
    ] as const) {
      directory.logs[partition]!.appendAsLeader(batchOf([value]), { leaderEpoch: 0 as LeaderEpoch, nowMs: 0 });
      await directory.clock.advance(1);
    }
    const before = contentOf(directory, path);
    resolve();
    await directory.until(() => log.ackableEnd === log.logEnd);
    const sequences = commitsIn(contentOf(directory, path), walFileIdOf(path)!).map(({ sequence }) => sequence);
    expect(sequences.includes(1)).toBe(commits === 0);
    return { directory, path, before, acknowledged };
  }

  const reverting =
    (before: Buffer, [from, to]: [number, number]) =>
    (bytes: Buffer) =>
      bytes.fill(before.subarray(from, to), from, to);

  test("raises no alarm, whichever sectors of its last commit reach the disk", async () => {
    const reports = new Set<string>();
    for (let lost = 1; lost < 2 ** (BLOCK_BYTES / SECTOR_BYTES); lost += 3) {
      const { directory, path, before, acknowledged } = await withWal();
      const start = Math.floor(contentOf(directory, path).indexOf("last") / BLOCK_BYTES) * BLOCK_BYTES;
      await afterPowerLoss(directory, path, (bytes) => {
        for (let sector = 0, at = start; at < start + BLOCK_BYTES; sector++, at += SECTOR_BYTES) {
          if ((lost >> sector) & 1) reverting(before, [at, at + SECTOR_BYTES])(bytes);
        }
        return bytes;
      });
      reports.add(JSON.stringify(reportOf(directory)));
      expect(directory.logs[0]!.logEnd).toBeGreaterThanOrEqual(acknowledged);
    }
    expect([...reports].toSorted()).toEqual([JSON.stringify(TORN), JSON.stringify({ incomplete: [], torn: [] })]);
  });

  test("has a tear that a second power loss keeps", async () => {
    const { directory, path, before } = await withWal();
    await afterPowerLoss(directory, path, reverting(before, sectorAfter(contentOf(directory, path), "very last")));
    await directory.losePower();
    expect(reportOf(directory)).toEqual(TORN);
  });

  test.each<[string, (directory: WalDirectory) => Promise<void>]>([
    ["a checkpoint records that commit", (directory) => directory.checkpoint()],
    ["a later commit follows", (directory) => directory.append(1, "later")],
    ["the directory has an I/O error mark", ({ folder }) => folder.markIoError()],
  ])("with an invalid entry is damaged if %s", async (__, confirm) => {
    const { directory, path, before } = await withWal();
    const sector = sectorAfter(contentOf(directory, path), "very last");
    await confirm(directory);
    expect(await afterPowerLoss(directory, path, reverting(before, sector))).toEqual(DAMAGED);
  });

  test("with a flipped bit in an earlier commit is damaged, despite a torn last commit", async () => {
    const { directory, path } = await withWal();
    const both = (bytes: Buffer): Buffer => flipping("earlier")(zeroing("very last")(bytes));
    expect(await afterPowerLoss(directory, path, both)).toEqual(DAMAGED);
  });

  /** Too large for an entry, so it is synced in its segment. */
  const appendLarge = (directory: WalDirectory): Promise<void> => directory.append(0, "large".padEnd(3000, "."));

  test("proves with an intact entry of a torn commit that the batch before it was synced", async () => {
    const { directory, path, acknowledged } = await withWal(appendLarge);
    directory.crash({ losesPageCache: true });
    await change(directory, path, zeroing("very last"));
    await change(directory, SEGMENT, zeroing("large"));
    const { torn, logs } = await directory.start();
    expect([torn, logs[0]!.damage.ranges]).toEqual([[], [{ from: acknowledged - 1, to: acknowledged }]]);
  });

  test.each([
    [0, TORN],
    [1, DAMAGED],
  ])("whose first entry of a segment is torn notices if %i synced bytes are missing", async (lostBytes, expected) => {
    const { directory, path } = await withWal(async (one) => {
      one.logs[0]!.configure({ ...SYNCED, segmentBytes: 1 });
      await appendLarge(one);
      one.logs[0]!.configure(SYNCED);
    });
    directory.crash({ losesPageCache: true });
    await change(directory, path, zeroing("last"));
    const segment = (await directory.disk.list("orders-0")).filter((name) => name.endsWith(".log")).toSorted()[1];
    await change(directory, `orders-0/${segment}`, (bytes) => bytes.subarray(0, bytes.length - lostBytes));
    expect(reportOf(await directory.start())).toEqual(expected);
  });

  test("leaves a zero tail above its replayed entries a tear", async () => {
    const { directory } = await withWal();
    const { length } = contentOf(directory, SEGMENT);
    expect(await afterPowerLoss(directory, SEGMENT, (bytes) => Buffer.concat([bytes], length + 200))).toEqual(TORN);
  });

  test.each([false, true])("makes a zeroed sector below its entries damage; last commit torn: %s", async (isTorn) => {
    const { directory, path } = await withWal();
    directory.crash({ losesPageCache: true });
    if (isTorn) await change(directory, path, zeroing("very last"));
    await change(directory, SEGMENT, (bytes) => Buffer.alloc(bytes.length));
    await directory.start();
    expect([directory.torn, directory.incomplete.length + directory.logs[0]!.damage.ranges.length > 0]).toEqual([
      [],
      true,
    ]);
  });
});
