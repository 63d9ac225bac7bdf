import { summarise } from "../../test/harness/measurement/statistics.ts";
import type { Role, RunCounts } from "./counted-run.ts";
import { type CountName, COUNTS } from "./counts.ts";
import type { LoadName } from "./loads.ts";

/** The highest counts that `make bench-counts` accepts, by `keyOf`. */
export type Budgets = Record<string, number>;

/** A count becomes a budget if its highest value in so many runs exceeds its lowest by at most this part. */
export const BUDGET_RUNS = 10;
const SPREAD_MAX = 0.01;
/** A budget is this much above the count's highest value. */
const ALLOWANCE = 0.02;

export const keyOf = (load: LoadName, role: Role, count: CountName): string => `${load}, ${role}: ${COUNTS[count]}`;

/** The values of every count, one for each run. */
export function valuesOf(runs: readonly RunCounts[]): Map<string, number[]> {
  const values = new Map<string, number[]>();
  for (const [load, roles] of runs.flatMap((run) => Object.entries(run))) {
    for (const [role, counts] of Object.entries(roles)) {
      for (const [count, value] of Object.entries(counts)) {
        const key = keyOf(load as LoadName, role as Role, count as CountName);
        values.set(key, [...(values.get(key) ?? []), value]);
      }
    }
  }
  return values;
}

/** Budgets for the brokers' counts on which the runs agree. */
export function budgetsOf(runs: readonly RunCounts[]): Budgets {
  const budgets: Budgets = {};
  for (const [key, values] of valuesOf(runs)) {
    const { least, greatest } = summarise(values);
    if (key.includes(", C ") || least === 0 || greatest > least * (1 + SPREAD_MAX)) continue;
    budgets[key] = Number((greatest * (1 + ALLOWANCE)).toPrecision(4));
  }
  return budgets;
}

/** One line for each count that is over its budget in all runs. */
export const overBudget = (runs: readonly RunCounts[], budgets: Budgets): string[] =>
  [...valuesOf(runs)].flatMap(([key, values]) => {
    const { least } = summarise(values);
    return least > (budgets[key] ?? least) ? [`${key}: ${least.toFixed(2)}, over the budget of ${budgets[key]}`] : [];
  });
