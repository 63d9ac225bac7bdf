import type { FileProblem } from "#base/checked-file.ts";
import type { Disk } from "#ports/disk.ts";
import { type DirectoryFiles, FILE_NAMES, judgeDirectory } from "./decide/judgement.ts";
import { readOrDamaged } from "#ports/stored-file.ts";

export async function readDirectoryFiles(disk: Disk): Promise<DirectoryFiles> {
  const files = new Map<string, Uint8Array>();
  for (const name of FILE_NAMES) {
    const content = await readOrDamaged(disk, name);
    if (content !== null) files.set(name, content);
  }
  return files;
}

/** The problems of `meta.properties`, the checkpoint files and `clean-stop`. Changes nothing. */
export const checkDirectoryFiles = async (disk: Disk): Promise<readonly FileProblem[]> =>
  judgeDirectory(await readDirectoryFiles(disk)).problems;
