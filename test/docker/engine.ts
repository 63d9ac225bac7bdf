/*
 * A Docker Engine for machines that have none. It runs in its own namespaces and cgroups, so it changes neither the
 * machine's sysctls nor its firewall, and several engines can run at once. It has no route to any other network.
 */
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { closeSync, existsSync, mkdirSync, openSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import path from "node:path";
import { until } from "#testing/until.ts";
import { cgroupsNamed, createCgroups, removeCgroups } from "./cgroups.ts";
import { outcomeOf } from "./command.ts";
import { downloadPrograms, programsDirectory } from "./programs.ts";

export interface Engine {
  /** With these variables, `docker` and its plugins use the engine, from inside or outside its network. */
  readonly environment: Readonly<Record<string, string>>;
  /** The prefix that runs a command in the engine's network, where published ports are on localhost. */
  readonly enter: string[];
}

/** Debian keeps iptables where only root's shell looks. */
const searchPath = [programsDirectory, process.env["PATH"], "/usr/sbin", "/sbin"].join(":");

/** An engine owns only this subdirectory, so the caller may keep other files beside it. */
const fileOf = (directory: string, name = ""): string => path.resolve(directory, "engine", name);

const cgroupNameOf = (directory: string): string =>
  `tidemark-docker-${createHash("sha256").update(fileOf(directory)).digest("hex").slice(0, 12)}`;

function textOf(file: string): string {
  try {
    return readFileSync(file, "utf8");
  } catch {
    return "";
  }
}

/** What this machine lacks to run an engine, or null. */
export function missingForEngine(): string | null {
  if (process.platform !== "linux" || process.getuid?.() !== 0) return "root on Linux";
  if (!existsSync("/sys/fs/cgroup/memory")) return "cgroup v1";
  const needed = ["unshare", "nsenter", "ip", "iptables"];
  if (!existsSync(programsDirectory)) needed.push("apt-get", "micromamba");
  const env = { PATH: searchPath };
  const missing = needed.filter((name) => spawnSync("sh", ["-c", `command -v ${name}`], { env }).status !== 0);
  return missing.length === 0 ? null : missing.join(", ");
}

/** The engine that runs in `directory`, or null. */
export function findEngine(directory: string): Engine | null {
  const pid = textOf(fileOf(directory, "pid"));
  // Another process can have the PID of an engine that was killed.
  if (pid === "" || !textOf(`/proc/${pid}/cgroup`).includes(cgroupNameOf(directory))) return null;
  return {
    environment: {
      DOCKER_HOST: `unix://${fileOf(directory, "docker.sock")}`,
      DOCKER_CONFIG: fileOf(directory, "client"),
      PATH: searchPath,
    },
    enter: ["nsenter", `--net=/proc/${pid}/ns/net`],
  };
}

function writeConfiguration(directory: string): void {
  const plugins = fileOf(directory, "client/cli-plugins");
  mkdirSync(plugins, { recursive: true });
  for (const name of ["docker-compose", "docker-buildx"]) {
    symlinkSync(path.join(programsDirectory, name), path.join(plugins, name));
  }
  const daemon = { "data-root": fileOf(directory, "data"), hosts: [`unix://${fileOf(directory, "docker.sock")}`] };
  writeFileSync(fileOf(directory, "daemon.json"), JSON.stringify(daemon));
}

function spawnEngine(directory: string): ChildProcess {
  const cgroups = cgroupsNamed(cgroupNameOf(directory));
  // The list is written first, so that `stopEngine` finds the cgroups of a start that was killed.
  writeFileSync(fileOf(directory, "cgroups"), cgroups.join("\n"));
  createCgroups(cgroups);
  const join = 'for cgroup in $(cat cgroups); do echo $$ >"$cgroup/cgroup.procs"; done; printf $$ >pid; exec "$@"';
  const unshare = [
    "unshare",
    "--net",
    "--mount",
    "--pid",
    "--cgroup",
    "--uts",
    "--ipc",
    "--mount-proc",
    "--kill-child",
  ];
  const init = ["sh", path.join(import.meta.dirname, "init.sh"), "docker-init", "--"];
  const dockerd = ["dockerd", "--config-file", fileOf(directory, "daemon.json")];
  const log = openSync(fileOf(directory, "log"), "a");
  const child = spawn("sh", ["-ec", join, "sh", ...unshare, ...init, ...dockerd], {
    cwd: fileOf(directory),
    env: { PATH: searchPath },
    detached: true,
    stdio: ["ignore", log, log],
  });
  closeSync(log);
  child.unref();
  return child;
}

/** Starts an engine that outlives this process, unless one already runs in `directory`. */
export async function startEngine(directory: string, say: (line: string) => void): Promise<Engine> {
  let hasExited = (): boolean => findEngine(directory) === null;
  if (hasExited()) {
    const missing = missingForEngine();
    if (missing !== null) throw new Error(`the tests' own Docker Engine needs ${missing}`);
    await downloadPrograms(say);
    await stopEngine(directory);
    writeConfiguration(directory);
    const child = spawnEngine(directory);
    hasExited = (): boolean => child.exitCode !== null || child.signalCode !== null;
  }
  const answering = async (): Promise<Engine | null> => {
    const engine = findEngine(directory);
    if (engine === null) return null;
    return (await outcomeOf(["docker", "version"], { env: engine.environment })).code === 0 ? engine : null;
  };
  try {
    return await until("the start of Docker Engine", answering, { hasExited, stepMs: 250 });
  } catch (cause) {
    const lastLine = textOf(fileOf(directory, "log")).trim().split("\n").at(-1);
    await stopEngine(directory);
    throw new Error(`Docker Engine did not start: ${lastLine}`, { cause });
  }
}

/** Removes the engine with its containers, images and cgroups, also if it was killed or never started. */
export async function stopEngine(directory: string): Promise<void> {
  await removeCgroups(textOf(fileOf(directory, "cgroups")).split("\n").filter(Boolean));
  rmSync(fileOf(directory), { recursive: true, force: true, maxRetries: 5 });
}
