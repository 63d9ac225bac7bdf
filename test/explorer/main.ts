/*
 * node test/explorer/main.ts [--large] [--plant NAME] [--seed FIRST] [--walks COUNT] [SEARCH…]
 * Searches every interleaving within the bounds of bounds.ts. `walks` takes random walks within wider bounds.
 * Exit code 1 after a counterexample, 2 for wrong usage.
 */
import { parseArgs } from "node:util";
import { type Bounds, FAILING, LARGE, SMALL, WALK_COUNTS, WALKED } from "./bounds.ts";
import { inject, PLANTS } from "./plants.ts";

const OPTIONS = {
  large: { type: "boolean" },
  plant: { type: "string" },
  seed: { type: "string", default: "1" },
  walks: { type: "string" },
} as const;

const print = (line: string): void => void process.stdout.write(`${line}\n`);

function named<Value>(table: Readonly<Record<string, Value>>, name: string): Value {
  if (!Object.hasOwn(table, name)) throw new Error(`${name} must be one of ${Object.keys(table).join(", ")}`);
  return table[name]!;
}

function positiveInteger(text: string): number {
  if (!/^[1-9]\d{0,14}$/.test(text)) throw new Error(`--seed and --walks need a positive integer, not "${text}"`);
  return Number(text);
}

interface Outcome {
  readonly work: string;
  readonly problems: readonly string[];
}

async function runSearch(bounds: Bounds): Promise<Outcome> {
  const [{ search }, { describe }] = await Promise.all([import("./search.ts"), import("./report.ts")]);
  const { states, counterexample } = search(bounds);
  const problems = counterexample === null ? [] : [describe(counterexample)];
  return { work: `${states.toLocaleString("en")} states`, problems };
}

async function runWalks(seeds: { firstSeed: number; count: number }): Promise<Outcome> {
  const [{ walks }, { describeWalks }] = await Promise.all([import("./walk.ts"), import("./report.ts")]);
  const { steps, failures } = walks(seeds);
  const counts = [...steps].map(([kind, count]) => `${kind} ${count}`).toSorted();
  const required = seeds.count < WALK_COUNTS.small ? [] : (Object.keys(WALKED.budget) as (keyof Bounds["budget"])[]);
  const missing = required.filter((kind) => !steps.has(kind)).map((kind) => `no walk has used the budget "${kind}"`);
  return {
    work: `${seeds.count.toLocaleString("en")} from seed ${seeds.firstSeed} (steps: ${counts.join(", ")})`,
    problems: [...describeWalks(failures), ...missing],
  };
}

async function main(): Promise<boolean> {
  const { values, positionals } = parseArgs({ options: OPTIONS, allowPositionals: true });
  const plant = values.plant === undefined ? null : named(PLANTS, values.plant);
  const [table, walkCount] = values.large === true ? [LARGE, WALK_COUNTS.large] : [SMALL, WALK_COUNTS.small];
  const seeds = { firstSeed: positiveInteger(values.seed), count: positiveInteger(values.walks ?? `${walkCount}`) };
  const defaults = plant === null ? [...Object.keys(table), "walks"] : [plant.search];
  const names = positionals.length > 0 ? positionals : defaults;
  const known = { ...SMALL, ...LARGE, ...FAILING, walks: WALKED };
  const searches = names.map((name) => ({ name, bounds: named<Bounds>(known, name) }));
  // A plant changes a module while it is loaded, so the product is imported later.
  if (plant !== null) inject(plant);
  let failures = 0;
  for (const { name, bounds } of searches) {
    const startMs = performance.now();
    const { work, problems } = await (bounds === WALKED ? runWalks(seeds) : runSearch(bounds));
    const seconds = ((performance.now() - startMs) / 1000).toFixed(1);
    print(`${problems.length === 0 ? "ok    " : "FAILED"}  ${name}: ${work} in ${seconds} s`);
    for (const problem of problems) print(problem);
    if (problems.length > 0) failures++;
  }
  print(`explorer: ${searches.length - failures} passed, ${failures} failed`);
  return failures === 0;
}

try {
  process.exitCode = (await main()) ? 0 : 1;
} catch (error) {
  process.stderr.write(`explorer: ${Error.isError(error) ? error.message : String(error)}\n`);
  process.exitCode = 2;
}
