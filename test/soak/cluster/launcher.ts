import assert from "node:assert/strict";
import { appendFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { hasExited } from "#testing/processes.ts";
import { Run, type RunOptions } from "#testing/tidemark.ts";
import { CLUSTER_FILE, type ClusterFile, readClusterFile } from "../../../cli/local/cluster-file.ts";
import { customResource } from "../../harness/custom-resource.ts";

export const SEGMENT_BYTES = 1024 * 1024;
export const START_MS_MAX = 300_000;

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

/** Starts clusters with short expirations, and other programs. Their logs go into one directory. */
export class Launcher {
  readonly #directory: string;
  readonly #runs: Run[] = [];

  constructor(directory: string) {
    this.#directory = directory;
    process.once("exit", () => this.#terminate());
  }

  get hasAnyExited(): boolean {
    return this.#runs.some((run) => hasExited(run.process));
  }

  async up(
    data: string,
    { replicas, args }: { replicas: number; args: string[] },
    options: RunOptions,
  ): Promise<ClusterFile> {
    const [file, name] = [`${data}.yaml`, path.basename(data)];
    writeFileSync(file, JSON.stringify(customResource("Cluster", { name }, { replicas, config: CONFIG })));
    const common = ["--data", data, "--port", "0", "--no-console", "--no-restart", "--until-stdin-ends"];
    await this.run(name, ["up", "-f", file, ...common, ...args], options).ready(START_MS_MAX);
    return readClusterFile(path.join(data, CLUSTER_FILE)) ?? assert.fail(`${data} has no ${CLUSTER_FILE}`);
  }

  run(name: string, args: readonly string[], options: RunOptions): Run {
    const run = new Run(args, options);
    const log = (text: string): void => appendFileSync(path.join(this.#directory, `${name}.log`), text);
    for (const output of [run.process.stdout, run.process.stderr]) output?.on("data", log);
    this.#runs.push(run);
    return run;
  }

  #terminate(): void {
    for (const run of this.#runs) run.process.kill();
  }

  async stop(): Promise<void> {
    this.#terminate();
    await Promise.all(this.#runs.map((run) => run.exit()));
  }
}
