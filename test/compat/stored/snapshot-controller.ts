import path from "node:path";
import { nodeClock } from "#adapters/node-clock.ts";
import { openFolder } from "#adapters/node-disk.ts";
import { silent } from "#base/logging.ts";
import { FileStore } from "../../../controller/store/file-store.ts";

/** The controller's own store replaces its journal by a snapshot: it would, too, after a megabyte of commits. */
export async function snapshotController(dataFolder: string): Promise<void> {
  const folder = await openFolder(path.join(dataFolder, "controller"));
  const store = new FileStore({ disk: folder.disk, clock: nodeClock, logger: silent }, { journalBytesMin: 1 });
  const { version, writer } = await store.load();
  const next = { ...version, sequence: version.sequence + 1 };
  await store.commit({ expected: version, version: next, writer, changes: [] });
  await store.close();
  await folder.release();
}
