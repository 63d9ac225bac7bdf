import { closeSync, fdatasyncSync, openSync, rmSync, writeSync } from "node:fs";
import path from "node:path";
import { nowMs } from "../../test/harness/measurement/machine.ts";
import { summarise } from "../../test/harness/measurement/statistics.ts";

const SAMPLES = 51;

/** The median time to append 4 KiB to a file in `directory` and sync it. The figures of synced topics depend on it. */
export function fsyncMsOf(directory: string): number {
  const file = path.join(directory, `fsync-probe-${process.pid}`);
  const [fd, page] = [openSync(file, "w"), Buffer.alloc(4096, 1)];
  try {
    const timesMs = Array.from({ length: SAMPLES }, () => {
      const startMs = nowMs();
      writeSync(fd, page);
      fdatasyncSync(fd);
      return nowMs() - startMs;
    });
    return summarise(timesMs).median;
  } finally {
    closeSync(fd);
    rmSync(file);
  }
}
