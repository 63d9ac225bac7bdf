import { parseArgs } from "node:util";
import type { Property } from "./properties.ts";
import { Run } from "./run.ts";
import { type Scenario, scenarioOf, simplificationsOf } from "./scenario.ts";
import { TenantRun } from "./tenants/run.ts";
import { type TenantScenario, tenantScenarioOf, tenantSimplificationsOf } from "./tenants/scenario.ts";

/*
 * node test/convergence/main.ts [--seed N] [--seeds M] [--trace]
 *   [--only KIND]      play only the scenarios of volumes, or of tenants
 *   [--keep-going]     list all failing seeds, instead of shrinking the first one
 *   [--scenario JSON]  replay a printed scenario
 */

const flag = { type: "boolean", default: false } as const;
const text = { type: "string" } as const;
const one = { type: "string", default: "1" } as const;
const { values } = parseArgs({
  options: { seed: one, seeds: one, scenario: text, only: text, trace: flag, "keep-going": flag },
});

type AnyScenario = Scenario | TenantScenario;

/** Each kind has its own random stream, so a change of one keeps the meaning of the other's seeds. */
const GENERATORS = new Map<string, (seed: number) => AnyScenario>([
  ["volumes", scenarioOf],
  ["tenants", tenantScenarioOf],
]);

const runOf = (scenario: AnyScenario): Run | TenantRun =>
  "setup" in scenario ? new Run(scenario) : new TenantRun(scenario);

const simplerThan = (scenario: AnyScenario): AnyScenario[] =>
  "setup" in scenario ? simplificationsOf(scenario) : tenantSimplificationsOf(scenario);

/** Removes one part after another, as long as the scenario violates the same property. */
async function shrunk(scenario: AnyScenario, property: Property): Promise<AnyScenario> {
  let smallest = scenario;
  for (let index = 0; index < simplerThan(smallest).length;) {
    const simpler = simplerThan(smallest)[index]!;
    if ((await runOf(simpler).execute())?.property === property) smallest = simpler;
    else index++;
  }
  return smallest;
}

async function violatedBy(
  scenario: AnyScenario,
  label: string,
  { isTraced = values.trace } = {},
): Promise<Property | null> {
  const run = runOf(scenario);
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
  const generators = [...GENERATORS].filter(([kind]) => kind === (values.only ?? kind));
  if (generators.length === 0) {
    console.error(`--only must be ${[...GENERATORS.keys()].join(" or ")}`);
    return 2;
  }
  const failedSeeds = new Set<number>();
  for (let seed = first; seed < first + count; seed++) {
    for (const [kind, generate] of generators) {
      const property = await violatedBy(generate(seed), `seed ${seed} of ${kind}`);
      if (property === null) continue;
      failedSeeds.add(seed);
      if (values["keep-going"]) continue;
      await violatedBy(await shrunk(generate(seed), property), "the shrunken scenario", { isTraced: true });
      return 1;
    }
  }
  const failures = failedSeeds.size;
  console.log(`${count} seeds of the operator: ${count - failures} passed, ${failures} failed`);
  return failures === 0 ? 0 : 1;
}

process.exitCode = await main();
