import { writeFileSync } from "node:fs";
import path from "node:path";
import { brokerId, leaderEpoch, offset } from "#base/ids.ts";
import { DataFolder } from "../../../broker/storage/directory/data-folder.ts";
import { readDirectoryFiles } from "../../../broker/storage/directory/directory-files.ts";
import { FOLDER, seededRandom, TOPIC_ID } from "../../../broker/storage/testing/log-fixture.ts";
import { MemoryDisk } from "../../../broker/storage/testing/memory-disk.ts";

/* Writes last-deleted.json: the checkpoint files of a data directory, with the last deleted record. */

const disk = new MemoryDisk();
const folder = await DataFolder.open({ disk, random: seededRandom(1), clusterId: "c1", brokerId: brokerId(1) });
const checkpoint = {
  topicId: TOPIC_ID,
  logStart: offset(4),
  cleanedEnd: offset(0),
  recoveryPoint: offset(6),
  highWatermark: offset(6),
  lastDeleted: { epoch: leaderEpoch(3), endOffset: offset(4) },
  isVerified: true,
  isStartConfirmed: true,
};
folder.noteCheckpoint(FOLDER, checkpoint);
folder.noteCheckpoint("orders-1", {
  ...checkpoint,
  lastDeleted: { ...checkpoint.lastDeleted, followerOnlyFrom: offset(2) },
});
await folder.begin();

const files = [...(await readDirectoryFiles(disk))].map(([name, content]) => [name, Buffer.from(content).toString()]);
writeFileSync(
  path.join(import.meta.dirname, "last-deleted.json"),
  `${JSON.stringify(Object.fromEntries(files), null, 2)}\n`,
);
