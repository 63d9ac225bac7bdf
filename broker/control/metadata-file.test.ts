import { expect, test } from "@jest/globals";
import { controllerEpoch, partitionEpoch, partitionIndex } from "#base/ids.ts";
import { silent } from "#base/logging.ts";
import type { MetadataRows } from "#contract/rows.ts";
import { replaceFile } from "#ports/disk.ts";
import { rowWith } from "../../controller/machine/testing/rows.ts";
import { MemoryDisk } from "../storage/testing/memory-disk.ts";
import { checkMetadataFiles, MetadataFile } from "./metadata-file.ts";
import { type ImageUpdate, MetadataImage } from "./metadata-image.ts";

const JOURNAL = "metadata.journal";

/** The first partitions of one topic, changed by the commit of that number. */
function updateOf(kind: ImageUpdate["kind"], { sequence = 0, count = 1 }): ImageUpdate {
  const partitions = Array.from({ length: count }, (_, at) =>
    rowWith({ partition: partitionIndex(at), partitionEpoch: partitionEpoch(sequence) }),
  );
  const topics =
    kind === "snapshot" ? [{ topicId: rowWith().topicId, name: "t", config: {}, partitionCount: count }] : [];
  const rows: MetadataRows = { brokers: [], topics, partitions, deletions: [], brokerConfigs: [] };
  return { kind, version: { controllerEpoch: controllerEpoch(1), sequence }, writer: `w${sequence}`, rows };
}

async function brokerWith(count: number) {
  const disk = new MemoryDisk();
  const image = new MetadataImage();
  const file = new MetadataFile(disk, image);
  const tell = (update: ImageUpdate): Promise<void> => {
    image.apply(update);
    return file.save(update);
  };
  await tell(updateOf("snapshot", { count }));
  const nextProcess = async (): Promise<ImageUpdate> => {
    const next = new MetadataFile(disk, new MetadataImage());
    await next.load();
    return next.newest.asUpdate();
  };
  return { disk, image, file, tell, nextProcess, journalBytes: () => disk.contentOf(JOURNAL)?.length ?? 0 };
}

test.each([10, 2500])("the next process has the image of %d partitions, and knows who made it", async (count) => {
  const { image, tell, nextProcess } = await brokerWith(count);
  await Promise.all(
    (["delta", "catchUp", "delta"] as const).map((kind, at) => tell(updateOf(kind, { sequence: at + 1 }))),
  );
  expect(await nextProcess()).toEqual({ ...image.asUpdate(), writer: "w2" });
});

test("a change of a large image writes little, and the journal does not grow for ever", async () => {
  const { image, tell, nextProcess, journalBytes } = await brokerWith(2500);
  const before = journalBytes();
  await tell(updateOf("delta", { sequence: 1 }));
  expect(journalBytes() - before).toBeLessThan(400);
  for (let sequence = 2; sequence < 20; sequence++) await tell(updateOf("delta", { sequence, count: 2500 }));
  expect(journalBytes()).toBeLessThan(before * 8);
  expect(await nextProcess()).toEqual(image.asUpdate());
});

test("an update that a crash has cut off counts for nothing", async () => {
  const { disk, image, tell, nextProcess, journalBytes } = await brokerWith(1200);
  const [before, beforeBytes] = [JSON.stringify(image.asUpdate()), journalBytes()];
  await tell(updateOf("delta", { sequence: 1, count: 1200 }));
  for (let end = journalBytes() - 1; end > beforeBytes; end -= 1499) {
    await replaceFile(disk, JOURNAL, disk.contentOf(JOURNAL)!.slice(0, end));
    expect(JSON.stringify(await nextProcess())).toBe(before);
  }
});

test("damage behind the snapshot is told, and the updates before it count", async () => {
  const { disk, tell, journalBytes } = await brokerWith(600);
  await tell(updateOf("delta", { sequence: 1 }));
  const damageAt = journalBytes() + 50;
  for (const sequence of [2, 3]) await tell(updateOf("delta", { sequence }));
  disk.corrupt(JOURNAL, damageAt);
  const warnings: string[] = [];
  const next = new MetadataFile(disk, new MetadataImage());
  await next.load({ ...silent, warn: (line) => void warnings.push(line) });
  expect([next.newest.version?.sequence, warnings]).toEqual([1, [expect.stringContaining("metadata is damaged")]]);
});

test("a clean stop leaves a journal without updates", async () => {
  const { image, file, tell, nextProcess, journalBytes } = await brokerWith(600);
  await tell(updateOf("delta", { sequence: 1, count: 600 }));
  const before = journalBytes();
  await file.close();
  expect(journalBytes()).toBeLessThan(before);
  expect(await nextProcess()).toEqual(image.asUpdate());
});

test("a journal whose snapshot is damaged is not used, and one that was removed is created again", async () => {
  const { disk, image, tell, nextProcess } = await brokerWith(600);
  disk.corrupt(JOURNAL, 100);
  const next = new MetadataFile(disk, new MetadataImage());
  expect([await next.load(), next.wasDamaged, next.newest.version]).toEqual([null, true, null]);
  await next.close();
  await disk.remove(JOURNAL);
  await tell(updateOf("delta", { sequence: 1 }));
  expect(await nextProcess()).toEqual(image.asUpdate());
});

test("an image that has grown large is stored only in the journal, also after a clean stop", async () => {
  const { disk, file, tell } = await brokerWith(10);
  await tell(updateOf("snapshot", { sequence: 1, count: 600 }));
  await file.close();
  expect(await disk.list("")).toEqual([JOURNAL]);
});

test("a running broker removes a damaged metadata.json beside its journal", async () => {
  const { disk, image, file, nextProcess } = await brokerWith(600);
  await replaceFile(disk, "metadata.json", Buffer.from("damaged"));
  expect(await file.repair()).toMatchObject([{ file: "metadata.json" }]);
  expect([await file.repair(), await nextProcess()]).toEqual([[], image.asUpdate()]);
});

test("a metadata.json that is newer than the journal takes precedence", async () => {
  const { disk, nextProcess } = await brokerWith(600);
  const { version, rows } = updateOf("snapshot", { sequence: 5, count: 700 });
  await replaceFile(disk, "metadata.json", Buffer.from(JSON.stringify({ version, rows })));
  expect(await nextProcess()).toEqual({ kind: "snapshot", version, rows, writer: undefined });
});

test("no flipped bit of metadata.json goes unnoticed, or passes for the file of an older version", async () => {
  const { disk } = await brokerWith(1);
  const content = disk.contentOf("metadata.json")!;
  for (let at = 0; at < content.length; at++) {
    content[at]! ^= 1 << (at % 8);
    const next = new MetadataFile(disk, new MetadataImage());
    expect([at, await next.load(), next.wasDamaged]).toEqual([at, null, true]);
    content[at]! ^= 1 << (at % 8);
  }
  expect(await checkMetadataFiles(disk)).toEqual([]);
});

test("the file of an older version is unverified, and a clean stop does not give it a checksum", async () => {
  const { disk } = await brokerWith(600);
  const { version, rows } = updateOf("snapshot", { sequence: 5, count: 700 });
  await replaceFile(disk, "metadata.json", Buffer.from(JSON.stringify({ version, rows })));
  for (let start = 0; start < 2; start++) {
    const next = new MetadataFile(disk, new MetadataImage());
    await next.load();
    expect([next.newest.version, next.isVerified, next.wasDamaged]).toEqual([version, false, false]);
    await next.close();
  }
});

test.each([
  ["metadata.json", 10],
  [JOURNAL, 600],
])("a running broker rewrites a damaged %s", async (name, count) => {
  const { disk, image, file, nextProcess } = await brokerWith(count);
  disk.corrupt(name, 100);
  expect(await file.repair()).toMatchObject([{ file: name }]);
  expect([await file.repair(), await nextProcess()]).toEqual([[], image.asUpdate()]);
});
