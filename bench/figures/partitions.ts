import { alternateTimes } from "../measurement/rounds.ts";
import { digits, type Row } from "../report/report.ts";
import { summarise } from "../../test/harness/measurement/statistics.ts";
import { type Context, type Figures, note, type Pair, row, say } from "./context.ts";
import { measureLoadOf } from "./throughput.ts";
import { warmUp } from "./turns.ts";

/** The default `log.unsynced.max.age.ms`. A shorter round might miss the background sync of the logs. */
const WINDOW_MS = 30_000;

/** The cost of produce to a topic of 6 and of 3,000 partitions, with three replicas each. */
export async function partitionFigures(context: Context, pairs: readonly Pair[]): Promise<Row[]> {
  const [few, many, share]: [Figures, Figures, Figures] = [{}, {}, {}];
  const counts = [[6, few] as const, [3000, many] as const];
  const { clientWarmUpMs: warmUpMs } = context.extent;
  for (const [partitions] of counts) {
    await warmUp(context, pairs, `produce to ${partitions.toLocaleString("en-US")} partitions`, (pair, roundMs) =>
      measureLoadOf(context, pair, { partitions, warmUpMs: 0, windowMs: roundMs }),
    );
  }
  // Each round has both counts, so that a change in the machine's speed affects them alike.
  await alternateTimes(context.extent.runs, pairs, async (pair) => {
    for (const [partitions, figures] of counts) {
      const megabytes = await measureLoadOf(context, pair, { partitions, warmUpMs, windowMs: WINDOW_MS });
      say(`${pair.system.name}, ${partitions} partitions: ${digits(megabytes)} MB per broker CPU-second`);
      note(figures, pair.system.name, megabytes);
    }
  });
  for (const { name } of pairs.map(({ system }) => system)) {
    note(share, name, (100 * summarise(many[name]!).median) / summarise(few[name]!).median);
  }
  const about = { group: "Produce", unit: "MB", better: "more" } as const;
  const figureOf = (count: string): string => `produce 1 KB records to ${count} partitions, per broker CPU-second`;
  return [
    row(few, { ...about, figure: figureOf("6") }),
    row(many, { ...about, figure: figureOf("3,000") }),
    row(share, { ...about, figure: `${figureOf("3,000")}, relative to 6 partitions`, unit: "%" }),
  ];
}
