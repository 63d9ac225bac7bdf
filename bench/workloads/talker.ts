import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { endsWithBench, until } from "../../test/harness/systems/system.ts";

/** A Java program that prints lines while it runs, the last of which is kept. */
export class Talker {
  private readonly name: string;
  private readonly child: ChildProcess;
  private errors = "";
  private isEnding = false;
  private failure: Error | undefined;
  last = "";
  lines = 0;

  constructor(name: string, args: readonly string[]) {
    this.name = name;
    this.child = spawn("java", args, { stdio: ["pipe", "pipe", "pipe"] });
    endsWithBench(this.child);
    const { stdout, stderr } = this.child;
    if (stdout !== null) {
      createInterface({ input: stdout }).on("line", (line) => {
        this.last = line;
        this.lines++;
      });
    }
    stderr?.on("data", (chunk: Buffer) => {
      this.errors = (this.errors + chunk.toString()).slice(-2000);
    });
    this.child.on("error", (error) => {
      this.failure = error;
    });
    this.child.on("close", () => {
      if (!this.isEnding) this.failure ??= new Error(`${this.name} exited early: ${this.errors}`);
    });
  }

  /** The next line that it prints. @throws Error when it has ended, or says nothing for a minute */
  next(): Promise<string> {
    const before = this.lines;
    return until(
      `a line of ${this.name}`,
      async () => {
        this.check();
        return this.lines > before ? this.last : undefined;
      },
      { limitMs: 60_000 },
    );
  }

  /** @throws Error when it has ended */
  check(): void {
    if (this.failure !== undefined) throw this.failure;
  }

  /** Kills it, and resolves when it has exited. */
  async end(): Promise<void> {
    if (this.isEnding || this.failure !== undefined) return;
    this.isEnding = true;
    const closed = once(this.child, "close");
    this.child.kill("SIGKILL");
    await closed;
  }
}
