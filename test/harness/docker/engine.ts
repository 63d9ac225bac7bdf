/*
 * A Docker Engine for machines that have none. It runs in its own namespaces and cgroups, so it changes neither the
 * machine's sysctls nor its firewall, and several engines can run at once. It has no route to any other network.
 */
import { type ChildProcess, type SpawnOptions, spawn } from "node:child_process";
import { closeSync, existsSync, mkdirSync, openSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import path from "node:path";
import { until } from "#testing/until.ts";
import { outcomeOf } from "./command.ts";
import {
  missingForNamespaces,
  networkNamespaceOf,
  removeNamespaces,
  searchPath,
  spawnInNamespaces,
  textOf,
} from "./namespaces.ts";
import { downloadPrograms, programsDirectory } from "./programs.ts";

type Environment = Readonly<Record<string, string>>;

export interface Engine {
  /** With these variables, `docker` and its plugins use the engine, from inside or outside its network. */
  readonly environment: Environment;
  /** The prefix that runs a command in the engine's network, where published ports are on localhost. */
  readonly enter: string[];
}

const PATH = `${programsDirectory}:${searchPath}`;

/** An engine owns only this subdirectory, so the caller may keep other files beside it. */
const fileOf = (directory: string, name = ""): string => path.resolve(directory, "engine", name);

const environmentOf = (directory: string): Environment => ({
  DOCKER_HOST: `unix://${fileOf(directory, "docker.sock")}`,
  DOCKER_CONFIG: fileOf(directory, "client"),
  PATH,
});

/** What this machine lacks to run an engine, or null. */
export const missingForEngine = (): string | null =>
  missingForNamespaces(existsSync(programsDirectory) ? [] : ["apt-get", "micromamba"]);

/** The engine that runs in `directory`, or null. */
export function findEngine(directory: string): Engine | null {
  const network = networkNamespaceOf(fileOf(directory));
  return network === null ? null : { environment: environmentOf(directory), enter: ["nsenter", `--net=${network}`] };
}

/** `where` is "here" if this process is already in the engine's namespaces. */
function spawnDaemon(directory: string, where: "here" | "in new namespaces"): ChildProcess {
  const plugins = fileOf(directory, "client/cli-plugins");
  mkdirSync(plugins, { recursive: true });
  for (const name of ["docker-compose", "docker-buildx"]) {
    symlinkSync(path.join(programsDirectory, name), path.join(plugins, name));
  }
  const settings = { "data-root": fileOf(directory, "data"), hosts: [environmentOf(directory)["DOCKER_HOST"]] };
  writeFileSync(fileOf(directory, "daemon.json"), JSON.stringify(settings));
  const args = ["--config-file", fileOf(directory, "daemon.json")];
  const log = openSync(fileOf(directory, "log"), "a");
  const options: SpawnOptions = { cwd: "/", env: { PATH }, detached: true, stdio: ["ignore", log, log] };
  const daemon =
    where === "here"
      ? spawn("dockerd", args, options)
      : spawnInNamespaces(fileOf(directory), ["dockerd", ...args], options);
  closeSync(log);
  daemon.unref();
  return daemon;
}

async function whenAnswering(directory: string, daemon?: ChildProcess): Promise<void> {
  const hasExited = (): boolean =>
    daemon === undefined ? findEngine(directory) === null : daemon.exitCode !== null || daemon.signalCode !== null;
  const answers = async (): Promise<boolean> =>
    (await outcomeOf(["docker", "version"], { env: environmentOf(directory) })).code === 0;
  try {
    await until("the start of Docker Engine", answers, { hasExited, stepMs: 250 });
  } catch (cause) {
    const lastLine = textOf(fileOf(directory, "log")).trim().split("\n").at(-1);
    await stopEngine(directory);
    throw new Error(`${Error.isError(cause) ? cause.message : String(cause)}; its last log line: ${lastLine}`, {
      cause,
    });
  }
}

/** Starts an engine that outlives this process, unless one already runs in `directory`. */
export async function startEngine(directory: string, say: (line: string) => void): Promise<Engine> {
  if (findEngine(directory) !== null) await whenAnswering(directory);
  else {
    const missing = missingForEngine();
    if (missing !== null) throw new Error(`the tests' own Docker Engine needs ${missing}`);
    await downloadPrograms(say);
    await stopEngine(directory);
    await whenAnswering(directory, spawnDaemon(directory, "in new namespaces"));
  }
  return findEngine(directory)!;
}

/** Starts an engine from a process of {@link spawnInNamespaces}. The engine exits with that process. */
export async function startEngineHere(directory: string): Promise<Environment> {
  await whenAnswering(directory, spawnDaemon(directory, "here"));
  return environmentOf(directory);
}

/** Removes the engine with its containers, images and cgroups, also if it was killed or never started. */
export async function stopEngine(directory: string): Promise<void> {
  await removeNamespaces(fileOf(directory));
  rmSync(fileOf(directory), { recursive: true, force: true, maxRetries: 5 });
}
