import { writeFileSync } from "node:fs";
import path from "node:path";
import { writeToEach } from "../protocol/every-partition.ts";
import { run } from "../systems/jars.ts";
import { bootstrapOf } from "../workloads/load.ts";
import { recordsIn } from "../protocol/log-ends.ts";
import { nowMs } from "../measurement/machine.ts";
import { packagedCommand } from "../systems/packaged.ts";
import type { Row } from "../report/report.ts";
import { makeTopic, type Running, type RunningBroker } from "../systems/system.ts";
import { type Context, folderOf, row, say, withSystem } from "./context.ts";

const topic = "lines";
const LINES = 1_000_000;
const RUNS_MAX = 3;
const KINDS = { "without keys": [], "with keys": ["--key-separator", ":"] } as const;

async function recordsASecond(running: Running, flags: readonly string[]): Promise<number> {
  const args = [await packagedCommand(), "produce", topic, ...flags, "--bootstrap", bootstrapOf(running)];
  const before = await recordsIn(running, topic);
  const startMs = nowMs();
  const { status, output } = await run(process.execPath, args);
  const seconds = (nowMs() - startMs) / 1000;
  const written = (await recordsIn(running, topic)) - before;
  if (status !== 0 || written !== LINES) throw new Error(`tidemark produce wrote ${written} records: ${output}`);
  return LINES / seconds;
}

/** How fast `tidemark produce` spreads a file over 1,000 partitions. */
export async function commandFigures({ systems, extent }: Context): Promise<Row[]> {
  const system = systems.find(({ name }) => name === "Tidemark");
  if (system === undefined) return [];
  return await withSystem(system, {}, async (running) => {
    const file = path.join(folderOf(system), "lines.txt");
    writeFileSync(file, Array.from({ length: LINES }, (_, index) => `${index}:`.padEnd(100, "tidemark ")).join("\n"));
    await makeTopic(running.brokers[0] as RunningBroker, { name: topic, partitions: 1000 });
    await writeToEach(running, topic);
    const rows: Row[] = [];
    for (const [kind, flags] of Object.entries(KINDS)) {
      const rates: number[] = [];
      while (rates.length < Math.min(RUNS_MAX, extent.runs))
        rates.push(await recordsASecond(running, [file, ...flags]));
      const figure = `\`tidemark produce\` to 1,000 partitions, 100 B lines ${kind}`;
      say(`${figure}: ${rates.map(Math.round).join(", ")} records/s`);
      rows.push(row({ Tidemark: rates }, { group: "Produce", figure, unit: "records/s", better: "more" }));
    }
    return rows;
  });
}
