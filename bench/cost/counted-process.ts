/* Preloaded into every process of a cluster whose requests are counted. */
import { renameSync, writeFileSync } from "node:fs";
import { getHeapStatistics } from "node:v8";

const { TIDEMARK_BENCH_COUNTS: directory, TIDEMARK_BENCH_LAUNCHER: launcher } = process.env;

if (process.argv.includes("up")) {
  // `tidemark up` starts its processes with this program.
  if (launcher !== undefined) process.execPath = launcher;
} else {
  process.on("SIGUSR2", () => {
    const file = `${directory}/${process.pid}.heap`;
    const { total_allocated_bytes: bytes } = getHeapStatistics() as unknown as { total_allocated_bytes: number };
    writeFileSync(`${file}.tmp`, `${bytes}`);
    renameSync(`${file}.tmp`, file);
  });
}
