/*
 * node bench/main.ts counts [LOAD...]
 * Counts what leader and follower do for each request, beside the C baseline, and all brokers for a record of the mix.
 * bench/README.md describes the method.
 * Exit code 1 when a count is over its budget.
 */
import { readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { Argument, Command } from "commander";
import { workingSystemCalls } from "#adapters/testing/page-cache.ts";
import { messagesOf } from "../figures/context.ts";
import { keepToOneCpu } from "../../test/harness/measurement/machine.ts";
import { summarise } from "../../test/harness/measurement/statistics.ts";
import { digits } from "../report/report.ts";
import { killStartedAtExit } from "../../test/harness/systems/system.ts";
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

function tableOf(load: LoadName, runs: readonly RunCounts[], budgets: Budgets): string {
  const values = valuesOf(runs);
  const cell = (key: string): string => `${cellOf(values.get(key))}${key in budgets ? " \\*" : ""}`;
  const roles = ROLES.filter((role) => runs.some((run) => run[load]?.[role] !== undefined));
  const rows = (Object.keys(COUNTS) as CountName[])
    .filter((count) => values.has(keyOf(load, roles[0]!, count)))
    .map((count) => [COUNTS[count], ...roles.map((role) => cell(keyOf(load, role, count)))]);
  const head = [LOADS[load].description, ...roles];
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
  if (loads.includes("backlog-large") && workingSystemCalls() === null) {
    throw new Error("backlog-large needs sendfile, so Linux 6.5 or later and cachestat(2); name the other loads");
  }
  if (!options.instructions) keepToOneCpu();
  const runs = await measure();
  if (options.record) writeFileSync(BUDGETS_FILE, `${JSON.stringify(budgetsOf(runs), null, 2)}\n`);
  const budgets = JSON.parse(readFileSync(BUDGETS_FILE, "utf8")) as Budgets;
  // Timers and compilation only add to a count, so a regression shows in every run.
  if (runs.length === 1 && overBudget(runs, budgets).length > 0) runs.push(...(await measure()));
  for (const load of loads) console.log(`${tableOf(load, runs, budgets)}\n`);
  const over = overBudget(runs, budgets);
  if (over.length > 0) {
    throw new Error(`${over.join("\n")}\nRemove the added work, or run make bench-counts ARGS=--record and say why`);
  }
  console.log("counts: none is over its budget (* has a budget)");
} catch (error) {
  for (const message of messagesOf(error)) console.error(`counts: ${message}`);
  process.exitCode = 1;
}
