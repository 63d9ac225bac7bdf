import { execFile, spawnSync } from "node:child_process";
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";
import { spawnLogged } from "#testing/processes.ts";
import { untilWith } from "#testing/until.ts";
import { stateFolder } from "./settings.ts";

/** What the person who runs the harness is to read: one line. */
export class HarnessError extends Error {}

const OUTPUT_BYTES_MAX = 64 * 1024 * 1024;
// Debian keeps iptables and runc where only root's shell looks; Go goes by its own instructions.
const searchPath = [process.env["PATH"] ?? "", "/usr/sbin", "/sbin", "/usr/local/go/bin"].join(":");

export interface RunOptions {
  readonly input?: string;
  readonly folder?: string;
  readonly environment?: Readonly<Record<string, string>>;
  readonly timeoutMs?: number;
}

/** Runs a command to its end and answers what it printed; a HarnessError with its last words when it fails. */
export function run(command: string, args: readonly string[], options: RunOptions = {}): Promise<string> {
  return new Promise((resolve, reject) => {
    const env = { ...process.env, PATH: searchPath, ...options.environment };
    const settings = {
      env,
      encoding: "utf8" as const,
      maxBuffer: OUTPUT_BYTES_MAX,
      timeout: options.timeoutMs ?? 120_000,
      killSignal: "SIGKILL" as const,
      ...(options.folder === undefined ? {} : { cwd: options.folder }),
    };
    const child = execFile(command, [...args], settings, (error, out, err) => {
      if (error === null) return resolve(out);
      const last = (err.trim() || out.trim() || error.message).split("\n").at(-1);
      const told = error.killed === true ? `took longer than ${settings.timeout} ms` : last;
      reject(new HarnessError(`${path.basename(command)} ${args.slice(0, 4).join(" ")}: ${told}`, { cause: error }));
    });
    // A command that ends before it has read all is judged by its exit code.
    child.stdin?.on("error", () => undefined);
    child.stdin?.end(options.input ?? "");
  });
}

/** The same, for what may fail because what it takes away is not there. */
export const tryRun = (command: string, args: readonly string[], options: RunOptions = {}): Promise<string | null> =>
  run(command, args, options).catch(() => null);

export const logFileOf = (name: string): string => path.join(stateFolder, "logs", `${name}.log`);

const pidFileOf = (name: string): string => path.join(stateFolder, `${name}.pid`);

/** Starts a process that outlives this one; what it says goes to `logs/NAME.log`. */
export function startDetached(name: string, command: string, args: readonly string[], environment = {}): void {
  stopDetached(name);
  const env = { ...process.env, PATH: searchPath, ...environment };
  const child = spawnLogged({ file: command, args }, logFileOf(name), { detached: true, cwd: stateFolder, env });
  child.on("error", (error) => process.stderr.write(`${name}: ${error.message}\n`));
  child.unref();
  if (child.pid !== undefined) writeFileSync(pidFileOf(name), `${child.pid}\n${args.at(-1)}`);
}

/** The PID of the process that {@link startDetached} started with this name, or null if it has exited. */
export function detachedPid(name: string): number | null {
  if (!existsSync(pidFileOf(name))) return null;
  const [pid = "", lastArgument = ""] = readFileSync(pidFileOf(name), "utf8").split("\n");
  // A run that was killed may have left the file incomplete.
  if (lastArgument === "") return null;
  // Another process can have the same PID by now.
  const { stdout, error } = spawnSync("ps", ["-ww", "-o", "args=", "-p", pid], { encoding: "utf8" });
  if (error !== undefined) throw error;
  return stdout.trim().endsWith(lastArgument) ? Number(pid) : null;
}

export function stopDetached(name: string): void {
  const pid = detachedPid(name);
  if (pid !== null) process.kill(pid, "SIGKILL");
  rmSync(pidFileOf(name), { force: true });
}

/** Retries errors, because the API server and the pods are often unavailable while a scenario runs. */
export const until = untilWith({ limitMs: 60_000, retriesErrors: true });

export type Say = (line: string) => void;

/** Runs a step, and then reports `done` with the time that it took. */
export async function timed<T>(say: Say, done: string, step: () => Promise<T>): Promise<T> {
  const startedMs = performance.now();
  const result = await step();
  say(`${done} in ${((performance.now() - startedMs) / 1000).toFixed(0)} s`);
  return result;
}
