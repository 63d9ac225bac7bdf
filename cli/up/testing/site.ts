import assert from "node:assert/strict";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { Run } from "#testing/tidemark.ts";
import type { ClusterFile } from "../../local/cluster-file.ts";
import { commandLine, sendSignal } from "../../local/process-table.ts";

/** A broker ID, or the controller. */
type Member = number | "controller";

/**
 * Kills `pid` only if its command line names the temporary `directory`, and returns whether it did. The pid of a
 * process that has exited, or a pid in a fixture, can belong to an unrelated process by now.
 */
export function killIfUsing(directory: string, pid: number): boolean {
  return commandLine(pid)?.includes(path.basename(directory)) === true && sendSignal(pid, "SIGKILL");
}

/** A data directory and every run of the command on it. `dispose` kills all their processes. */
export class Site {
  readonly folder = mkdtempSync(path.join(tmpdir(), "tidemark-up-"));
  readonly #env: Readonly<Record<string, string>>;
  readonly #runs: Run[] = [];
  readonly #pids = new Set<number>();

  constructor(env: Readonly<Record<string, string>> = {}) {
    this.#env = env;
  }

  run(args: readonly string[], input?: string): Run {
    const run = new Run(args, { env: this.#env, ...(input === undefined ? {} : { input }) });
    this.#runs.push(run);
    return run;
  }

  /** The output of a command for this data directory. @throws Error unless it exits with 0. */
  command(args: readonly string[], input?: string): Promise<string> {
    return this.run([...args, "--data", this.folder], input).success();
  }

  up(...args: string[]): Run {
    return this.run(["up", "--data", this.folder, "--port", "0", ...args]);
  }

  clusterFile(): ClusterFile {
    const file = JSON.parse(readFileSync(path.join(this.folder, "cluster.json"), "utf8")) as ClusterFile;
    for (const { pid } of [file.controller, ...file.brokers]) if (pid !== null) this.#pids.add(pid);
    return file;
  }

  /** @throws AssertionError if it is not running. */
  pidOf(member: Member): number {
    const { controller, brokers } = this.clusterFile();
    const pid = (member === "controller" ? controller : brokers[member])?.pid;
    assert.ok(typeof pid === "number", `${member === "controller" ? member : `broker ${member}`} is not running`);
    return pid;
  }

  /** The pids of the controller and of every broker. @throws AssertionError if one is not running. */
  pids(): number[] {
    return [this.pidOf("controller"), ...this.clusterFile().brokers.map(({ id }) => this.pidOf(id))];
  }

  /** @throws Error if it is not running. */
  signal(member: Member, name: NodeJS.Signals): void {
    process.kill(this.pidOf(member), name);
  }

  /** SIGTERM; resolves to the exit code. */
  stop(run: Run): Promise<number | null> {
    run.process.kill("SIGTERM");
    return run.exit();
  }

  async dispose(): Promise<void> {
    for (const run of this.#runs) {
      run.process.kill("SIGKILL");
      await run.exit();
    }
    if (existsSync(path.join(this.folder, "cluster.json"))) this.clusterFile();
    for (const pid of this.#pids) killIfUsing(this.folder, pid);
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 5 });
  }
}
