/* Runs a container engine in its own namespaces and cgroups. `directory` holds the files that identify them. */
import { type ChildProcess, type SpawnOptions, spawn, spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { cgroupsNamed, createCgroups, removeCgroups } from "./cgroups.ts";

/** Debian keeps iptables where only root's shell looks. */
export const searchPath = [process.env["PATH"], "/usr/sbin", "/sbin"].join(":");

const cgroupNameOf = (directory: string): string =>
  `tidemark-docker-${createHash("sha256").update(directory).digest("hex").slice(0, 12)}`;

/** The content of a file, or the empty string if it cannot be read. */
export function textOf(file: string): string {
  try {
    return readFileSync(file, "utf8");
  } catch {
    return "";
  }
}

/** What this machine lacks to isolate an engine that also needs `programs`, or null. */
export function missingForNamespaces(programs: readonly string[]): string | null {
  if (process.platform !== "linux" || process.getuid?.() !== 0) return "root on Linux";
  if (!existsSync("/sys/fs/cgroup/memory")) return "cgroup v1";
  const isMissing = (name: string): boolean =>
    spawnSync("sh", ["-c", `command -v ${name}`], { env: { PATH: searchPath } }).status !== 0;
  return ["unshare", "nsenter", "ip", "iptables", ...programs].filter(isMissing).join(", ") || null;
}

/** When the command exits, or the returned process is killed, all other processes in the namespaces are killed. */
export function spawnInNamespaces(directory: string, command: readonly string[], options: SpawnOptions): ChildProcess {
  const cgroups = cgroupsNamed(cgroupNameOf(directory));
  // The list is written first, so that `removeNamespaces` finds the cgroups of a start that was killed.
  writeFileSync(path.join(directory, "cgroups"), cgroups.join("\n"));
  createCgroups(cgroups);
  const join = 'for one in $(cat "$0/cgroups"); do echo $$ >"$one/cgroup.procs"; done; printf $$ >"$0/pid"; exec "$@"';
  const namespaces = ["--net", "--mount", "--pid", "--cgroup", "--uts", "--ipc", "--mount-proc", "--kill-child"];
  const init = ["sh", path.join(import.meta.dirname, "init.sh")];
  return spawn("sh", ["-ec", join, directory, "unshare", ...namespaces, ...init, ...command], options);
}

/** The file of the network namespace, or null if its command does not run. */
export function networkNamespaceOf(directory: string): string | null {
  const pid = textOf(path.join(directory, "pid"));
  // Another process can have the PID of one that was killed.
  return pid !== "" && textOf(`/proc/${pid}/cgroup`).includes(cgroupNameOf(directory)) ? `/proc/${pid}/ns/net` : null;
}

export const removeNamespaces = (directory: string): Promise<void> =>
  removeCgroups(textOf(path.join(directory, "cgroups")).split("\n").filter(Boolean));
