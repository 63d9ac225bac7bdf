import type { ChildProcess } from "node:child_process";
import { mkdirSync, statSync, truncateSync, writeFileSync } from "node:fs";
import path from "node:path";
import { KafkaServer } from "#testing/kafka.ts";
import { hasExited } from "#testing/processes.ts";
import { until } from "#testing/until.ts";
import type { Command } from "../../harness/program.ts";

const segmentName = (baseOffset: number): string => `${String(baseOffset).padStart(20, "0")}.log`;

/** An Apache Kafka whose servers can be killed. By default, a topic has a replica on each server. */
export class Source {
  readonly ids: readonly number[];
  readonly bootstrap: string;
  readonly #java: Command;
  readonly #directory: string;
  readonly #servers: readonly KafkaServer[];
  readonly #processes = new Map<number, ChildProcess>();

  private constructor(java: Command, directory: string, servers: readonly KafkaServer[]) {
    this.ids = servers.map(({ id }) => id);
    this.bootstrap = servers.map((server) => server.address("PLAINTEXT")).join();
    this.#java = java;
    this.#directory = directory;
    this.#servers = servers;
  }

  /** Returns before the servers are ready. */
  static async start(java: Command, { directory, servers }: { directory: string; servers: number }): Promise<Source> {
    const settings = {
      "auto.create.topics.enable": "false",
      "default.replication.factor": servers,
      "min.insync.replicas": Math.min(2, servers),
      "offsets.topic.num.partitions": 1,
      "transaction.state.log.num.partitions": 1,
      "log.cleaner.backoff.ms": 100,
      "log.cleaner.dedupe.buffer.size": 4_000_000,
      // A restarted server cannot register until its previous session has expired.
      "broker.heartbeat.interval.ms": 500,
      "broker.session.timeout.ms": servers === 1 ? 2000 : 6000,
    };
    const listeners = { PLAINTEXT: "PLAINTEXT" };
    const formatted = await KafkaServer.format(java, { directory, servers, listeners, settings });
    const source = new Source(java, directory, formatted);
    source.restart();
    return source;
  }

  /** Starts every server that is not running. */
  restart(): void {
    for (const server of this.#servers) {
      if (!this.#processes.has(server.id)) this.#processes.set(server.id, server.start(this.#java));
    }
  }

  async kill(ids: readonly number[]): Promise<void> {
    const killed = ids.flatMap((id) => this.#processes.get(id) ?? []);
    for (const child of killed) child.kill("SIGKILL");
    for (const id of ids) this.#processes.delete(id);
    await until("Kafka exits", () => killed.every(hasExited));
  }

  /** Call it before the topic is created. Kafka takes a new log's start from the name of the segment that it finds. */
  startLogAt(topic: string, offset: number): void {
    for (const directory of this.#logsOf(topic)) {
      mkdirSync(directory);
      writeFileSync(path.join(directory, segmentName(offset)), "");
    }
  }

  /** Drops the second half of every replica of partition 0, as a power failure may. All servers must be down. */
  loseTail(topic: string): void {
    for (const directory of this.#logsOf(topic)) {
      const file = path.join(directory, segmentName(0));
      truncateSync(file, statSync(file).size >> 1);
    }
  }

  #logsOf(topic: string): string[] {
    return this.ids.map((id) => path.join(this.#directory, `${id}`, "data", `${topic}-0`));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.kill(this.ids);
  }
}
