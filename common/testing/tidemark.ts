/* Launches the `tidemark` command: `up` for a cluster, or any other subcommand. */
import { type ChildProcess, spawn } from "node:child_process";
import path from "node:path";
import { type Executable, hasExited } from "./processes.ts";
import { until } from "./until.ts";

const CHECKOUT: Executable = {
  file: process.execPath,
  args: ["--disable-warning=ExperimentalWarning", path.resolve("cli/main.ts")],
};
const READY = "ready in ";
/** The launcher `cli/tidemark` sets the same. Without it, every run loads Node's type stripper for the entry point. */
const NODE_COMPILE_CACHE = path.resolve("node_modules/.cache/tidemark");
/** What commands print when they have waited for several seconds, as any run can on a slow machine. */
const WAIT_NOTICES = /^(?:(?:still|tidemark:) waiting for .*|.*; retrying for up to two minutes)\n/gm;

/** The output and exit code of one run of the command. */
export interface CommandResult {
  /** Null after a signal. */
  readonly code: number | null;
  readonly out: string;
  readonly err: string;
}

export interface RunOptions {
  /** How to start the command, for example through npx or from a release. Default: this checkout's sources. */
  readonly command?: Executable;
  readonly cwd?: string;
  /** Added to `baseEnv`. */
  readonly env?: NodeJS.ProcessEnv;
  /** Default: the environment of this process. */
  readonly baseEnv?: NodeJS.ProcessEnv;
  /** All of standard input. If omitted, standard input stays open. */
  readonly input?: string;
  /** The command gets its own session, and does not keep this process running. */
  readonly isDetached?: boolean;
}

/** One run of the command, with everything it printed. */
export class Run {
  readonly process: ChildProcess;
  out = "";
  #err = "";
  readonly #args: readonly string[];
  readonly #whenExit: Promise<number | null>;
  #wake: (() => void)[] = [];

  constructor(args: readonly string[], options: RunOptions = {}) {
    const { command = CHECKOUT, cwd, baseEnv = process.env, isDetached = false } = options;
    const env = { ...(command === CHECKOUT ? { NODE_COMPILE_CACHE } : {}), ...baseEnv, ...options.env };
    this.#args = args;
    this.process = spawn(command.file, [...command.args, ...args], { cwd, env, detached: isDetached });
    this.process.on("error", ({ message }) => this.#take({ err: message }));
    if (isDetached) for (const handle of [this.process, ...this.process.stdio]) process.unref(handle);
    if (options.input !== undefined) this.process.stdin?.end(options.input);
    this.process.stdout?.setEncoding("utf8").on("data", (out: string) => this.#take({ out }));
    this.process.stderr?.setEncoding("utf8").on("data", (err: string) => this.#take({ err }));
    this.#whenExit = new Promise((resolve) => this.process.once("close", (code) => resolve(code)));
    void this.#whenExit.then(() => this.#wakeAll());
  }

  /** Standard output, then all of standard error. */
  get output(): string {
    return `${this.out}${this.#err}`;
  }

  /** Standard error without the notices that depend on the machine's speed. Use `says` to expect such a notice. */
  get err(): string {
    return this.#err.replaceAll(WAIT_NOTICES, "");
  }

  #take({ out = "", err = "" }: { out?: string; err?: string }): void {
    this.out += out;
    this.#err += err;
    this.#wakeAll();
  }

  #wakeAll(): void {
    for (const wake of this.#wake.splice(0)) wake();
  }

  /** Resolves when `text` was printed; fails when the command ended without it. */
  async says(text: string): Promise<void> {
    while (!`${this.out}\n${this.#err}`.includes(text)) {
      if (hasExited(this.process)) throw new Error(`ended without "${text}": ${this.output}`);
      await new Promise<void>((resolve) => this.#wake.push(resolve));
    }
  }

  /** Resolves when the cluster of `up` is ready. @throws Error if the command exits, or after `limitMs`. */
  async ready(limitMs?: number): Promise<void> {
    const isDecided = (): boolean => this.out.includes(READY) || hasExited(this.process);
    if (limitMs !== undefined) await until("tidemark up is ready", isDecided, { limitMs, stepMs: 20 });
    await this.says(READY);
  }

  /** Exit code, once everything it printed has come; null after a signal. */
  exit(): Promise<number | null> {
    return this.#whenExit;
  }

  /** Standard output, once the command has exited. @throws Error with its output, unless it exits with 0. */
  async success(): Promise<string> {
    const { code, out, err } = await this.told();
    if (code !== 0) throw new Error(`tidemark ${this.#args.join(" ")} exited with ${code}: ${err}${out.slice(-4000)}`);
    return out;
  }

  /** The lines of standard output. @throws Error as {@link success} does. */
  async lines(): Promise<string[]> {
    return (await this.success()).split("\n").slice(0, -1);
  }

  /** All of it, once it has ended. */
  async told(): Promise<CommandResult> {
    const code = await this.exit();
    return { code, out: this.out, err: this.err };
  }
}
