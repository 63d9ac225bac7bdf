/* Builds the image and runs it in a container engine: `node test/container/main.ts [SCENARIO… | features]`. */
import path from "node:path";
import { ENGINE, engine } from "../docker/client.ts";
import { outputOf } from "../docker/command.ts";
import { withEngine } from "../docker/harness.ts";
import { IMAGE, NETWORK, ROOT, type Scenario } from "./containers.ts";
import { core } from "./core.ts";
import * as examples from "./examples.ts";
import * as features from "./features.ts";

const scenarios = new Map<string, Scenario>(Object.entries({ core, ...features, ...examples }));

function scenariosOf(name: string): Scenario[] {
  if (name === "features") return Object.values(features);
  const scenario = scenarios.get(name);
  if (scenario !== undefined) return [scenario];
  process.stderr.write(`unknown scenario ${name}; use features, ${[...scenarios.keys()].join(", ")}\n`);
  return process.exit(2);
}

async function step(title: string, run: () => Promise<unknown>): Promise<void> {
  const startMs = performance.now();
  await run();
  process.stdout.write(`ok  ${title} (${Math.round((performance.now() - startMs) / 1000)} s)\n`);
}

const selected = process.argv.length > 2 ? process.argv.slice(2).flatMap(scenariosOf) : [core];
const archiveIn = (directory: string): string => path.join(directory, "image.tar");

await withEngine({
  async prepare(directory) {
    const build = [process.execPath, path.join(ROOT, "tools/image/build.ts"), archiveIn(directory), IMAGE];
    await step("the image builds", () => outputOf(build));
    for (const scenario of selected) await scenario.prepare?.(directory);
  },
  async run(directory) {
    await step(`${ENGINE} loads the image`, () => engine("load", "--input", archiveIn(directory)));
    await engine("network", "create", NETWORK);
    for (const scenario of selected) await step(scenario.title, () => scenario.run(directory));
  },
});
