import type { Disk } from "#ports/disk.ts";
import { MemoryDisk } from "../../../broker/storage/testing/memory-disk.ts";

/** The content of each file, by path. */
export type DiskImage = ReadonlyMap<string, Uint8Array>;

/** Damage changes neither the size nor the times that a change mark is made of. */
export class UnmarkedDisk extends MemoryDisk {
  changeMark(): Promise<string> {
    return Promise.resolve("unchanged");
  }
}

export async function imageOf(disk: MemoryDisk, directory = ""): Promise<DiskImage> {
  const image = new Map<string, Uint8Array>();
  for (const name of (await disk.list(directory)).toSorted()) {
    const file = directory === "" ? name : `${directory}/${name}`;
    const content = disk.contentOf(file);
    if (content !== null) image.set(file, Buffer.from(content));
    else for (const entry of await imageOf(disk, file)) image.set(...entry);
  }
  return image;
}

/** A disk with the files of `image`, of which one has other content. */
export async function diskWith(image: DiskImage, changed: { file: string; content: Uint8Array }): Promise<Disk> {
  const disk = new UnmarkedDisk();
  for (const [path, content] of new Map(image).set(changed.file, changed.content)) {
    if (path.includes("/")) await disk.makeFolder(path.slice(0, path.lastIndexOf("/")));
    const file = (await disk.open(path, { create: true }))!;
    await file.write([content], 0);
    await file.close();
  }
  return disk;
}
