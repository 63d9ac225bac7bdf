/* Runs the process of one step. The step has its own process group, so that a signal reaches all its processes. */
import { type ChildProcess, spawn } from "node:child_process";

/** The time that a step has to clean up after SIGTERM. */
const GRACE_MS = 30_000;

/** Linux can schedule each session as one group (autogroup), so the session gets the lowest priority too. */
const AT_LOWEST_PRIORITY = [
  "nice",
  "-n",
  "19",
  "sh",
  "-c",
  '{ echo 19 >/proc/self/autogroup; } 2>/dev/null; exec "$@"',
  "-",
];

export interface ProcessOptions {
  readonly cwd: string;
  readonly env: NodeJS.ProcessEnv;
  /** The file descriptor for standard output and standard error. */
  readonly output: number;
  readonly hasLowestPriority?: boolean;
}

export class StepProcess {
  /** Null if the process exited with 0, otherwise why it failed. */
  readonly failure: Promise<string | null>;
  readonly #child: ChildProcess;
  #stopReason: string | null = null;
  #killTimer: NodeJS.Timeout | undefined;
  #hasExited = false;

  constructor(command: readonly string[], { cwd, env, output, hasLowestPriority = false }: ProcessOptions) {
    const [file = "", ...args] = hasLowestPriority ? [...AT_LOWEST_PRIORITY, ...command] : command;
    this.#child = spawn(file, args, { cwd, env, detached: true, stdio: ["ignore", output, output] });
    this.failure = new Promise<string | null>((resolve) => {
      this.#child.once("error", (error) => resolve(error.message));
      this.#child.once("exit", (code, signal) => {
        const ending = code === null ? `killed by ${signal}` : `exit code ${code}`;
        resolve(this.#stopReason ?? (code === 0 ? null : ending));
      });
    }).finally(() => {
      this.#hasExited = true;
      clearTimeout(this.#killTimer);
    });
  }

  /** Waits for the process, and stops it if it still runs after `limitMs`. */
  async failureWithin(limitMs: number): Promise<string | null> {
    const timer = setTimeout(() => this.stop(`exceeded its time limit of ${limitMs / 1000} s`), limitMs);
    return this.failure.finally(() => clearTimeout(timer));
  }

  stop(reason: string): void {
    if (this.#hasExited || this.#stopReason !== null) return;
    this.#stopReason = reason;
    this.#signal("SIGTERM");
    this.#killTimer = setTimeout(() => this.#signal("SIGKILL"), GRACE_MS);
  }

  #signal(signal: NodeJS.Signals): void {
    const { pid } = this.#child;
    if (pid !== undefined) process.kill(-pid, signal);
  }
}
