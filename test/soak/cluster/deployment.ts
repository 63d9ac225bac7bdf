import path from "node:path";
import { until } from "#testing/until.ts";
import type { ClusterFile } from "../../../cli/local/cluster-file.ts";
import type { SubjectContext } from "../subject.ts";
import { Launcher, START_MS_MAX } from "./launcher.ts";

export const BROKER_COUNT = 3;

/** A secure cluster with tiering, backup and a schema registry, its console, and a mirror from a second cluster. */
export class Deployment {
  readonly data: string;
  readonly sourceData: string;
  readonly bucket: string;
  /** The pids of the sampled processes, by name. */
  readonly sampled = new Map<string, number>();
  cluster!: ClusterFile;
  source!: ClusterFile;
  consoleUrl = "";
  readonly #context: SubjectContext;
  readonly #launcher: Launcher;

  constructor(context: SubjectContext) {
    this.#context = context;
    this.#launcher = new Launcher(context.directory);
    this.data = path.join(context.directory, "cluster");
    this.sourceData = path.join(context.directory, "source");
    this.bucket = path.join(context.directory, "bucket");
  }

  async start(): Promise<void> {
    const { env } = this.#context.sampler;
    const backup = ["--store", this.bucket, "--backup", "--backup-window", "6s", "--backup-interval", "3s"];
    const args = ["--secure", "--schemas", "--http-port", "0", ...backup];
    // One after the other, so that the two cannot choose the same free port.
    this.cluster = await this.#launcher.up(this.data, { replicas: BROKER_COUNT, args }, { env });
    this.source = await this.#launcher.up(this.sourceData, { replicas: 1, args: [] }, {});
    const mirror = this.#launcher.run(
      "mirror",
      ["mirror", "run", "--data", this.data, "--from", this.source.bootstrap],
      {
        env,
      },
    );
    const command = { file: process.execPath, args: [path.join(import.meta.dirname, "console-main.ts")] };
    const console = this.#launcher.run("console", [this.data], { env, command });
    const wait = { limitMs: START_MS_MAX, hasExited: () => this.#launcher.hasAnyExited };
    this.consoleUrl = await until("the console listens", () => /^(http\S+)\n/m.exec(console.out)?.[1], wait);
    await until("the mirror starts", () => mirror.output.includes("mirror started"), wait);
    for (const { id, pid } of this.cluster.brokers) this.sampled.set(`broker ${id}`, pid!);
    this.sampled.set("controller", this.cluster.controller.pid!);
    this.sampled.set("console", console.process.pid!).set("mirror", mirror.process.pid!);
  }

  pids(): number[] {
    const others = [this.cluster.supervisor, this.source.supervisor, this.source.controller, ...this.source.brokers];
    return [...this.sampled.values(), ...others.map(({ pid }) => pid!)];
  }

  stop(): Promise<void> {
    return this.#launcher.stop();
  }
}
