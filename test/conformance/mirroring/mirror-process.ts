import { killAtExit } from "#testing/processes.ts";
import type { Run } from "#testing/tidemark.ts";
import type { Cluster } from "../../harness/clients/cluster.ts";

export const print = (line: string): void =>
  void process.stdout.write(`${(performance.now() / 1000).toFixed(0).padStart(4)} s  ${line}\n`);

/** `tidemark mirror run`. If MIRROR_LOG is set, its log is printed. */
export class MirrorProcess {
  readonly #run: Run;

  private constructor(run: Run) {
    this.#run = run;
  }

  /** The whole test fails at once if the process exits by itself. */
  static async start(target: Cluster, sourceOptions: readonly string[]): Promise<MirrorProcess> {
    const run = target.run("mirror", "run", ...sourceOptions);
    killAtExit(run.process);
    if (process.env["MIRROR_LOG"] !== undefined) run.process.stdout?.pipe(process.stdout);
    void run.exit().then((code) => {
      if (code !== null) throw new Error(`the mirror process exited with ${code}: ${run.output.slice(-2000)}`);
    });
    await run.says("mirror started");
    return new MirrorProcess(run);
  }

  async kill(): Promise<void> {
    this.#run.process.kill("SIGKILL");
    await this.#run.exit();
  }
}
