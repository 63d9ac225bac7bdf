/*
 * A driver is a client program with one producer and two consumer groups, which stay connected between rounds.
 *
 * For each input line "RATE COUNT BACKLOG", it produces COUNT records at RATE per second. It pauses while a group
 * lacks BACKLOG records, and omits the remaining records if it is a second late after the round's end. When both groups
 * have received every record, it writes native 32-bit integers: the number of records sent, and for each group every
 * record's microseconds from its due time until its arrival. A duplicate makes the driver exit.
 */
import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { bootstrapOf, endsWithBench, type Running } from "../../test/harness/systems/system.ts";

export const PARTITIONS = 200;
const INTEGER_BYTES = 4;
/** A record counts as lost if it has not arrived this long after its round. A cold Kafka can be a minute behind. */
const LATENESS_MS_MAX = 120_000;
/** These limit the driver's memory, and the time in which an overloaded system drains its backlog. */
const BACKLOG_SECONDS_MAX = 4;
const BACKLOG_RECORDS_MAX = 500_000;

export interface Offer {
  readonly rate: number;
  readonly durationMs: number;
  readonly backlogMax?: number | undefined;
}

export class Driver implements Disposable {
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #output: AsyncIterator<Buffer, undefined>;
  #errors = "";

  /** `topic` must be empty. */
  constructor(program: string, running: Running, topic: string, partitions = PARTITIONS) {
    const { access } = running.brokers[0]!;
    const security = { CA: access?.ca ?? undefined, USERNAME: access?.user?.name, PASSWORD: access?.user?.password };
    const target = { BOOTSTRAP: bootstrapOf(running), TOPIC: topic, PARTITIONS: `${partitions}` };
    this.#child = spawn(program, { env: { ...target, ...security, GOMAXPROCS: "1" } });
    endsWithBench(this.#child);
    const keep = (text: Buffer | Error): void => void (this.#errors = `${this.#errors}${String(text)}`.slice(-2000));
    this.#child.stderr.on("data", keep);
    // The next round reports these errors, because the program's output has ended.
    for (const emitter of [this.#child, this.#child.stdin]) emitter.on("error", keep);
    this.#output = this.#child.stdout[Symbol.asyncIterator]();
  }

  get pid(): number {
    return this.#child.pid!;
  }

  /**
   * The latencies of one round in microseconds, by group and record.
   * @throws Error unless each group has received every sent record exactly once
   */
  async round({ rate, durationMs, backlogMax }: Offer): Promise<Uint32Array[]> {
    const backlog = backlogMax ?? Math.min(BACKLOG_RECORDS_MAX, rate * BACKLOG_SECONDS_MAX);
    this.#child.stdin.write(`${rate} ${Math.ceil((rate * durationMs) / 1000)} ${backlog}\n`);
    const timer = setTimeout(() => this.#child.kill("SIGKILL"), durationMs + LATENESS_MS_MAX);
    try {
      const chunks = [await this.#read()];
      const sent = integersOf(chunks[0]!.subarray(0, INTEGER_BYTES))[0]!;
      for (let bytes = chunks[0]!.length; bytes < (1 + 2 * sent) * INTEGER_BYTES; bytes += chunks.at(-1)!.length) {
        chunks.push(await this.#read());
      }
      const latencies = integersOf(Buffer.concat(chunks)).subarray(1);
      return [latencies.subarray(0, sent), latencies.subarray(sent)];
    } finally {
      clearTimeout(timer);
    }
  }

  async #read(): Promise<Buffer> {
    const { value } = await this.#output.next();
    if (value !== undefined) return value;
    const cause = this.#child.killed ? "a consumer group did not receive every record" : "the client exited";
    throw new Error(`${cause}: ${this.#errors}`);
  }

  [Symbol.dispose](): void {
    this.#child.kill("SIGKILL");
  }
}

const integersOf = (bytes: Buffer): Uint32Array => new Uint32Array(new Uint8Array(bytes).buffer);
