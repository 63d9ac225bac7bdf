import path from "node:path";
import { runOnKind } from "./launch.ts";
import { loadScenarios } from "./scenario-list.ts";

/*
 * Tidemark on kind: installed by its chart, under load throughout, and exposed to the faults that it must survive.
 * This program does what needs the machine's network, and then starts run-scenarios.ts on kind's network.
 *   main.ts [core | NUMBER…]     only these scenarios
 */

async function main(numbers: readonly string[]): Promise<number> {
  const scenarios = await loadScenarios(numbers);
  const download = async (): Promise<void> => {
    for (const scenario of scenarios.values()) await scenario.download?.();
  };
  return runOnKind(path.join(import.meta.dirname, "run-scenarios.ts"), numbers, download);
}

try {
  process.exit(await main(process.argv.slice(2)));
} catch (error) {
  process.stderr.write(`e2e: ${Error.isError(error) ? error.message.split("\n")[0] : String(error)}\n`);
  process.exit(1);
}
