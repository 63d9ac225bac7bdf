/* Builds the image and runs it with Podman: `node test/container/main.ts [SCENARIO… | features]`. */
import path from "node:path";
import { IMAGE, ROOT, type Scenario } from "./containers.ts";
import { core } from "./core.ts";
import * as examples from "./examples.ts";
import * as features from "./features.ts";
import { outputOf, podman, withPodman } from "../../bench/systems/podman.ts";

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

await withPodman({
  async prepare(directory) {
    const build = [process.execPath, path.join(ROOT, "tools/image/build.ts"), archiveIn(directory), IMAGE];
    await step("the image builds", () => outputOf(build));
    for (const scenario of selected) await scenario.prepare?.(directory);
  },
  async run(directory) {
    await step("Podman loads the image", () => podman("load", "--input", archiveIn(directory)));
    await podman("network", "create", "apps");
    for (const scenario of selected) await step(scenario.title, () => scenario.run(directory));
  },
});
