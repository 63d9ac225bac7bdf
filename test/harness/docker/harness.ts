/*
 * The main function of the programs that run containers. Where it can, the program runs again in new namespaces, with
 * an engine of its own, so that nothing outlives it. Otherwise, or if DOCKER_HOST is set, it uses the machine's Docker.
 */
import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { ENGINE, engine, logsOf } from "./client.ts";
import { outcomeOf } from "./command.ts";
import { missingForEngine, startEngineHere } from "./engine.ts";
import { missingForNamespaces, removeNamespaces, searchPath, spawnInNamespaces } from "./namespaces.ts";
import { configurePodman } from "./podman.ts";
import { downloadPrograms } from "./programs.ts";

/** Set in the process that runs in the namespaces. */
const DIRECTORY_VARIABLE = "TIDEMARK_ENGINE_DIRECTORY";
/** The tests name their volumes, networks and Compose projects with this prefix, and delete whatever has it. */
export const PREFIX = "tidemark-disposable";

interface Steps {
  /** Whether `run` needs the containers' processes in its own /proc, which rules out the machine's Docker. */
  readonly needsOwnEngine?: boolean;
  /** Runs first, with the machine's network. */
  prepare?(directory: string): Promise<void>;
  /** May run in a second process of the same program, which has no network. */
  run(directory: string): Promise<void>;
}

const say = (line: string): void => void process.stderr.write(`${line}\n`);

/** Prints a reason that needs no stack trace, and exits. */
export function reject(reason: string): never {
  say(reason);
  return process.exit(2);
}

function usesOwnEngine({ needsOwnEngine = false }: Steps): boolean {
  if (ENGINE === "podman") {
    const missing = missingForNamespaces(["podman", "runc"]);
    if (missing === null) return true;
    reject(`ENGINE=podman needs ${missing}; Debian's packages are podman, runc, netavark, aardvark-dns and iptables`);
  }
  if (ENGINE !== "docker") reject(`ENGINE must be docker or podman, not "${ENGINE}"`);
  const host = process.env["DOCKER_HOST"];
  const missing = missingForEngine();
  if (missing === null && (needsOwnEngine || !host)) return true;
  if (needsOwnEngine) reject(`this program starts its own Docker Engine, which needs ${missing}`);
  const { status, signal } = spawnSync("docker", ["info"], { stdio: "ignore", timeout: 30_000 });
  if (status === 0) return false;
  if (signal === "SIGTERM") reject("`docker info` exceeded its time limit of 30 s");
  const reason = host ? `nothing answers at DOCKER_HOST=${host}` : `an engine of the tests' own needs ${missing}`;
  return reject(`\`docker info\` failed: install and start Docker (${reason})`);
}

const namesOf = async (...command: string[]): Promise<string[]> =>
  (await engine(...command)).split("\n").filter(Boolean);

/** The IDs of the containers that existed before the run. They belong to the user. */
let otherContainers: readonly string[] = [];

/** The user may start containers during the run, so only those of images with these prefixes belong to the tests. */
const testImages = ["localhost/tidemark:"];

/** For a scenario that cannot choose the name of its image. */
export const addTestImage = (prefix: string): void => void testImages.push(prefix);

/** The names of the containers that this run created. */
async function testContainers(): Promise<string[]> {
  const rows = (await namesOf("ps", "--all", "--format", "{{.ID}} {{.Image}} {{.Names}}")).map((row) => row.split(" "));
  return rows
    .filter(([id = "", image = ""]) => !otherContainers.includes(id) && testImages.some((one) => image.startsWith(one)))
    .map(([, , name = ""]) => name);
}

export async function removeTestContainers(): Promise<void> {
  const names = await testContainers();
  if (names.length > 0) await engine("rm", "--force", "--volumes", ...names);
}

async function runWithLogs(steps: Steps, directory: string): Promise<void> {
  try {
    await steps.run(directory);
  } catch (error) {
    for (const name of await testContainers()) say(`--- output of ${name}\n${(await logsOf(name)).slice(-4000)}`);
    throw error;
  }
}

async function runOnMachineEngine(steps: Steps, directory: string): Promise<void> {
  otherContainers = await namesOf("ps", "--all", "--format", "{{.ID}}");
  const removeAll = async (): Promise<void> => {
    await removeTestContainers();
    for (const kind of ["volume", "network"]) {
      const names = (await namesOf(kind, "ls", "--format", "{{.Name}}")).filter((name) => name.startsWith(PREFIX));
      if (names.length > 0) await outcomeOf(["docker", kind, "rm", ...names]);
    }
  };
  // A run that was killed may have left volumes.
  await removeAll();
  const interrupted = Promise.race([once(process, "SIGINT"), once(process, "SIGTERM")]).then(() => {
    process.exitCode = 130;
  });
  try {
    await Promise.race([runWithLogs(steps, directory), interrupted]);
  } finally {
    await removeAll();
  }
}

async function runInNamespaces(directory: string): Promise<void> {
  if (ENGINE === "docker") await downloadPrograms(say);
  const self = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
  const env = { ...process.env, PATH: searchPath, [DIRECTORY_VARIABLE]: directory };
  try {
    const child = spawnInNamespaces(directory, self, { stdio: "inherit", env });
    for (const signal of ["SIGINT", "SIGTERM"] as const) process.on(signal, () => child.kill("SIGKILL"));
    await once(child, "exit");
    process.exitCode = child.exitCode ?? 1;
  } finally {
    await removeNamespaces(directory);
  }
}

async function prepareAndRun(steps: Steps): Promise<void> {
  const isOwn = usesOwnEngine(steps);
  const directory = mkdtempSync(path.join(realpathSync(tmpdir()), "containers-"));
  try {
    await steps.prepare?.(directory);
    await (isOwn ? runInNamespaces(directory) : runOnMachineEngine(steps, directory));
  } finally {
    rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
  }
}

async function runOnOwnEngine(steps: Steps, directory: string): Promise<void> {
  if (ENGINE === "podman") configurePodman(directory);
  else Object.assign(process.env, await startEngineHere(directory));
  await runWithLogs(steps, directory);
}

/** Both steps get the same temporary directory. */
export async function withEngine(steps: Steps): Promise<never> {
  const directory = process.env[DIRECTORY_VARIABLE];
  try {
    await (directory === undefined ? prepareAndRun(steps) : runOnOwnEngine(steps, directory));
  } catch (error) {
    say(Error.isError(error) ? `${error.stack}` : String(error));
    process.exitCode = 1;
  }
  process.exit();
}
