import { spawn } from "node:child_process";
import { once } from "node:events";
import path from "node:path";
import type { Connection } from "../../test/harness/protocol/connection.ts";
import { root } from "../../test/harness/root.ts";
import { run } from "../../test/harness/systems/jars.ts";
import { endsWithBench, withConnection } from "../../test/harness/systems/system.ts";

const DIRECTORY = path.join(root, ".cache", "bench");

/** Compiles a C file of bench/ into the benchmarks' directory, and resolves to the path of the result. */
export async function compiled(source: string, flags: readonly string[]): Promise<string> {
  const output = path.join(DIRECTORY, path.basename(source, ".c"));
  const built = await run("gcc", ["-std=gnu23", "-O3", ...flags, "-o", output, source]);
  if (built.status !== 0) throw new Error(`${source} needs gcc: ${built.output}`);
  return output;
}

/** `isPortable`: without the newest x86 instructions, which Valgrind does not support. */
export const compiledFloor = ({ isPortable = false } = {}): Promise<string> =>
  compiled("bench/baselines/floor.c", [isPortable && process.arch === "x64" ? "-march=x86-64-v2" : "-march=native"]);

/** Runs `use` with a connection to a new C baseline, and the pids of its leader and its two followers. */
export async function withFloor<T>(
  { command: [program, ...args], env }: { command: readonly string[]; env?: Readonly<Record<string, string>> },
  use: (connection: Connection, pids: readonly number[]) => Promise<T>,
): Promise<T> {
  const child = spawn(program!, [...args, DIRECTORY], {
    stdio: ["ignore", "pipe", "inherit"],
    env: { ...process.env, ...env },
  });
  endsWithBench(child);
  const ended = once(child, "close");
  const [told] = await Promise.race([once(child.stdout, "data"), ended]);
  const [port = 0, ...pids] = String(told).split(" ").map(Number);
  const result = await withConnection({ host: "127.0.0.1", port }, (connection) => use(connection, pids));
  await ended;
  return result;
}
