/* Builds the image and runs it in a container engine: `node test/container/main.ts [SCENARIO… | features]`. */
import path from "node:path";
import { ENGINE, engine } from "../harness/docker/client.ts";
import { outputOf } from "../harness/docker/command.ts";
import { withEngine } from "../harness/docker/harness.ts";
import { DEV_IMAGE, IMAGE, NETWORK, type Scenario } from "../harness/docker/containers.ts";
import { root } from "../harness/root.ts";
import { core } from "./core.ts";
import { dev } from "./dev.ts";
import * as examples from "./examples.ts";
import * as features from "./features.ts";
import { pages } from "./pages.ts";

const scenarios = new Map<string, Scenario>(Object.entries({ core, dev, pages, ...features, ...examples }));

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

const selected = process.argv.length > 2 ? process.argv.slice(2).flatMap(scenariosOf) : [core, dev];
const needsDevImage = selected.some((scenario) => scenario.needsDevImage === true);
const images = Object.entries({ production: IMAGE, ...(needsDevImage && { dev: DEV_IMAGE }) });
const archiveOf = (directory: string, variant: string): string => path.join(directory, `${variant}.tar`);

await withEngine({
  async prepare(directory) {
    for (const [variant, image] of images) {
      const build = [path.join(root, "tools/image/build.ts"), archiveOf(directory, variant), image];
      await step(`the ${variant} image builds`, () => outputOf([process.execPath, ...build, "--variant", variant]));
    }
    for (const scenario of selected) await scenario.prepare?.(directory);
  },
  async run(directory) {
    for (const [variant] of images) {
      const archive = archiveOf(directory, variant);
      await step(`${ENGINE} loads the ${variant} image`, () => engine("load", "--input", archive));
    }
    await engine("network", "create", NETWORK);
    for (const scenario of selected) await step(scenario.title, () => scenario.run(directory));
  },
});
