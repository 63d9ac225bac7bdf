import { spawn } from "node:child_process";
import { once } from "node:events";

/** Only a hang reaches this limit. */
const TIMEOUT_MS = 180_000;

export interface Outcome {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

export interface RunOptions {
  readonly input?: string;
  readonly cwd?: string;
  readonly env?: Readonly<Record<string, string>>;
  readonly timeoutMs?: number;
}

/**
 * Runs a program until it exits, with any exit code.
 * @throws Error with all output, if the program exceeds its time limit or a signal kills it.
 */
export async function outcomeOf(command: readonly string[], options: RunOptions = {}): Promise<Outcome> {
  const [program = "", ...args] = command;
  const { input, cwd, env, timeoutMs: timeout = TIMEOUT_MS } = options;
  const child = spawn(program, args, { cwd, env: { ...process.env, ...env }, timeout, killSignal: "SIGKILL" });
  const output = { stdout: "", stderr: "" };
  for (const name of ["stdout", "stderr"] as const) {
    child[name].setEncoding("utf8").on("data", (text: string) => {
      output[name] += text;
    });
  }
  child.stdin.on("error", () => {}).end(input);
  // A process that the killed program started may keep the pipes open.
  child.once("exit", () => {
    if (child.killed) for (const stream of [child.stdout, child.stderr]) stream.destroy();
  });
  await once(child, "close");
  if (child.exitCode !== null) return { code: child.exitCode, ...output };
  const ending = child.killed ? `exceeded its time limit of ${timeout / 1000} s` : `was killed by ${child.signalCode}`;
  throw new Error(`${command.join(" ")} ${ending}\n${output.stdout}${output.stderr}`);
}

/** Returns the trimmed standard output. @throws Error with all output, unless the program exits with 0. */
export async function outputOf(command: readonly string[], options: RunOptions = {}): Promise<string> {
  const { code, stdout, stderr } = await outcomeOf(command, options);
  if (code !== 0) throw new Error(`${command.join(" ")} exited with ${code}\n${stdout}${stderr}`);
  return stdout.trim();
}
