import { residentBytes, sleep } from "../measurement/machine.ts";
import type { Row } from "../report/report.ts";
import type { Running } from "../systems/system.ts";
import { type Context, type Figures, note, row, say, withSystem } from "./context.ts";

/** The mean resident memory of the brokers after five idle seconds, in megabytes. */
export async function idleMegabytes({ brokers }: Running): Promise<number> {
  await sleep(5000);
  return brokers.reduce((sum, { pid }) => sum + residentBytes(pid), 0) / brokers.length / 1e6;
}

/** How long three brokers take from nothing to the first acknowledged record, and what they hold when idle. */
export async function startFigures(context: Context): Promise<Row[]> {
  const starts: Figures = {};
  const memory: Figures = {};
  for (let run = 0; run < context.extent.runs; run++) {
    for (const system of context.systems) {
      await withSystem(system, { restartsBrokers: true }, async (running) => {
        const mean = await idleMegabytes(running);
        say(`${system.name}: usable in ${Math.round(running.startMs)} ms, idle ${Math.round(mean)} MB a broker`);
        note(starts, system.name, running.startMs);
        note(memory, system.name, mean);
      });
    }
  }
  return [
    row(starts, {
      group: "Memory and startup",
      figure: "startup of 3 brokers, until the first acknowledged record",
      unit: "ms",
      better: "less",
    }),
    row(memory, {
      group: "Memory and startup",
      figure: "resident memory per broker, idle, cold",
      unit: "MB",
      better: "less",
    }),
  ];
}
