import { javaArguments } from "../systems/jars.ts";
import { bootstrapOf, javaSource } from "./load.ts";
import { recordsIn } from "../protocol/log-ends.ts";
import { cpuSeconds, nowMs, sleep } from "../measurement/machine.ts";
import { type Running, until } from "../systems/system.ts";
import { steadyProducer } from "./tail.ts";
import { Talker } from "./talker.ts";

/** A steady produce, and a share group that reads it as it comes. */
export interface ShareLoad {
  readonly topic: string;
  readonly recordBytes: number;
  /** Records a second. */
  readonly rate: number;
  /** Members of the group. */
  readonly consumers: number;
  readonly warmUpMs: number;
  readonly windowMs: number;
}

export interface ShareWindow {
  /** Read by the group. */
  readonly records: number;
  readonly seconds: number;
  /** Processor time of all broker processes. */
  readonly brokerCpuSeconds: number;
}

/** So much of what is produced has to be read meanwhile, or the group fell behind. */
const LEAST_PART = 0.9;

let runs = 0;

/** Runs ShareConsumers beside a producer; counts what they read, and the processor time of the brokers. */
export async function measureShare(jars: string, running: Running, load: ShareLoad): Promise<ShareWindow> {
  const { topic, consumers } = load;
  const args = [bootstrapOf(running), topic, `share-${process.pid}-${++runs}`, `${consumers}`];
  const reads = new Talker("ShareConsumers", [...javaArguments(jars, "768m"), javaSource("ShareConsumers"), ...args]);
  const read = async (): Promise<number> => Number.parseInt(await reads.next(), 10);
  let produces: Talker | undefined;
  try {
    await read();
    produces = steadyProducer(jars, running, load);
    // A new group begins with what comes after it.
    await until("a record for the share group", async () => (await read()) > 0, { limitMs: 60_000 });
    await sleep(load.warmUpMs);
    const [first, produced] = [await read(), await recordsIn(running, topic)];
    const [cpu, startMs] = [cpuSeconds(running.pids), nowMs()];
    await sleep(load.windowMs);
    const [brokerCpuSeconds, seconds] = [cpuSeconds(running.pids) - cpu, (nowMs() - startMs) / 1000];
    const [records, expected] = [(await read()) - first, (await recordsIn(running, topic)) - produced];
    if (records < LEAST_PART * expected) throw new Error(`a share group read ${records} of ${expected} records`);
    produces.check();
    await reads.end("asked");
    return { records, seconds, brokerCpuSeconds };
  } finally {
    await reads.end("killed");
    await produces?.end("killed");
  }
}
