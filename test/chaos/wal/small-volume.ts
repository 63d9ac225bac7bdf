/* Loaded with --import into a broker. On a small volume its write-ahead log is small, and wraps within seconds. */
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";

const VOLUME_BYTES = 256 * 1024 * 1024;

const { statfs } = fs.promises;

Object.assign(fs.promises, {
  statfs: async (directory: string): Promise<fs.StatsFs> => {
    const stats = await statfs(directory);
    const blocks = VOLUME_BYTES / stats.bsize;
    return Object.assign(stats, { blocks, bfree: blocks, bavail: blocks });
  },
});
syncBuiltinESMExports();
