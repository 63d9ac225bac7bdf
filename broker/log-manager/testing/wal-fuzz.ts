import { liveWithWal } from "./wal-life.ts";

/*
 * Random lives of logs with a write-ahead log: `node broker/log-manager/testing/wal-fuzz.ts [SEEDS] [FIRST]`.
 * Prints the seed of the first that breaks a promise, and exits 1.
 */

const [seeds = 200, first = 1] = process.argv.slice(2).map(Number);
for (let seed = first; seed < first + seeds; seed++) {
  try {
    await liveWithWal(seed);
  } catch (error) {
    process.stdout.write(`seed ${seed}: ${Error.isError(error) ? error.stack : String(error)}\n`);
    process.exit(1);
  }
}
process.stdout.write(`${seeds} lives with a write-ahead log, nothing broken\n`);
