/*
 * An injected bug, loaded with --import after the machine's preload.ts: the broker flushes its write-ahead log, but
 * acknowledges without waiting for the flush.
 */
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import path from "node:path";
import { walFileIdOf } from "../../../broker/storage/wal/commit-format.ts";

const { fdatasync } = fs;

Object.assign(fs, {
  fdatasync: (descriptor: number, done: fs.NoParamCallback): void => {
    const isWal = walFileIdOf(path.basename(fs.readlinkSync(`/proc/self/fd/${descriptor}`))) !== null;
    fdatasync(descriptor, isWal ? () => {} : done);
    if (isWal) setImmediate(done, null);
  },
});
syncBuiltinESMExports();
