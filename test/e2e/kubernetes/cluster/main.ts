import { spawnSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import path from "node:path";
import type { Binaries } from "../../../harness/kubernetes/binaries.ts";
import { bringUp, fillCache, importEverywhere, prepareEngine, tearDown, wrappersFolder } from "./cluster.ts";
import { dockerEnvironment, enterPrefix } from "./docker.ts";
import { kubeconfigFile, stateFolder } from "../../../harness/kubernetes/settings.ts";
import { HarnessError } from "../../../harness/kubernetes/shell.ts";

const say = (line: string): void => void process.stderr.write(`kube: ${line}\n`);
const quoted = (word: string): string => `'${word.replaceAll("'", "'\\''")}'`;

const USAGE = "usage: node test/e2e/kubernetes/cluster/main.ts up | down | build | import FILE… | run COMMAND…";

/** The engine's variables, with `folder` first on the PATH. */
function environmentWith(folder: string): Record<string, string> {
  const environment = dockerEnvironment();
  return { ...environment, PATH: `${folder}:${environment["PATH"] ?? process.env["PATH"]}` };
}

/** The API server listens in the engine's network, so each client gets a script that runs it there. */
function writeWrappers(binaries: Binaries): void {
  mkdirSync(wrappersFolder, { recursive: true });
  for (const name of ["helm", "kind", "kubectl"] as const) {
    const command = [...enterPrefix(), binaries.at(name)].map(quoted).join(" ");
    writeFileSync(path.join(wrappersFolder, name), `#!/bin/sh\nexec ${command} "$@"\n`, { mode: 0o755 });
  }
}

async function up(): Promise<void> {
  writeWrappers(await bringUp(say));
  say(`logs are in ${stateFolder}/logs, kubectl, helm and kind in ${wrappersFolder}`);
  const variables = Object.entries({ KUBECONFIG: kubeconfigFile, ...environmentWith(wrappersFolder) });
  process.stdout.write(`export ${variables.map(([name, value]) => `${name}=${quoted(value)}`).join(" ")}\n`);
}

/** Runs a command that creates its own kind cluster, such as `make kind`, with an engine, the tools and NODE_IMAGE. */
async function runWithKind(command: readonly string[]): Promise<void> {
  if (command.length === 0) throw new HarnessError(USAGE);
  const { folder } = await fillCache(say);
  const NODE_IMAGE = await prepareEngine(say);
  const [program = "", ...args] = [...enterPrefix(), ...command];
  const env = { ...process.env, ...environmentWith(folder), NODE_IMAGE };
  const { status, error } = spawnSync(program, args, { stdio: "inherit", env });
  if (error !== undefined) throw error;
  process.exitCode = status ?? 1;
}

async function main(): Promise<void> {
  const [command, ...args] = process.argv.slice(2);
  switch (command) {
    case "up":
      return await up();
    case "down":
      await tearDown();
      return say(`nothing is left but the logs in ${stateFolder}/logs`);
    case "build":
      return void process.stdout.write(`${(await fillCache(say)).folder}\n`);
    case "import":
      for (const file of args) await importEverywhere(file);
      return say(`imported on every node: ${args.join(" ")}`);
    case "run":
      return await runWithKind(args);
    default:
      throw new HarnessError(USAGE);
  }
}

try {
  await main();
} catch (error) {
  say(Error.isError(error) ? error.message : String(error));
  process.exitCode = 1;
}
