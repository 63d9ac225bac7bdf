import type { Disk, DiskFile } from "#ports/disk.ts";
import { orUnreadable } from "#ports/stored-file.ts";
import { retryingReads } from "../recovery/retried-reads.ts";
import { BLOCK_BYTES, type Commit, COMMIT_BYTES_LIMIT, commitsIn, walFileName } from "./commit-format.ts";

/** Bounds the memory of a replay. Each window costs one write for each of its segments. */
const WINDOW_BYTES = 16 * 1024 * 1024;

export interface ReadFile {
  /** 0 if the file is missing. */
  readonly sizeBytes: number;
  /** The disk cannot read some block, which may have held any commit. */
  readonly hasUnreadableBlocks: boolean;
}

/**
 * Finds every commit of a file, live or not, also after a gap. They come in the order of their positions, which is not
 * that of their sequence numbers. A commit's bytes are valid until `visit` resolves.
 */
export async function readCommits(
  disk: Disk,
  fileId: string,
  visit: (commits: readonly Commit[]) => Promise<void> | void,
  path = walFileName(fileId),
): Promise<ReadFile> {
  const file = await orUnreadable(disk.open(path), null);
  if (file === null) return { sizeBytes: 0, hasUnreadableBlocks: false };
  try {
    const { sizeBytes } = file;
    // A commit that starts in a window may end after it.
    const buffer = Buffer.allocUnsafeSlow(Math.min(sizeBytes, WINDOW_BYTES + COMMIT_BYTES_LIMIT));
    let hasUnreadableBlocks = false;
    for (let position = 0; position < sizeBytes; position += WINDOW_BYTES) {
      const bytes = buffer.subarray(0, sizeBytes - position);
      if (!(await readOrZero(file, bytes, position))) hasUnreadableBlocks = true;
      await visit(commitsIn(bytes, fileId).filter(({ start }) => start < WINDOW_BYTES));
    }
    return { sizeBytes, hasUnreadableBlocks };
  } finally {
    await file.close();
  }
}

/** Fills unreadable blocks with zeros. False if there are any. */
async function readOrZero(file: DiskFile, target: Buffer, position: number): Promise<boolean> {
  const length = await orUnreadable(retryingReads(file).read(target, position), null);
  if (length !== null || target.length <= BLOCK_BYTES) {
    target.fill(0, length ?? 0);
    return length !== null;
  }
  const half = Math.ceil(target.length / BLOCK_BYTES / 2) * BLOCK_BYTES;
  const isFirstReadable = await readOrZero(file, target.subarray(0, half), position);
  return (await readOrZero(file, target.subarray(half), position + half)) && isFirstReadable;
}
