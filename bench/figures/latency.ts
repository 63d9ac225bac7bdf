import type { Client } from "../workloads/client.ts";
import type { Row } from "../report/report.ts";
import { makeTopic, type RunningBroker } from "../systems/system.ts";
import { type Context, type Figures, note, type Pair, row, say } from "./context.ts";
import { singleRecordRuns } from "./single-records.ts";
import { repeating, warmUp } from "./turns.ts";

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
    return oneByOne.records;
  });
  await warmUp(context, pairs, "end to end, one record at a time", singleRound);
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
  }
  const steady = { topic: "steady", recordBytes: 1024, rate: 4000, warmUpSeconds, seconds };
  const oneByOne = { topic: "end-to-end", recordBytes: 1024, records: 2000 };
  await warmUpLatencies(context, pairs, { steady, oneByOne });
  for (let run = 0; run < context.extent.runs; run++) {
    for (const { system, running } of pairs) {
      const produce = await context.client.latency(running, steady);
      const end = await context.client.endToEnd(running, oneByOne);
      const steadily = `4,000/s p50 ${produce.p50} ms, p99 ${produce.p99} ms`;
      say(`${system.name}: ${steadily}; end to end p50 ${end.p50} ms, p99 ${end.p99} ms`);
      note(median, system.name, produce.p50);
      note(tail, system.name, produce.p99);
      note(endMedian, system.name, end.p50);
      note(endTail, system.name, end.p99);
    }
  }
  await singleRecordRuns(context, pairs, ({ system }, { recordsPerCpuSecond, p50, p99 }) => {
    note(singleCost, system.name, recordsPerCpuSecond);
    note(singleMedian, system.name, p50);
    note(singleTail, system.name, p99);
  });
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
