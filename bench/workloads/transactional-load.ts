import { javaArguments } from "../systems/jars.ts";
import { bootstrapOf, javaSource } from "./load.ts";
import { cpuSeconds, nowMs, sleep } from "../measurement/machine.ts";
import { type Running, until } from "../systems/system.ts";
import { Talker } from "./talker.ts";

/** What producers write, one transaction after the other, with the client's own settings. */
export interface TransactionalLoad {
  readonly topic: string;
  readonly producers: number;
  /** Of one transaction. */
  readonly records: number;
  readonly recordBytes: number;
  readonly warmUpMs: number;
  readonly windowMs: number;
}

export interface TransactionalWindow {
  /** Committed. */
  readonly transactions: number;
  readonly seconds: number;
  /** Processor time of all broker processes. */
  readonly brokerCpuSeconds: number;
}

let runs = 0;

/** Runs TransactionalProducers; counts what is committed, and the processor time of the brokers, after the warm-up. */
export async function measureTransactions(
  jars: string,
  running: Running,
  load: TransactionalLoad,
): Promise<TransactionalWindow> {
  const { topic, producers, records, recordBytes } = load;
  const ids = `transactions-${process.pid}-${++runs}`;
  const args = [bootstrapOf(running), topic, ids, producers, records, recordBytes].map(String);
  const program = [...javaArguments(jars, "512m"), javaSource("TransactionalProducers")];
  const talker = new Talker("TransactionalProducers", [...program, ...args]);
  const committed = async (): Promise<number> => Number.parseInt(await talker.next(), 10);
  try {
    await until("a first transaction", async () => (await committed()) > 0, { limitMs: 120_000 });
    await sleep(load.warmUpMs);
    const first = await committed();
    const [cpu, startMs] = [cpuSeconds(running.pids), nowMs()];
    await sleep(load.windowMs);
    const last = await committed();
    const [seconds, brokerCpuSeconds] = [(nowMs() - startMs) / 1000, cpuSeconds(running.pids) - cpu];
    await talker.end("asked");
    return { transactions: last - first, seconds, brokerCpuSeconds };
  } finally {
    await talker.end("killed");
  }
}
