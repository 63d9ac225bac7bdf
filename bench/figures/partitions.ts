import type { Row } from "../report/report.ts";
import type { Context, Pair } from "./context.ts";
import { Series } from "./series.ts";
import { measureLoadOf } from "./throughput.ts";
import { alternate, warmUp } from "./turns.ts";

/** Of one topic; each has three replicas. */
const COUNTS = [6, 60, 600, 3000];
/** From this count on, a second row compares the result with that of 6 partitions. */
const MANY = 600;

/** How the cost of a record grows with the number of partitions that it may go to. */
export async function partitionFigures(
  context: Context,
  pairs: readonly Pair[],
  counts: readonly number[] = COUNTS,
): Promise<Row[]> {
  const carried = new Series("partitions", "Produce, per broker CPU-second");
  const { windowMs, clientWarmUpMs: warmUpMs } = context.extent;
  for (const count of counts) {
    await warmUp(context, pairs, `produce to ${count.toLocaleString("en-US")} partitions`, (pair, roundMs) =>
      measureLoadOf(context, pair, { partitions: count, warmUpMs: 0, windowMs: roundMs }),
    );
  }
  // Each round has every count, so that a change in the machine's speed affects all counts alike.
  await alternate(context, pairs, async (pair) => {
    for (const count of counts) {
      carried.note({ ...pair, count }, await measureLoadOf(context, pair, { partitions: count, warmUpMs, windowMs }));
    }
  });
  const about = { group: "Produce", unit: "MB", better: "more" } as const;
  const rows = counts.flatMap((count) => {
    const figure = `produce 1 KB records to ${count.toLocaleString("en-US")} partitions, per broker CPU-second`;
    if (count < MANY) return [carried.at(count, { ...about, figure })];
    return [
      carried.at(count, { ...about, figure }),
      carried.share({ count, base: 6 }, { ...about, figure: `${figure}, relative to 6 partitions` }),
    ];
  });
  return [...rows, ...carried.plotted(null, { ...about, figure: "" })];
}
