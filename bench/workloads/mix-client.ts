/*
 * The client programs of the mix. For each input line "RATE COUNT", a program produces COUNT records at RATE per
 * second, and waits until both consumer groups have received all of them. It then prints a JSON array for each group,
 * with each record's microseconds from when it was due until it was received. A duplicate makes the program exit.
 */
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { javaArguments, requiredJars } from "../systems/jars.ts";
import { endsWithBench, type Running } from "../systems/system.ts";
import { librdkafkaProgram } from "./librdkafka-load.ts";
import { bootstrapOf, javaSource } from "./load.ts";

const RECORD_BYTES = "1024";
/** A record counts as lost if it has not arrived this long after its round. A cold Kafka can be a minute behind. */
const LATENESS_MS_MAX = 120_000;

export class MixClient implements Disposable {
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #lines: AsyncIterator<string, undefined>;
  #errors = "";

  constructor(program: string, args: readonly string[]) {
    this.#child = spawn(program, args);
    endsWithBench(this.#child);
    const keep = (output: Buffer | Error): void =>
      void (this.#errors = `${this.#errors}${String(output)}`.slice(-4000));
    this.#child.stderr.on("data", keep);
    // The next round reports these errors, because the program's output has ended.
    for (const emitter of [this.#child, this.#child.stdin]) emitter.on("error", keep);
    this.#lines = createInterface({ input: this.#child.stdout })[Symbol.asyncIterator]();
  }

  get pid(): number {
    return this.#child.pid!;
  }

  /**
   * The latencies of one round in microseconds, by group and record.
   * @throws Error unless each group has received every record exactly once
   */
  async round({ rate, windowMs }: { rate: number; windowMs: number }): Promise<number[][]> {
    this.#child.stdin.write(`${rate} ${Math.round((rate * windowMs) / 1000)}\n`);
    const timer = setTimeout(() => this.#child.kill("SIGKILL"), windowMs + LATENESS_MS_MAX);
    const { value: line } = await this.#lines.next().finally(() => clearTimeout(timer));
    if (line !== undefined) return JSON.parse(line) as number[][];
    const cause = this.#child.killed ? "a consumer group did not receive every record" : "the client of the mix exited";
    throw new Error(`${cause}: ${this.#errors}`);
  }

  [Symbol.dispose](): void {
    this.#child.kill("SIGKILL");
  }
}

export type StartMixClient = (running: Running, topic: string) => MixClient;

export async function javaMix(): Promise<StartMixClient> {
  const jars = await requiredJars();
  return (running, topic) => {
    const { access } = running.brokers[0]!;
    const args = [bootstrapOf(running), topic, RECORD_BYTES, ...(access === undefined ? [] : [access.propertiesFile])];
    return new MixClient("java", [...javaArguments(jars, "512m"), javaSource("Mix"), ...args]);
  };
}

function librdkafkaSettingsOf(running: Running): Record<string, unknown> {
  const { access } = running.brokers[0]!;
  const security = access && {
    "security.protocol": "SASL_SSL",
    "ssl.ca.pem": access.ca,
    "sasl.mechanism": "SCRAM-SHA-256",
    "sasl.username": access.user?.name,
    "sasl.password": access.user?.password,
  };
  return { "bootstrap.servers": bootstrapOf(running), ...security };
}

export async function librdkafkaMix(): Promise<StartMixClient> {
  const { python, script } = await librdkafkaProgram("mix.py");
  return (running, topic) =>
    new MixClient(python, [script, JSON.stringify(librdkafkaSettingsOf(running)), topic, RECORD_BYTES]);
}
