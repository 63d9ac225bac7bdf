/* Preloaded into every process of a cluster whose requests are counted. */
import { renameSync, writeFileSync } from "node:fs";
import type { Session } from "node:inspector/promises";
import { getHeapStatistics } from "node:v8";

const { TIDEMARK_BENCH_COUNTS: directory, TIDEMARK_BENCH_LAUNCHER: launcher } = process.env;

function reply(extension: string, value: unknown): void {
  const file = `${directory}/${process.pid}.${extension}`;
  writeFileSync(`${file}.tmp`, JSON.stringify(value));
  renameSync(`${file}.tmp`, file);
}

let coverage: Session | null = null;

/** Starts to count function calls, or stops and replies with the calls by function name. */
async function toggleCoverage(): Promise<void> {
  const calls = new Map<string, number>();
  if (coverage === null) {
    coverage = new (process.getBuiltinModule("node:inspector/promises").Session)();
    coverage.connect();
    await coverage.post("Profiler.enable");
    await coverage.post("Profiler.startPreciseCoverage", { callCount: true });
  } else {
    const { result } = await coverage.post("Profiler.takePreciseCoverage");
    for (const { functionName, ranges } of result.flatMap(({ functions }) => functions)) {
      calls.set(functionName, (calls.get(functionName) ?? 0) + ranges[0]!.count);
    }
    coverage.disconnect();
    coverage = null;
  }
  reply("calls", [...calls]);
}

if (process.argv.includes("up")) {
  // `tidemark up` starts its processes with this program.
  if (launcher !== undefined) process.execPath = launcher;
} else {
  process.on("SIGUSR2", () => {
    reply("heap", (getHeapStatistics() as unknown as { total_allocated_bytes: number }).total_allocated_bytes);
  });
  process.on("SIGURG", () => void toggleCoverage());
}
