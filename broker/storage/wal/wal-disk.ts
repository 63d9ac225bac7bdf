import type { Disk } from "#ports/disk.ts";
import type { OpenFiles } from "../files/open-files.ts";
import { walFileName } from "./commit-format.ts";

/** The data directory, and the open segments in it. */
export interface WalDisk {
  readonly disk: Disk;
  readonly files: OpenFiles;
}

export async function removeWalFile(disk: Disk, fileId: string): Promise<void> {
  await disk.remove(walFileName(fileId));
  await disk.syncFolder("");
}
