import { type ChildProcess, spawn } from "node:child_process";
import path from "node:path";

const MAIN = path.resolve("cli/main.ts");
/** The launcher `cli/tidemark` sets the same. Without it, every run loads Node's type stripper for the entry point. */
const NODE_COMPILE_CACHE = path.resolve("node_modules/.cache/tidemark");
/** What `up` and `produce` print when they have waited for ten seconds, as any run can on a slow machine. */
const WAIT_NOTICES = /^(?:still waiting for .*|.*; retrying for up to two minutes)\n/gm;

/** The output and exit code of one run of the command. */
export interface CommandResult {
  /** Null after a signal. */
  readonly code: number | null;
  readonly out: string;
  readonly err: string;
}

/** One run of the command, with everything it printed. */
export class Run {
  readonly process: ChildProcess;
  out = "";
  #err = "";
  readonly #whenExit: Promise<number | null>;
  #wake: (() => void)[] = [];

  constructor(args: readonly string[], options: { env?: Readonly<Record<string, string>>; input?: string } = {}) {
    const env = { NODE_COMPILE_CACHE, ...process.env, ...options.env };
    this.process = spawn(process.execPath, ["--disable-warning=ExperimentalWarning", MAIN, ...args], { env });
    if (options.input !== undefined) this.process.stdin?.end(options.input);
    this.process.stdout?.setEncoding("utf8").on("data", (out: string) => this.#take({ out }));
    this.process.stderr?.setEncoding("utf8").on("data", (err: string) => this.#take({ err }));
    this.#whenExit = new Promise((resolve) => this.process.once("close", (code) => resolve(code)));
    void this.#whenExit.then(() => this.#wakeAll());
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
      if (this.process.exitCode !== null) throw new Error(`ended without "${text}": ${this.out}${this.#err}`);
      await new Promise<void>((resolve) => this.#wake.push(resolve));
    }
  }

  /** Exit code, once everything it printed has come; null after a signal. */
  exit(): Promise<number | null> {
    return this.#whenExit;
  }

  /** All of it, once it has ended. */
  async told(): Promise<CommandResult> {
    const code = await this.exit();
    return { code, out: this.out, err: this.err };
  }
}
