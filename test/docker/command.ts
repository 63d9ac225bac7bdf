import { spawn } from "node:child_process";
import { once } from "node:events";

/** Only a hang reaches this limit. */
const TIMEOUT_MS = 180_000;

export interface Outcome {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

export interface RunOptions {
  readonly input?: string;
  readonly cwd?: string;
  readonly env?: Readonly<Record<string, string>>;
  readonly timeoutMs?: number;
}

/** Runs a program until it exits, with any exit code. */
export async function outcomeOf(
  [program = "", ...args]: readonly string[],
  options: RunOptions = {},
): Promise<Outcome> {
  const { input, cwd, env, timeoutMs: timeout = TIMEOUT_MS } = options;
  const child = spawn(program, args, { cwd, env: { ...process.env, ...env }, timeout, killSignal: "SIGKILL" });
  const output = { stdout: "", stderr: "" };
  for (const name of ["stdout", "stderr"] as const) {
    child[name].setEncoding("utf8").on("data", (text: string) => {
      output[name] += text;
    });
  }
  child.stdin.on("error", () => {}).end(input);
  await once(child, "close");
  return { code: child.exitCode, ...output };
}

/** Returns the trimmed standard output. @throws Error with all output, unless the program exits with 0. */
export async function outputOf(command: readonly string[], options: RunOptions = {}): Promise<string> {
  const { code, stdout, stderr } = await outcomeOf(command, options);
  if (code !== 0) throw new Error(`${command.join(" ")} exited with ${code}\n${stdout}${stderr}`);
  return stdout.trim();
}
