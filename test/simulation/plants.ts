import { readFileSync, writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import type { InjectedBug } from "./plants/injected-bug.ts";
import { injectedBugs } from "./plants/plants.ts";
import { inParallel, runChild } from "./pool.ts";

/*
 * node test/simulation/plants.ts [NAME…]
 * Shows that the simulator can fail: each planted bug must break an invariant within 200 seeds of the very workload
 * that runs without plants. A process that merely dies of it does not count.
 */

const SEEDS = 200;
/** The seed that found each bug when this program last ran. It is tried first, which mostly saves the search. */
const FOUND_AT = new URL("./plants/found-at.json", import.meta.url);
const foundAt = JSON.parse(readFileSync(FOUND_AT, "utf8")) as Record<string, number>;
const BREAKS = /^seed (\d+) breaks invariant /;

export interface SearchResult {
  readonly name: string;
  /** Null when no invariant broke. */
  readonly found: string | null;
}

async function search({ name, program }: InjectedBug, first: number, count: number): Promise<string | null> {
  const range = ["--seed", String(first), "--seeds", String(count)];
  const { lines } = await runChild(["--plant", name, ...range, "--quiet"], undefined, program);
  return lines.find((line) => BREAKS.test(line)) ?? null;
}

export async function findInjectedBug(bug: InjectedBug): Promise<SearchResult> {
  const { name } = bug;
  const again = foundAt[name] === undefined ? null : await search(bug, foundAt[name], 1);
  return { name, found: again ?? (await search(bug, 1, SEEDS)) };
}

async function main(names: readonly string[]): Promise<void> {
  const wanted = injectedBugs.filter(({ name }) => names.length === 0 || names.includes(name));
  const jobs = wanted.map((bug) => async () => {
    const result = await findInjectedBug(bug);
    process.stdout.write(`${bug.name} (${bug.story}): ${result.found ?? "NOT FOUND"}\n`);
    // Recorded at once: the search is long, and an interrupted one is then not repeated.
    if (result.found !== null) foundAt[bug.name] = Number(BREAKS.exec(result.found)?.[1]);
    const known = injectedBugs.map(({ name }) => name);
    writeFileSync(FOUND_AT, `${JSON.stringify(foundAt, known, 2)}\n`);
    return result;
  });
  const results = await inParallel(jobs, availableParallelism());
  const missed = results.filter(({ found }) => found === null);
  process.stdout.write(`${results.length - missed.length} of ${results.length} planted bugs found\n`);
  if (missed.length > 0 || results.length === 0) process.exitCode = 1;
}

if (import.meta.main) await main(process.argv.slice(2));
