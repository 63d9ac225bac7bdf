import { readFileSync, type StatsFs } from "node:fs";

/** The `type` that statfs reports for ext2, ext3 and ext4. */
export const EXT4 = 0xef53;
/** ext4 reserves 2 % of its blocks for extent trees, up to this number. Not even root can write data to them. */
const EXT4_METADATA_BLOCKS_MAX = 4096;
/** Matches /proc/self/uid_map outside a user namespace. The root of a user namespace is an ordinary user. */
const HOST_USER_IDS = /^\s*0\s+0\s/;

export interface FileSystemSpace {
  /** What this process can still write. */
  readonly freeBytes: number;
  readonly sizeBytes: number;
}

function isHostRoot(): boolean {
  try {
    return process.getuid?.() === 0 && HOST_USER_IDS.test(readFileSync("/proc/self/uid_map", "utf8"));
  } catch {
    // Only Linux has /proc, and only Linux has ext4.
    return false;
  }
}

/** Converts the result of statfs to bytes. If in doubt, it reports less free space than there is. */
export function spaceOf(
  { type, bsize, frsize, blocks, bfree, bavail }: Omit<StatsFs, "files" | "ffree">,
  { isRoot = isHostRoot() } = {},
): FileSystemSpace {
  // The block counts are in units of `frsize`. `bsize` is the preferred I/O size, which is 1 MiB on virtiofs.
  const blockBytes = frsize > 0 ? frsize : bsize;
  // ext4 reserves 5 % for root. On Btrfs, NFS and virtiofs, root cannot write the difference of the two counts.
  const freeBlocks = isRoot && type === EXT4 ? Math.max(bavail, bfree - EXT4_METADATA_BLOCKS_MAX) : bavail;
  return { freeBytes: freeBlocks * blockBytes, sizeBytes: blocks * blockBytes };
}
