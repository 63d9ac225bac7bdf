import { assert } from "#base/assert.ts";
import { brokerId, leaderEpoch } from "#base/ids.ts";
import { silent } from "#base/logging.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { LogFolders } from "../../log-manager/log-folders.ts";
import { nameOf, SMALL_WAL, SYNCED, WalDirectory } from "../../log-manager/testing/wal-directory.ts";
import { DataFolder } from "../../storage/directory/data-folder.ts";
import type { PartitionLog } from "../../storage/partition-log.ts";
import { valuesOf } from "../../storage/testing/log-fixture.ts";
import type { MemoryDisk } from "../../storage/testing/memory-disk.ts";
import { Scheduler } from "../../tasks/scheduler.ts";
import { segmentName } from "../copy-files.ts";
import { directoryOf, parseDirectory } from "../copy-name.ts";
import { type Cursor, readPage } from "../copy-reader.ts";
import { SetAsideRecords } from "../set-aside-records.ts";
import { askingLog } from "./leader-responses.ts";

const ME = brokerId(1);
let idCount = 0;
export const random = { next: () => 0, id: () => (++idCount).toString(16).padStart(32, "a") };
export const ACKNOWLEDGED = ["first", "second", "third"];

/** Only the write-ahead log has made the ACKNOWLEDGED records of partition 0 durable, each with one commit. */
export async function withLiveEntries() {
  // Large enough that no segment is synced to make room.
  const limits = { ...SMALL_WAL, ringBytesMax: 128 * 1024 };
  const directory = await (await new WalDirectory().start({ limits })).useWal();
  await directory.checkpoint();
  const [path] = await directory.walFiles();
  const older = directory.disk.contentOf(path!)!.slice();
  const from = directory.logs[0]!.logEnd;
  for (const value of ACKNOWLEDGED) await directory.append(0, value);
  return { directory, disk: directory.disk, path: path!, older, from };
}

/** Durably replaces a file of the data directory; null removes it. */
export async function replaceAtRoot(disk: MemoryDisk, path: string, content: Uint8Array | null): Promise<void> {
  await disk.remove(path);
  const file = content && (await disk.open(path, { create: true }));
  await file?.write([content!], 0);
  await file?.sync();
  await file?.close();
  await disk.syncFolder("");
}

/** Starts a broker's storage, with its set-aside records, after a reboot. */
export async function restart(disk: MemoryDisk) {
  const clock = new FakeClock();
  const ports = { disk: disk.mount(), clock, logger: silent, random };
  const rows: PartitionRow[] = [];
  const logs: PartitionLog[] = [];
  const setAside = new SetAsideRecords({
    ...ports,
    me: ME,
    cluster: { topic: () => undefined, partition: (_, partition) => rows[partition], isDeleted: () => false },
    ask: askingLog(() => undefined),
    replicaOf: (_, partition) => {
      const [log, damageReport] = [logs[partition], { ...nameOf(partition), ranges: [] }];
      return log && { log, alignedEpoch: rows[partition]!.leaderEpoch, isClosed: false, damageReport };
    },
    tasks: new Scheduler(clock),
    retentionOf: () => null,
    onFirstCopy: () => undefined,
    onBug: (error) => assert(false, String(error)),
  });
  const host = { bootId: random.id(), device: "1", mountId: "1" };
  const folder = await DataFolder.open({ ...ports, host, clusterId: "c1", brokerId: ME });
  const store = new LogFolders({ ...ports, setAside }, folder);
  await setAside.load();
  for (const { partition, log } of await store.recover(() => SYNCED)) logs[partition] = log;
  await folder.begin();
  return {
    clock,
    store,
    logs,
    setAside,
    incomplete: folder.unreported.map(({ partition }) => partition).toSorted((one, other) => one - other),
    /** Both replicas are in sync in this leader epoch, so the pending copies are judged. */
    becomeInSync: async (epoch: number): Promise<void> => {
      const lists = { replicas: [ME], isr: [ME], adding: [], removing: [], removed: [] };
      for (const at of [0, 1]) {
        rows[at] = { ...nameOf(at), ...lists, leaderEpoch: leaderEpoch(epoch) } as unknown as PartitionRow;
      }
      setAside.pending.start();
      for (let step = 0; step < 20; step++) await clock.advance(200);
    },
  };
}

/** The ACKNOWLEDGED records in the segment of partition 0, and in all copies, pending or reported. */
export async function survivorsOn(disk: MemoryDisk): Promise<{ inLog: string[]; inCopies: string[] }> {
  const segment = Buffer.from(disk.contentOf(`orders-0/${segmentName(0)}`) ?? []);
  const copied: unknown[] = [];
  for (const name of (await disk.list("")).flatMap((entry) => parseDirectory(entry) ?? [])) {
    let cursor: Cursor | null = null;
    do {
      const page = await readPage(disk, directoryOf(name), cursor);
      copied.push(...valuesOf([page!.records]));
      cursor = page!.next;
    } while (cursor !== null);
  }
  return {
    inLog: ACKNOWLEDGED.filter((value) => segment.includes(value)),
    inCopies: ACKNOWLEDGED.filter((value) => copied.includes(value)),
  };
}
