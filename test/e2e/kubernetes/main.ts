import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { bringUp, importEverywhere } from "./cluster/cluster.ts";
import { CONTROL_PLANE, imageFile, kubeconfigFile, stateFolder } from "./cluster/settings.ts";
import { HarnessError, run } from "./cluster/shell.ts";
import { addressOf } from "./nodes.ts";
import { runInContainer } from "./scenario-container.ts";
import { loadScenarios } from "./scenario-list.ts";

/*
 * Tidemark on kind: installed by its chart, under load throughout, and exposed to the faults that it must survive.
 * This program does what needs the machine's network, and then starts run-scenarios.ts on kind's network.
 *   main.ts [core | NUMBER…]     only these scenarios
 */

const root = path.join(import.meta.dirname, "../../..");
const say = (line: string): void => void process.stdout.write(`${line}\n`);

/** The checkout's image under a new tag, so that every run installs the current source. @returns the tag. */
async function buildImage(): Promise<string> {
  const tag = `e2e-${Date.now()}`;
  mkdirSync(path.dirname(imageFile), { recursive: true });
  const args = [path.join(root, "tools/image/build.ts"), imageFile, `docker.io/local/tidemark:${tag}`];
  await run(process.execPath, args, { timeoutMs: 600_000 });
  return tag;
}

/** kind's kubeconfig names a published port, which containers cannot reach. */
async function writeInternalKubeconfig(): Promise<string> {
  const file = path.join(stateFolder, "scenarios.kubeconfig");
  const server = `server: https://${await addressOf(CONTROL_PLANE)}:6443`;
  writeFileSync(file, readFileSync(kubeconfigFile, "utf8").replace(/server: \S+/, server), { mode: 0o600 });
  return file;
}

async function main(numbers: readonly string[]): Promise<number> {
  if (process.platform !== "linux") {
    throw new HarnessError("these scenarios need Docker Engine on Linux; on other systems, run `make kind`");
  }
  const given = process.env["KUBECONFIG"];
  if (given !== undefined && given !== kubeconfigFile) {
    throw new HarnessError(`KUBECONFIG names ${given}, but these scenarios run only on their own cluster: unset it`);
  }
  const scenarios = await loadScenarios(numbers);
  const download = async (): Promise<void> => {
    for (const scenario of scenarios.values()) await scenario.download?.();
  };
  const [binaries, tag] = await Promise.all([bringUp(say), buildImage(), download()]);
  await importEverywhere(imageFile);
  const program = path.join(import.meta.dirname, "run-scenarios.ts");
  const args = [...process.execArgv, program, await writeInternalKubeconfig(), tag, ...numbers];
  return runInContainer(args, binaries.folder);
}

try {
  process.exit(await main(process.argv.slice(2)));
} catch (error) {
  process.stderr.write(`e2e: ${Error.isError(error) ? error.message.split("\n")[0] : String(error)}\n`);
  process.exit(1);
}
