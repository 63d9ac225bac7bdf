import { expect, test } from "@jest/globals";
import { brokerId, controllerEpoch, type Incarnation } from "#base/ids.ts";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { MetadataFile } from "../control/metadata-file.ts";
import { type ImageUpdate, MetadataImage } from "../control/metadata-image.ts";
import {
  ACKNOWLEDGED,
  random,
  replaceAtRoot,
  restart,
  survivorsOn,
  withLiveEntries,
} from "../set-aside/testing/wal-restart.ts";
import { CHECKPOINTS_NAME, CHECKSUMS_NAME } from "../storage/directory/checkpoint-format.ts";
import { DataFolder } from "../storage/directory/data-folder.ts";
import { TOPIC_ID } from "../storage/testing/log-fixture.ts";
import { MemoryDisk } from "../storage/testing/memory-disk.ts";
import { BLOCK_BYTES } from "../storage/wal/commit-format.ts";
import { verifyBrokerDirectory } from "./offline-verification.ts";

/* Each way to damage a write-ahead log with live entries: what `tidemark verify` finds, and what the broker keeps. */

async function verify(disk: MemoryDisk) {
  const steps: string[] = [];
  disk.onStep = (step) => void steps.push(step);
  const { findings } = await verifyBrokerDirectory({ disk, clock: new FakeClock(), random });
  expect(steps).toEqual([]);
  return findings;
}

interface Ring {
  readonly content: Buffer;
  /** Of the second record, and of the block with its commit. */
  readonly at: number;
  readonly block: number;
  readonly older: Uint8Array;
}

const flipped = (content: Buffer, at: number): Buffer => content.fill(content[at]! ^ 1, at, at + 1);
const [FIRST, , THIRD] = ACKNOWLEDGED;

const DAMAGE: [name: string, damage: (ring: Ring) => Uint8Array | null, incomplete: number[], kept: unknown[]][] = [
  ["a flipped bit in a record", ({ content, at }) => flipped(content, at), [0], [FIRST, THIRD]],
  ["a flipped bit in a header", ({ content, block }) => flipped(content, block + 30), [], ACKNOWLEDGED],
  ["a zeroed block", ({ content, block }) => content.fill(0, block, block + BLOCK_BYTES), [0, 1], [FIRST, THIRD]],
  ["a truncated file", ({ content, block }) => content.subarray(0, block), [0, 1], [FIRST]],
  ["an empty file", () => new Uint8Array(), [0, 1], []],
  ["a missing file", () => null, [0, 1], []],
  ["an older file", ({ older }) => older, [0, 1], []],
];

test.each(DAMAGE)("%s is reported, and the intact entries are kept", async (_, damage, incomplete, kept) => {
  const { directory, disk, path, older } = await withLiveEntries();
  // An older file is evident once a checkpoint has recorded a later commit.
  await directory.folder.wal.checkpoint.saveWal();
  disk.crash({ losesPageCache: true });
  const content = Buffer.from(disk.contentOf(path)!);
  const at = content.indexOf(ACKNOWLEDGED[1]!);
  await replaceAtRoot(disk, path, damage({ content, at, block: at - (at % BLOCK_BYTES), older }));

  const problems = (await verify(disk)).filter((finding) => finding.path === path).map(({ problem }) => problem);
  expect(problems).toEqual(incomplete.map((partition) => expect.stringContaining(`orders-${partition} `)));
  expect((await restart(disk)).incomplete).toEqual(incomplete);
  const { inLog, inCopies } = await survivorsOn(disk);
  expect([...inLog, ...inCopies]).toEqual(kept);
});

test.each([
  ["segment", `orders-0/${"0".repeat(20)}.log`],
  ["partition directory", "orders-0"],
])("the live entries of a missing %s are set aside", async (_, path) => {
  const { disk } = await withLiveEntries();
  disk.crash({ losesPageCache: true });
  await disk.remove(path);
  expect(await verify(disk)).not.toEqual([]);
  expect((await restart(disk)).incomplete).toEqual([0]);
  expect(await survivorsOn(disk)).toEqual({ inLog: [], inCopies: ACKNOWLEDGED });
});

test("a write-ahead log without its checkpoints is a finding", async () => {
  const { disk, path } = await withLiveEntries();
  disk.crash({ losesPageCache: true });
  for (const name of [CHECKPOINTS_NAME, CHECKSUMS_NAME]) await replaceAtRoot(disk, name, null);
  expect(await verify(disk)).toContainEqual({ path, problem: expect.stringContaining("cannot be replayed") });
});

test("a damaged write-ahead log is a finding although the last process may have left its page cache", async () => {
  const { disk, path } = await withLiveEntries();
  disk.crash({ losesPageCache: false });
  const host = { bootId: "boot", device: "1", mountId: "1" };
  const folder = await DataFolder.open({ disk, random, clusterId: "c1", brokerId: brokerId(1), host });
  await folder.begin("last" as Incarnation);
  await replaceAtRoot(disk, path, null);
  expect(await verify(disk)).toContainEqual(expect.objectContaining({ path }));
});

/** Recovery learns from the stored metadata that the topic is synced. */
async function storeSyncedTopic(disk: MemoryDisk): Promise<void> {
  const topics = [{ topicId: TOPIC_ID, name: "orders", config: { "flush.messages": "1" }, partitionCount: 2 }];
  const rows = { brokers: [], topics, partitions: [], deletions: [], brokerConfigs: [] };
  const version = { controllerEpoch: controllerEpoch(1), sequence: 0 };
  const update: ImageUpdate = { kind: "snapshot", version, writer: "w", rows };
  const image = new MetadataImage();
  image.apply(update);
  await new MetadataFile(disk, image).save(update);
}

test.each([true, false])("a volume snapshot is intact, and opens (page cache lost: %s)", async (losesPageCache) => {
  const { disk } = await withLiveEntries();
  await storeSyncedTopic(disk);
  disk.crash({ losesPageCache });
  const snapshot = new MemoryDisk();
  for (const name of await disk.list("")) {
    const isDirectory = disk.contentOf(name) === null;
    if (isDirectory) await snapshot.makeFolder(name);
    const paths = isDirectory ? (await disk.list(name)).map((inner) => `${name}/${inner}`) : [name];
    for (const path of paths) await replaceAtRoot(snapshot, path, disk.contentOf(path));
  }
  expect(await verify(snapshot)).toEqual([]);
  expect((await restart(snapshot)).incomplete).toEqual([]);
  expect(await survivorsOn(snapshot)).toEqual({ inLog: ACKNOWLEDGED, inCopies: [] });
});
