import { type ChildProcess, execFile, type SpawnOptions, spawn } from "node:child_process";
import { closeSync, mkdirSync, openSync } from "node:fs";
import path from "node:path";
import { promisify } from "node:util";

/** A program, and the arguments that precede all others. */
export interface Executable {
  readonly file: string;
  readonly args: readonly string[];
}

/** Only a hang reaches this limit, even if the program has much to download. */
const RUN_MS_MAX = 1_800_000;

const children = new Set<ChildProcess>();

function killChildren(): void {
  for (const child of children) child.kill("SIGKILL");
}

/** The child is killed before other exit handlers run, which may delete its directory. */
export function killAtExit(child: ChildProcess): void {
  process.off("exit", killChildren).prependListener("exit", killChildren);
  children.add(child);
  child.once("exit", () => children.delete(child));
}

/** Starts a program without input. Both of its output streams are appended to `logFile`. */
export function spawnLogged({ file, args }: Executable, logFile: string, options: SpawnOptions = {}): ChildProcess {
  mkdirSync(path.dirname(logFile), { recursive: true });
  const log = openSync(logFile, "a");
  const child = spawn(file, args, { ...options, stdio: ["ignore", log, log] });
  closeSync(log);
  return child;
}

export const hasExited = ({ exitCode, signalCode }: ChildProcess): boolean => exitCode !== null || signalCode !== null;

/** @throws Error with the program's output, unless it exits with 0. */
export async function runToSuccess({ file, args: before }: Executable, args: readonly string[]): Promise<void> {
  const run = promisify(execFile)(file, [...before, ...args], { timeout: RUN_MS_MAX, killSignal: "SIGKILL" });
  killAtExit(run.child);
  try {
    await run;
  } catch (error) {
    const { code, stdout, stderr } = error as { code: unknown; stdout: string; stderr: string };
    const failure = run.child.killed && code === null ? `exceeded its time limit of ${RUN_MS_MAX / 1000} s` : "failed";
    const reason = code === "ENOENT" ? "is not installed" : `${failure}: ${(stdout + stderr).trim()}`;
    throw new Error(`${file} ${reason}`, { cause: error });
  }
}
