import { FOLDER } from "./log-fixture.ts";
import type { MemoryDisk } from "./memory-disk.ts";

/** The files of the fixture's partition directory, by name. */
export type DirectoryCopy = ReadonlyMap<string, Uint8Array>;

export async function copyDirectory(disk: MemoryDisk): Promise<DirectoryCopy> {
  return new Map((await disk.list(FOLDER)).map((name) => [name, disk.contentOf(`${FOLDER}/${name}`)!.slice()]));
}

/** Durably replaces a file of the partition directory; null removes it. */
export async function putFile(disk: MemoryDisk, name: string, content: Uint8Array | null): Promise<void> {
  await disk.remove(`${FOLDER}/${name}`);
  if (content !== null) {
    const file = (await disk.open(`${FOLDER}/${name}`, { create: true }))!;
    await file.write([content], 0);
    await file.sync();
    await file.close();
  }
  await disk.syncFolder(FOLDER);
}

export async function restoreDirectory(disk: MemoryDisk, copy: DirectoryCopy): Promise<void> {
  for (const name of new Set([...(await disk.list(FOLDER)), ...copy.keys()])) {
    await putFile(disk, name, copy.get(name) ?? null);
  }
}
