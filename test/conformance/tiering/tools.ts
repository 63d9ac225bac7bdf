import { writeFileSync } from "node:fs";
import path from "node:path";
import { type Command, Program } from "../../harness/program.ts";

const LIMIT_MS = 600_000;

export type Config = Readonly<Record<string, string | number | boolean>>;

export interface System {
  readonly bootstrap: string;
  readonly brokerCount: number;
  /** For the tools' input files. */
  readonly directory: string;
}

const pairsOf = (config: Config): string[] => Object.entries(config).map(([key, value]) => `${key}=${value}`);

/** Kafka's tools and Java client, connected to one system. Every topic has one partition. One call at a time. */
export class Tools {
  readonly #program: Program;
  readonly #system: System;

  /** @param java  starts a main class of Kafka's jars. */
  constructor(java: Command, system: System) {
    this.#program = new Program(java, ["Tools"], LIMIT_MS);
    this.#system = system;
  }

  /** The output, or the exception of a failure. Its class stands for the error code; messages are not compared. */
  async call(...words: readonly (string | number)[]): Promise<string> {
    const program = this.#program;
    program.out = "";
    program.write(`${JSON.stringify(words.map(String))}\n`);
    await program.until(`${words[0]} ended`, () => program.out.endsWith("\n"));
    const { code, out, err } = JSON.parse(program.out) as { code: number; out: string; err: string };
    const exception = /org\.apache\.kafka\.[a-z.]+\.(\w+Exception)/.exec(`${out}${err}`)?.[1];
    if (exception !== undefined) return `exit code ${code}, ${exception}`;
    if (code !== 0) throw new Error(`${words.join(" ")} failed without an error of Kafka: ${out}${err}`);
    return out.trim();
  }

  tool(name: string, ...args: readonly (string | number)[]): Promise<string> {
    return this.call(`org.apache.kafka.tools.${name}`, "--bootstrap-server", this.#system.bootstrap, ...args);
  }

  create(topic: string, config: Config): Promise<string> {
    const size = ["--partitions", 1, "--replication-factor", this.#system.brokerCount];
    const settings = pairsOf(config).flatMap((pair) => ["--config", pair]);
    return this.tool("TopicCommand", "--create", "--topic", topic, ...size, ...settings);
  }

  delete(topic: string): Promise<string> {
    return this.tool("TopicCommand", "--delete", "--topic", topic);
  }

  /** The tiering keys among those that `kafka-topics --describe` lists. */
  async describe(topic: string): Promise<string> {
    const text = await this.tool("TopicCommand", "--describe", "--topic", topic);
    return (text.match(/(remote|local)\.[a-z.]+=[^,\s]*/g) ?? [text]).sort().join(" ");
  }

  alter(topic: string, config: Config): Promise<string> {
    return this.tool("ConfigCommand", "--alter", "--topic", topic, "--add-config", pairsOf(config).join(","));
  }

  unset(topic: string, key: string): Promise<string> {
    return this.tool("ConfigCommand", "--alter", "--topic", topic, "--delete-config", key);
  }

  /** The line of `kafka-configs --describe --all` for one key. */
  async config(topic: string, key: string): Promise<string> {
    const lines = (await this.tool("ConfigCommand", "--describe", "--all", "--topic", topic)).split("\n");
    return lines.map((line) => line.trim()).find((line) => line.startsWith(`${key}=`)) ?? "absent";
  }

  /** `kafka-get-offsets` prints nothing if there is no such offset. */
  async offset(topic: string, time: string | number): Promise<string> {
    return (await this.tool("GetOffsetShell", "--topic", topic, "--time", time)).replace(`${topic}:0:`, "") || "none";
  }

  consume(topic: string, count: number, ...options: readonly string[]): Promise<string> {
    const shown = pairsOf({ "print.offset": true, "print.timestamp": true, "print.key": true, "print.value": false });
    const format = shown.flatMap((pair) => ["--formatter-property", pair]);
    const limits = ["--max-messages", count, "--timeout-ms", 60_000];
    const from = ["--topic", topic, "--from-beginning"];
    return this.tool("consumer.ConsoleConsumer", ...from, ...limits, ...format, ...options);
  }

  deleteRecords(topic: string, offset: number): Promise<string> {
    const file = path.join(this.#system.directory, "offsets.json");
    writeFileSync(file, JSON.stringify({ version: 1, partitions: [{ topic, partition: 0, offset }] }));
    return this.tool("DeleteRecordsCommand", "--offset-json-file", file);
  }

  /** The distinct entries of the topic's replicas. */
  async logDirs(topic: string): Promise<string> {
    const text = await this.tool("LogDirsCommand", "--describe", "--topic-list", topic);
    return [...new Set(text.match(/\{"partition":.*?\}/g) ?? [text])].join(" ");
  }

  async produce(topic: string, timestamps: readonly number[], outcome = "plain"): Promise<void> {
    const failure = await this.call("produce", this.#system.bootstrap, topic, outcome, timestamps.join(","));
    if (failure !== "") throw new Error(`cannot produce to ${topic}: ${failure}`);
  }

  offsetsForTimes(topic: string, timestamp: number): Promise<string> {
    return this.call("offsetsForTimes", this.#system.bootstrap, topic, timestamp);
  }

  /** The first record from `offset` on, without an offset reset. */
  poll(topic: string, offset: number): Promise<string> {
    return this.call("poll", this.#system.bootstrap, topic, offset);
  }

  close(): Promise<void> {
    this.#program.endInput();
    return this.#program.end();
  }
}
