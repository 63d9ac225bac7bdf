import { readdirSync } from "node:fs";
import path from "node:path";
import { HarnessError } from "../../harness/kubernetes/shell.ts";
import type { Scenario } from "./context.ts";

/**
 * The scenarios that `make ci` runs. None limits a failover time, which depends on the machine's load.
 * test/tiers/nightly.ts lists the others.
 */
export const CORE = ["1", "2", "5", "7", "8", "14", "28", "47", "50"];

/** The file of each scenario by its number, in ascending order. */
export function scenarioFiles(): Map<string, string> {
  const directory = path.join(import.meta.dirname, "scenarios");
  const names = readdirSync(directory).filter((name) => /^\d\d-.*\.ts$/.test(name));
  return new Map(names.sort().map((name) => [String(Number.parseInt(name)), path.join(directory, name)]));
}

/** The scenarios by number, in ascending order. `numbers` may be `core`, or empty for all. */
export async function loadScenarios(numbers: readonly string[]): Promise<Map<string, Scenario>> {
  const files = scenarioFiles();
  const wanted = numbers.join() === "core" ? CORE : numbers;
  const unknown = wanted.filter((number) => !files.has(number));
  if (unknown.length > 0) throw new HarnessError(`there is no scenario ${unknown.join(", ")}`);
  const chosen = new Map<string, Scenario>();
  for (const [number, file] of files) {
    if (wanted.length === 0 || wanted.includes(number)) chosen.set(number, (await import(file)) as Scenario);
  }
  return chosen;
}
