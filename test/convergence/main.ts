import { parseArgs } from "node:util";
import type { Property } from "./properties.ts";
import { Run } from "./run.ts";
import { type Scenario, scenarioOf, simplificationsOf } from "./scenario.ts";

/*
 * node test/convergence/main.ts [--seed N] [--seeds M] [--trace]
 *   [--keep-going]     list all failing seeds, instead of shrinking the first one
 *   [--scenario JSON]  replay a printed scenario
 */

const flag = { type: "boolean", default: false } as const;
const one = { type: "string", default: "1" } as const;
const { values } = parseArgs({
  options: { seed: one, seeds: one, scenario: { type: "string" }, trace: flag, "keep-going": flag },
});

/** Removes one part after another, as long as the scenario violates the same property. */
async function shrunk(scenario: Scenario, property: Property): Promise<Scenario> {
  let smallest = scenario;
  for (let index = 0; index < simplificationsOf(smallest).length;) {
    const simpler = simplificationsOf(smallest)[index]!;
    if ((await new Run(simpler).execute())?.property === property) smallest = simpler;
    else index++;
  }
  return smallest;
}

async function violatedBy(
  scenario: Scenario,
  label: string,
  { isTraced = values.trace } = {},
): Promise<Property | null> {
  const run = new Run(scenario);
  const violation = await run.execute();
  if (isTraced) console.log([JSON.stringify(scenario), ...run.trace].join("\n"));
  if (violation !== null) console.log(`${label} violates "${violation.property}": ${violation.text}`);
  return violation?.property ?? null;
}

async function main(): Promise<number> {
  if (values.scenario !== undefined) return (await violatedBy(JSON.parse(values.scenario), "the scenario")) ? 1 : 0;
  const [first, count] = [Number(values.seed), Number(values.seeds)];
  if (!Number.isInteger(first) || !(count >= 1)) {
    console.error("--seed must be an integer, and --seeds must be positive");
    return 2;
  }
  let failures = 0;
  for (let seed = first; seed < first + count; seed++) {
    const property = await violatedBy(scenarioOf(seed), `seed ${seed}`);
    if (property === null) continue;
    failures++;
    if (values["keep-going"]) continue;
    await violatedBy(await shrunk(scenarioOf(seed), property), "the shrunken scenario", { isTraced: true });
    return 1;
  }
  console.log(`${count} seeds of the operator: ${count - failures} passed, ${failures} failed`);
  return failures === 0 ? 0 : 1;
}

process.exitCode = await main();
