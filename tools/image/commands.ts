import { spawnSync, type SpawnSyncOptions } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";

const OUTPUT_BYTES_MAX = 64 * 1024 * 1024;

/** Runs a command and returns its trimmed output. @throws Error with one line if the command fails. */
export function run(command: string, args: readonly string[], options: SpawnSyncOptions = {}): string {
  const result = spawnSync(command, args, { maxBuffer: OUTPUT_BYTES_MAX, ...options });
  const { status, signal, stdout, stderr, error } = result;
  if (status === 0) return String(stdout ?? "").trim();
  if (signal !== null && error === undefined) throw new Error(`${command} ${args[0]} was killed by ${signal}`);
  if (error !== undefined && "code" in error && error.code === "ETIMEDOUT") {
    throw new Error(`${command} ${args[0]} exceeded its time limit of ${(options.timeout ?? 0) / 1000} s`);
  }
  if (error !== undefined) throw new Error(`cannot run ${command} (${error.message}): check that it is installed`);
  const reason = String(stderr ?? "")
    .trim()
    .replace(/\s*\n\s*/g, "; ");
  throw new Error(`${command} ${args[0]} failed: ${reason || "see its output above"}`);
}

export async function inTemporaryDirectory<Result>(
  use: (directory: string) => Result | Promise<Result>,
): Promise<Result> {
  const directory = mkdtempSync(path.join(tmpdir(), "tidemark-image-"));
  try {
    return await use(directory);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

export const print = (line: string): void => void process.stdout.write(`${line}\n`);

/** Runs the program of a make target, and reports its failure in one line. */
export async function runTarget(name: string, main: () => Promise<void>): Promise<void> {
  try {
    await main();
  } catch (error) {
    process.stderr.write(`${name}: ${Error.isError(error) ? error.message : String(error)}\n`);
    process.exit(1);
  }
}
