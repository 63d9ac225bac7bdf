/*
 * node test/explorer/main.ts [--large] [--plant NAME] [SEARCH…]
 * Searches every interleaving within the bounds of bounds.ts. Exit code 1 after a counterexample, 2 for wrong usage.
 */
import { parseArgs } from "node:util";
import { type Bounds, LARGE, SMALL } from "./bounds.ts";
import { inject, PLANTS } from "./plants.ts";

const print = (line: string): void => void process.stdout.write(`${line}\n`);

function named<Value>(table: Readonly<Record<string, Value>>, name: string): Value {
  if (!Object.hasOwn(table, name)) throw new Error(`${name} must be one of ${Object.keys(table).join(", ")}`);
  return table[name]!;
}

async function main(): Promise<boolean> {
  const options = { large: { type: "boolean" }, plant: { type: "string" } } as const;
  const { values, positionals } = parseArgs({ options, allowPositionals: true });
  const plant = values.plant === undefined ? null : named(PLANTS, values.plant);
  const defaults = plant === null ? Object.keys(values.large === true ? LARGE : SMALL) : [plant.search];
  const names = positionals.length > 0 ? positionals : defaults;
  const searches = names.map((name) => ({ name, bounds: named<Bounds>({ ...SMALL, ...LARGE }, name) }));
  // A plant changes a module while it is loaded.
  if (plant !== null) inject(plant);
  const [{ search }, { describe }] = await Promise.all([import("./search.ts"), import("./report.ts")]);
  let failures = 0;
  for (const { name, bounds } of searches) {
    const startMs = performance.now();
    const { states, counterexample } = search(bounds);
    const work = `${states.toLocaleString("en")} states in ${((performance.now() - startMs) / 1000).toFixed(1)} s`;
    print(`${counterexample === null ? "ok    " : "FAILED"}  ${name}: ${work}`);
    if (counterexample === null) continue;
    failures++;
    print(describe(counterexample));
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
