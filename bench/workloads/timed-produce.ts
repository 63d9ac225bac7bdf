import { cpuSeconds, nowMs } from "../../test/harness/measurement/machine.ts";
import { percentile } from "../../test/harness/measurement/statistics.ts";
import type { Connection } from "../../test/harness/protocol/connection.ts";
import { leadersOf } from "../../test/harness/protocol/log-ends.ts";
import { produce, recordBatch } from "../../test/harness/protocol/requests.ts";
import { makeTopic, produceSurely, type Running, withConnection } from "../../test/harness/systems/system.ts";
import { rateOf } from "./pace.ts";

export interface ProduceLoad {
  readonly topic: string;
  /** The number of 1 KB records in each request. */
  readonly records: number;
  readonly inFlight: number;
  readonly windowMs: number;
  /** The settings of a new topic. */
  readonly config?: Readonly<Record<string, string>>;
}

export interface ProduceCost {
  readonly recordsPerCpuSecond: number;
  /** Latencies in milliseconds. */
  readonly p50: number;
  readonly p99: number;
}

const batchOf = (count: number): Buffer => recordBatch({ count, valueBytes: 1024, timestampMs: Date.now() });

/** Produces to partition 0 over one connection, and counts the CPU time of `pids`. */
export async function timedProduce(
  connection: Connection,
  pids: readonly number[],
  load: ProduceLoad,
): Promise<ProduceCost> {
  const to = { topic: load.topic, partition: 0, batch: batchOf(load.records) };
  const tookMs: number[] = [];
  const cpu = cpuSeconds(pids);
  await rateOf(load.windowMs, load.inFlight, async () => {
    const startMs = nowMs();
    const code = await produce(connection, to);
    if (code !== 0) throw new Error(`a produce failed with error code ${code}`);
    tookMs.push(nowMs() - startMs);
  });
  const recordsPerCpuSecond = (tookMs.length * load.records) / (cpuSeconds(pids) - cpu);
  tookMs.sort((a, b) => a - b);
  return { recordsPerCpuSecond, p50: percentile(tookMs, 0.5), p99: percentile(tookMs, 0.99) };
}

/** {@link timedProduce} at the leader of a new topic, which the caller must delete. */
export async function timedProduceToNewTopic(running: Running, load: ProduceLoad): Promise<ProduceCost> {
  const { topic, config = {} } = load;
  await makeTopic(running.brokers[0]!, { name: topic, partitions: 1, config });
  const [leader] = await leadersOf(running, topic);
  return withConnection(leader!, async (connection) => {
    await produceSurely(connection, { topic, partition: 0, batch: batchOf(1) });
    return await timedProduce(connection, running.pids, load);
  });
}

export const describeCost = ({ recordsPerCpuSecond, p50, p99 }: ProduceCost): string =>
  `${Math.round(recordsPerCpuSecond)} records per CPU-second, p50 ${p50.toFixed(2)} ms, p99 ${p99.toFixed(2)} ms`;
