import type { Row } from "../report/report.ts";
import { makeTopic, type RunningBroker } from "../systems/system.ts";
import type { TailLoad, TailWindow } from "../workloads/tail.ts";
import { type Context, type Figures, note, type OnRound, type Pair, row, say } from "./context.ts";
import { deletingAfterAll } from "./topics.ts";
import { warmTurns } from "./turns.ts";

const load = { partitions: 6, recordBytes: 1024, consumers: 10 };
/** Records a second: so few that the brokers mostly sleep. */
const QUIET_RATE = 1000;
/** About what two cores take with such clients on them; where a system takes less, less is read. */
const BUSY_RATE = 5000;

const IDLE_CORES_MIN = 0.1;

/** Megabytes read for each second of processor time of the brokers, what is produced meanwhile included. */
export const efficiencyOf = (window: TailWindow): number =>
  window.consumedBytesPerSecond / 1e6 / window.withConsumersCores;

function describe({ system }: Pair, window: TailWindow): string {
  const read = `${(window.consumedBytesPerSecond / 1e6).toFixed(1)} MB/s read at the tail`;
  const cores = `${window.withConsumersCores.toFixed(3)} cores, ${window.idleCores.toFixed(2)} idle`;
  return `${system.name}: ${read}, ${efficiencyOf(window).toFixed(1)} MB per broker CPU-second (${cores})`;
}

/** Warms up on one rate, then reports each measured round. Measures nothing without the Java client. */
async function atRate(
  context: Context,
  pairs: readonly Pair[],
  { rate, measuresProduceAlone }: Pick<TailLoad, "rate" | "measuresProduceAlone">,
  seen: OnRound<TailWindow>,
): Promise<void> {
  const { tail } = context.client;
  if (tail === null) return;
  const topic = `tail-${rate}`;
  await deletingAfterAll(pairs, [topic], async () => {
    for (const { running } of pairs) {
      await makeTopic(running.brokers[0] as RunningBroker, { name: topic, partitions: load.partitions });
    }
    await warmTurns<TailWindow>(context, pairs, {
      workload: `consumers at the tail of ${rate.toLocaleString("en-US")} records/s`,
      measure: ({ running }, times) => tail(running, { ...load, topic, rate, measuresProduceAlone, ...times }),
      figureOf: efficiencyOf,
      describe,
      seen,
    });
  });
}

/** Ten consumers at the tail of up to 5,000 records/s. */
export const busyTailRuns = (context: Context, pairs: readonly Pair[], seen: OnRound<TailWindow>): Promise<void> =>
  atRate(context, pairs, { rate: BUSY_RATE, measuresProduceAlone: false }, seen);

/** What reading at the tail costs the brokers, with what is produced there and beyond it. */
export async function tailFigures(context: Context, pairs: readonly Pair[]): Promise<Row[]> {
  if (context.client.tail === null) return [];
  const [busy, read, efficiency, added]: [Figures, Figures, Figures, Figures] = [{}, {}, {}, {}];
  const [alone, together]: [Figures, Figures] = [{}, {}];
  await busyTailRuns(context, pairs, ({ system }, window) => {
    note(busy, system.name, efficiencyOf(window));
    note(read, system.name, window.consumedBytesPerSecond / 1e6);
  });
  await atRate(context, pairs, { rate: QUIET_RATE, measuresProduceAlone: true }, ({ system }, window) => {
    const addedCores = window.withConsumersCores - window.produceCores!;
    // Brokers that lack CPU time batch more, so the difference would not be the cost of the consumers.
    if (window.idleCores < IDLE_CORES_MIN || addedCores <= 0) {
      return say(`${system.name}: run discarded: too little idle CPU`);
    }
    note(efficiency, system.name, efficiencyOf(window));
    note(added, system.name, window.consumedBytesPerSecond / 1e6 / Math.max(0.001, addedCores));
    note(alone, system.name, window.produceCores!);
    note(together, system.name, window.withConsumersCores);
  });
  const few = `${QUIET_RATE.toLocaleString("en-US")} records/s`;
  const many = `${BUSY_RATE.toLocaleString("en-US")} records/s`;
  const produce = `CPU usage of all brokers at a steady ${few}`;
  const each = "per broker CPU-second";
  return [
    row(busy, {
      group: "Consume",
      figure: `${load.consumers} consumers at the tail of up to ${many}, ${each}`,
      unit: "MB",
      better: "more",
    }),
    row(read, {
      group: "Consume",
      figure: `${load.consumers} consumers at the tail of up to ${many}, total throughput`,
      unit: "MB/s",
      better: "more",
    }),
    row(efficiency, {
      group: "Consume",
      figure: `${load.consumers} consumers at the tail of ${few}, ${each}`,
      unit: "MB",
      better: "more",
    }),
    row(added, {
      group: "Consume",
      figure: `${load.consumers} consumers at the tail of ${few}, per broker CPU-second that the consumers add`,
      unit: "MB",
      better: "more",
    }),
    row(alone, { group: "Consume", figure: `${produce}, without consumers`, unit: "cores", better: "less" }),
    row(together, {
      group: "Consume",
      figure: `${produce}, with ${load.consumers} consumers`,
      unit: "cores",
      better: "less",
    }),
  ];
}
