import type { Client } from "../workloads/client.ts";
import type { Row } from "../report/report.ts";
import { cpuSeconds, nowMs } from "../measurement/machine.ts";
import { metadata, produce, recordBatch } from "../protocol/requests.ts";
import { percentile } from "../measurement/statistics.ts";
import { makeTopic, type RunningBroker, withConnection } from "../systems/system.ts";
import { type Context, type Figures, note, type Pair, row, say } from "./context.ts";
import { repeating, warmUp } from "./turns.ts";

const SINGLE_RECORDS = 9000;

/** How long single records take, one after the other over one connection to the leader: sorted, milliseconds. */
async function singleRecords({ running }: Pair): Promise<number[]> {
  const [first] = running.brokers as readonly RunningBroker[];
  const { partitions } = await withConnection(first as RunningBroker, (connection) => metadata(connection, "single"));
  const leader = running.brokers.find(({ id }) => id === partitions[0]?.leader);
  if (leader === undefined) throw new Error("the partition has no leader");
  const batch = recordBatch({ count: 1, valueBytes: 1024, timestampMs: Date.now() });
  return withConnection(leader, async (connection) => {
    const tookMs: number[] = [];
    for (let sent = 0; sent < SINGLE_RECORDS; sent++) {
      const startMs = nowMs();
      const code = await produce(connection, { topic: "single", partition: 0, batch });
      if (code !== 0) throw new Error(`a produce failed with error code ${code}`);
      // The first third warms up what handles it.
      if (sent >= SINGLE_RECORDS / 3) tookMs.push(nowMs() - startMs);
    }
    return tookMs.sort((a, b) => a - b);
  });
}

interface Loads {
  readonly steady: Parameters<Client["latency"]>[1];
  readonly oneByOne: Parameters<Client["endToEnd"]>[1];
}

async function warmUpLatencies(context: Context, pairs: readonly Pair[], { steady, oneByOne }: Loads): Promise<void> {
  const { client } = context;
  const seconds = Math.round(context.extent.warmUp.roundMs / 1000);
  const steadyRound = repeating(async ({ running }) => {
    await client.latency(running, { ...steady, warmUpSeconds: 1, seconds });
    return steady.rate * (1 + seconds);
  });
  await warmUp(context, pairs, "produce at 4,000 records/s", steadyRound);
  const singleRound = repeating(async (pair) => {
    await client.endToEnd(pair.running, oneByOne);
    await singleRecords(pair);
    return oneByOne.records + SINGLE_RECORDS;
  });
  await warmUp(context, pairs, "one record at a time", singleRound);
}

/** How long a produce takes at a steady rate that neither system finds hard, and one record from end to end. */
export async function latencyFigures(context: Context, pairs: readonly Pair[]): Promise<Row[]> {
  const [median, tail, endMedian, endTail]: [Figures, Figures, Figures, Figures] = [{}, {}, {}, {}];
  const [singleMedian, singleTail, singleCost]: [Figures, Figures, Figures] = [{}, {}, {}];
  const seconds = Math.round(context.extent.windowMs / 1000);
  const warmUpSeconds = Math.round(context.extent.clientWarmUpMs / 1000);
  for (const { running } of pairs) {
    await makeTopic(running.brokers[0] as RunningBroker, { name: "steady", partitions: 6 });
    await makeTopic(running.brokers[0] as RunningBroker, { name: "end-to-end", partitions: 1 });
    await makeTopic(running.brokers[0] as RunningBroker, { name: "single", partitions: 1 });
  }
  const steady = { topic: "steady", recordBytes: 1024, rate: 4000, warmUpSeconds, seconds };
  const oneByOne = { topic: "end-to-end", recordBytes: 1024, records: 2000 };
  await warmUpLatencies(context, pairs, { steady, oneByOne });
  for (let run = 0; run < context.extent.runs; run++) {
    for (const pair of pairs) {
      const { system, running } = pair;
      const produce = await context.client.latency(running, steady);
      const end = await context.client.endToEnd(running, oneByOne);
      const steadily = `4,000/s p50 ${produce.p50} ms, p99 ${produce.p99} ms`;
      say(`${system.name}: ${steadily}; end to end p50 ${end.p50} ms, p99 ${end.p99} ms`);
      note(median, system.name, produce.p50);
      note(tail, system.name, produce.p99);
      note(endMedian, system.name, end.p50);
      note(endTail, system.name, end.p99);
      const cpu = cpuSeconds(running.pids);
      const single = await singleRecords(pair);
      note(singleCost, system.name, SINGLE_RECORDS / (cpuSeconds(running.pids) - cpu));
      note(singleMedian, system.name, percentile(single, 0.5));
      note(singleTail, system.name, percentile(single, 0.99));
    }
  }
  const single = "produce one record at a time";
  const latency = (figures: Figures, figure: string): Row =>
    row(figures, { group: "Latency", figure, unit: "ms", better: "less" });
  return [
    row(singleCost, { group: "Produce", figure: `${single}, per broker CPU-second`, unit: "records", better: "more" }),
    latency(singleMedian, `${single}, p50 latency`),
    latency(singleTail, `${single}, p99 latency`),
    latency(median, "produce at a steady 4,000 records/s, p50 latency"),
    latency(tail, "produce at a steady 4,000 records/s, p99 latency"),
    latency(endMedian, "end to end, one record at a time, p50 latency"),
    latency(endTail, "end to end, one record at a time, p99 latency"),
  ];
}
