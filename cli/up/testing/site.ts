import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { Run } from "#testing/tidemark.ts";
import type { ClusterFile } from "../../local/cluster-file.ts";
import { isAlive } from "../../local/process-table.ts";

/** A data folder and every run of the command on it; `dispose` ends all that was started there. */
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

  up(...args: string[]): Run {
    return this.run(["up", "--data", this.folder, "--port", "0", ...args]);
  }

  clusterFile(): ClusterFile {
    const file = JSON.parse(readFileSync(path.join(this.folder, "cluster.json"), "utf8")) as ClusterFile;
    for (const { pid } of [file.controller, ...file.brokers]) if (pid !== null) this.#pids.add(pid);
    return file;
  }

  /** SIGTERM; resolves to the exit code. */
  stop(run: Run): Promise<number | null> {
    run.process.kill("SIGTERM");
    return run.exit();
  }

  async dispose(): Promise<void> {
    if (existsSync(path.join(this.folder, "cluster.json"))) this.clusterFile();
    for (const run of this.#runs) {
      run.process.kill("SIGKILL");
      await run.exit();
    }
    for (const pid of this.#pids) if (isAlive(pid)) process.kill(pid, "SIGKILL");
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 5 });
  }
}
