import type { Row } from "../report/report.ts";
import type { ShareWindow } from "../workloads/share-load.ts";
import { makeTopic, type RunningBroker } from "../systems/system.ts";
import { type Context, type Figures, note, type Pair, row } from "./context.ts";
import { warmTurns } from "./turns.ts";

const load = { topic: "share", recordBytes: 1024, rate: 1000, consumers: 10 };
const PARTITIONS = 6;

const perCpuSecond = ({ records, brokerCpuSeconds }: ShareWindow): number => records / brokerCpuSeconds;

/** What a share group reads for each second of the brokers' processor time. */
export async function shareFigures(context: Context, pairs: readonly Pair[]): Promise<Row[]> {
  const { share } = context.client;
  if (share === null) return [];
  const efficiency: Figures = {};
  for (const { running } of pairs) {
    await makeTopic(running.brokers[0] as RunningBroker, { name: load.topic, partitions: PARTITIONS });
  }
  await warmTurns<ShareWindow>(context, pairs, {
    workload: "share group",
    measure: ({ running }, times) => share(running, { ...load, ...times }),
    figureOf: perCpuSecond,
    describe: ({ system }, window) =>
      `${system.name}: a share group read ${Math.round(window.records / window.seconds)} records/s, ` +
      `${Math.round(perCpuSecond(window))} per broker CPU-second`,
    seen: ({ system }, window) => note(efficiency, system.name, perCpuSecond(window)),
  });
  const cpu = "per broker CPU-second";
  const rate = `${load.rate.toLocaleString("en-US")} records/s`;
  return [
    row(efficiency, {
      group: "Consumer groups",
      figure: `share group of ${load.consumers} at the tail of ${rate} of 1 KB, ${cpu}`,
      unit: "records",
      better: "more",
    }),
  ];
}
