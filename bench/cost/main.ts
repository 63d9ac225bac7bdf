/*
 * node bench/cost/main.ts [LOAD...]
 * Counts what leader and follower do for each request, beside the C baseline. docs/benchmarks.md describes the method.
 * Exit code 1 when a count is over its budget.
 */
import { readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { Argument, Command } from "commander";
import { messagesOf } from "../figures/context.ts";
import { keepToOneCpu } from "../measurement/machine.ts";
import { summarise } from "../measurement/statistics.ts";
import { digits } from "../report/report.ts";
import { killStartedAtExit } from "../systems/system.ts";
import { positive } from "../tiering/run-parts.ts";
import { BUDGET_RUNS, type Budgets, budgetsOf, keyOf, overBudget, valuesOf } from "./budgets.ts";
import { COUNTED_LOADS, countRun, ROLES, type RunCounts } from "./counted-run.ts";
import { type CountName, COUNTS } from "./counts.ts";
import { type LoadName, LOADS } from "./loads.ts";

const BUDGETS_FILE = path.join(import.meta.dirname, "budgets.json");

function cellOf(values: readonly number[] | undefined): string {
  if (values === undefined) return "–";
  const { median, least, greatest } = summarise(values);
  return values.length === 1 || median === 0
    ? digits(median)
    : `${digits(median)} (${digits((100 * (greatest - least)) / median)} %)`;
}

function tableOf(load: LoadName, runs: readonly RunCounts[]): string {
  const values = valuesOf(runs);
  const rows = (Object.keys(COUNTS) as CountName[])
    .filter((count) => values.has(keyOf(load, "leader", count)))
    .map((count) => [COUNTS[count], ...ROLES.map((role) => cellOf(values.get(keyOf(load, role, count))))]);
  const head = [LOADS[load].description, ...ROLES];
  return [head, head.map(() => "---"), ...rows].map((cells) => `| ${cells.join(" | ")} |`).join("\n");
}

const command = new Command("make bench-counts")
  .addArgument(new Argument("[loads...]", "count only these loads").choices(COUNTED_LOADS))
  .option("--runs <count>", "repeat on new clusters, and print the spread of each count", positive, 1)
  .option("--instructions", "count instructions instead, with Valgrind; takes minutes for each load")
  .option("--record", `make ${BUDGET_RUNS} runs, and replace the budgets with the counts that agree`)
  .parse();
const options = command.opts<{ runs: number; instructions?: true; record?: true }>();
if (options.record && (command.args.length > 0 || options.instructions)) {
  command.error("--record measures all loads; use it without loads and without --instructions");
}
const loads = command.args.length > 0 ? (command.args as LoadName[]) : COUNTED_LOADS;

async function measure(): Promise<RunCounts[]> {
  const runs: RunCounts[] = [];
  for (let run = 0; run < (options.record ? BUDGET_RUNS : options.runs); run++) {
    if (options.instructions) for (const load of loads) runs.push(await countRun([load], { hasCallgrind: true }));
    else runs.push(await countRun(loads));
  }
  return runs;
}

killStartedAtExit();
try {
  if (!options.instructions) keepToOneCpu();
  const runs = await measure();
  for (const load of loads) console.log(`${tableOf(load, runs)}\n`);
  if (options.record) writeFileSync(BUDGETS_FILE, `${JSON.stringify(budgetsOf(runs), null, 2)}\n`);
  const over = overBudget(runs, JSON.parse(readFileSync(BUDGETS_FILE, "utf8")) as Budgets);
  if (over.length > 0) {
    throw new Error(`${over.join("\n")}\nRemove the added work, or run make bench-counts ARGS=--record and say why`);
  }
  console.log("counts: none is over its budget");
} catch (error) {
  for (const message of messagesOf(error)) console.error(`counts: ${message}`);
  process.exitCode = 1;
}
