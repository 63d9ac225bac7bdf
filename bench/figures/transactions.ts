import { recordsIn } from "../protocol/log-ends.ts";
import type { Row } from "../report/report.ts";
import { makeTopic, type RunningBroker } from "../systems/system.ts";
import type { TransactionalWindow } from "../workloads/transactional-load.ts";
import { type Context, type Figures, note, type Pair, row } from "./context.ts";
import { warmTurns } from "./turns.ts";

const load = { topic: "transactions", producers: 10, records: 100, recordBytes: 1024 };
const PARTITIONS = 6;

const perCpuSecond = ({ transactions, brokerCpuSeconds }: TransactionalWindow): number =>
  transactions / brokerCpuSeconds;

/** Transactions that one second of the brokers' processor time carries. */
export async function transactionFigures(context: Context, pairs: readonly Pair[]): Promise<Row[]> {
  const { transactions } = context.client;
  if (transactions === null) return [];
  const [efficiency, rate]: [Figures, Figures] = [{}, {}];
  for (const { running } of pairs) {
    await makeTopic(running.brokers[0] as RunningBroker, { name: load.topic, partitions: PARTITIONS });
  }
  await warmTurns<TransactionalWindow>(context, pairs, {
    workload: "transactions",
    async measure({ system, running }, times) {
      const before = await recordsIn(running, load.topic);
      const window = await transactions(running, { ...load, ...times });
      const written = (await recordsIn(running, load.topic)) - before;
      if (written < window.transactions * load.records) throw new Error(`${system.name} has ${written} records`);
      return window;
    },
    figureOf: perCpuSecond,
    describe: ({ system }, window) =>
      `${system.name}: ${Math.round(window.transactions / window.seconds)} transactions/s, ` +
      `${Math.round(perCpuSecond(window))} per broker CPU-second`,
    seen({ system }, window) {
      note(efficiency, system.name, perCpuSecond(window));
      note(rate, system.name, window.transactions / window.seconds);
    },
  });
  const figure = `transactions of ${load.records} records of 1 KB by ${load.producers} producers`;
  return [
    row(efficiency, {
      group: "Transactions",
      figure: `${figure}, per broker CPU-second`,
      unit: "transactions",
      better: "more",
    }),
    row(rate, {
      group: "Transactions",
      figure: `${figure}, maximum throughput`,
      unit: "transactions/s",
      better: "more",
    }),
  ];
}
