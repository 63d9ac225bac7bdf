import assert from "node:assert/strict";
import { appendFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { hasExited } from "#testing/processes.ts";
import { Run, type RunOptions } from "#testing/tidemark.ts";
import { until } from "#testing/until.ts";
import { CLUSTER_FILE, type ClusterFile, readClusterFile } from "../../../cli/local/cluster-file.ts";
import { customResource } from "../../harness/custom-resource.ts";
import type { SubjectContext } from "../subject.ts";

export const BROKER_COUNT = 3;
export const SEGMENT_BYTES = 1024 * 1024;
const START_MS_MAX = 300_000;

const CONFIG = {
  "auto.create.topics.enable": false,
  // A census blocks a process, on a loaded machine for many seconds.
  "broker.session.timeout.ms": 30_000,
  "group.consumer.heartbeat.interval.ms": 1000,
  "group.consumer.min.heartbeat.interval.ms": 1000,
  "group.consumer.min.session.timeout.ms": 4000,
  "group.consumer.session.timeout.ms": 4000,
  "group.initial.rebalance.delay.ms": 0,
  "log.cleaner.backoff.ms": 5000,
  "log.retention.check.interval.ms": 2000,
  "log.segment.delete.delay.ms": 1000,
  "offsets.retention.check.interval.ms": 1000,
  "offsets.retention.minutes": 1,
  "offsets.topic.num.partitions": 1,
  "offsets.topic.segment.bytes": SEGMENT_BYTES,
  "coordinator.rewrite.delete.delay.ms": 1000,
  "producer.id.expiration.ms": 3000,
  "remote.log.delete.delay.ms": 2000,
  "remote.log.manager.task.interval.ms": 1000,
  "remote.log.orphan.check.interval.ms": 60_000,
  "remote.log.segment.ms": 5000,
  "share.coordinator.state.topic.num.partitions": 1,
  "share.coordinator.state.topic.segment.bytes": SEGMENT_BYTES,
  "transaction.abort.timed.out.transaction.cleanup.interval.ms": 1000,
  "transaction.remove.expired.transaction.cleanup.interval.ms": 1000,
  "transaction.state.log.num.partitions": 1,
  "transaction.state.log.segment.bytes": SEGMENT_BYTES,
  "transactional.id.expiration.ms": 3000,
};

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
  readonly #runs: Run[] = [];

  constructor(context: SubjectContext) {
    this.#context = context;
    this.data = path.join(context.directory, "cluster");
    this.sourceData = path.join(context.directory, "source");
    this.bucket = path.join(context.directory, "bucket");
  }

  async start(): Promise<void> {
    const { env } = this.#context.sampler;
    process.once("exit", () => this.#terminate());
    const backup = ["--store", this.bucket, "--backup", "--backup-window", "6s", "--backup-interval", "3s"];
    const args = ["--secure", "--schemas", "--http-port", "0", ...backup];
    // One after the other, so that the two cannot choose the same free port.
    this.cluster = await this.#up(this.data, { replicas: BROKER_COUNT, args }, { env });
    this.source = await this.#up(this.sourceData, { replicas: 1, args: [] }, {});
    const mirror = this.#run("mirror", ["mirror", "run", "--data", this.data, "--from", this.source.bootstrap], {
      env,
    });
    const command = { file: process.execPath, args: [path.join(import.meta.dirname, "console-main.ts")] };
    const console = this.#run("console", [this.data], { env, command });
    const wait = { limitMs: START_MS_MAX, hasExited: () => this.#runs.some((run) => hasExited(run.process)) };
    this.consoleUrl = await until("the console listens", () => /^(http\S+)\n/m.exec(console.out)?.[1], wait);
    await until("the mirror starts", () => mirror.output.includes("mirror started"), wait);
    for (const { id, pid } of this.cluster.brokers) this.sampled.set(`broker ${id}`, pid!);
    this.sampled.set("controller", this.cluster.controller.pid!);
    this.sampled.set("console", console.process.pid!).set("mirror", mirror.process.pid!);
  }

  async #up(
    data: string,
    { replicas, args }: { replicas: number; args: string[] },
    options: RunOptions,
  ): Promise<ClusterFile> {
    const [file, name] = [`${data}.yaml`, path.basename(data)];
    writeFileSync(file, JSON.stringify(customResource("Cluster", { name }, { replicas, config: CONFIG })));
    const common = ["--data", data, "--port", "0", "--no-console", "--no-restart", "--until-stdin-ends"];
    await this.#run(name, ["up", "-f", file, ...common, ...args], options).ready(START_MS_MAX);
    return readClusterFile(path.join(data, CLUSTER_FILE)) ?? assert.fail(`${data} has no ${CLUSTER_FILE}`);
  }

  #run(name: string, args: readonly string[], options: RunOptions): Run {
    const run = new Run(args, options);
    const log = (text: string): void => appendFileSync(path.join(this.#context.directory, `${name}.log`), text);
    for (const output of [run.process.stdout, run.process.stderr]) output?.on("data", log);
    this.#runs.push(run);
    return run;
  }

  pids(): number[] {
    const others = [this.cluster.supervisor, this.source.supervisor, this.source.controller, ...this.source.brokers];
    return [...this.sampled.values(), ...others.map(({ pid }) => pid!)];
  }

  #terminate(): void {
    for (const run of this.#runs) run.process.kill();
  }

  async stop(): Promise<void> {
    this.#terminate();
    await Promise.all(this.#runs.map((run) => run.exit()));
  }
}
