/* An engine has one cgroup in each hierarchy. Its containers' cgroups are below that one, and are removed with it. */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";
import path from "node:path";
import { until } from "#testing/until.ts";

/** The weight of eight processes. By default, a whole cluster would get as much CPU time as one process outside. */
const CPU_SHARES = 8 * 1024;

const linesOf = (file: string): string[] => readFileSync(file, "utf8").split("\n").filter(Boolean);

/** The directories of this process's child cgroups with this name, one in every mounted hierarchy. */
export function cgroupsNamed(name: string): string[] {
  const memberships = linesOf("/proc/self/cgroup").map((line) => line.split(":"));
  return linesOf("/proc/self/mounts").flatMap((line) => {
    const [, mountPoint = "", type, options = ""] = line.split(" ");
    if (type !== "cgroup" && type !== "cgroup2") return [];
    const own = memberships.find(([, controllers = ""]) =>
      type === "cgroup2" ? controllers === "" : options.split(",").includes(controllers.split(",")[0]!),
    );
    return [path.join(mountPoint, own?.[2] ?? "", name)];
  });
}

export function createCgroups(cgroups: readonly string[]): void {
  for (const cgroup of cgroups) {
    mkdirSync(cgroup, { recursive: true });
    if (existsSync(path.join(cgroup, "cpu.shares"))) writeFileSync(path.join(cgroup, "cpu.shares"), `${CPU_SHARES}`);
    // A new cpuset of version 1 is empty, and accepts no process.
    if (!existsSync(path.join(cgroup, "cpuset.effective_cpus"))) continue;
    for (const file of ["cpuset.cpus", "cpuset.mems"]) {
      writeFileSync(path.join(cgroup, file), readFileSync(path.join(cgroup, "..", file)));
    }
  }
}

function leavesFirst(cgroup: string): string[] {
  if (!existsSync(cgroup)) return [];
  const children = readdirSync(cgroup, { withFileTypes: true }).filter((entry) => entry.isDirectory());
  return [...children.flatMap((child) => leavesFirst(path.join(cgroup, child.name))), cgroup];
}

function killProcessesOf(cgroup: string): void {
  // A paused container does not exit before it is thawed.
  const freezer = path.join(cgroup, "freezer.state");
  if (existsSync(freezer)) writeFileSync(freezer, "THAWED");
  for (const pid of linesOf(path.join(cgroup, "cgroup.procs")).map(Number)) {
    try {
      // The kernel lists a process of an unrelated PID namespace as 0.
      if (pid > 0) process.kill(pid, "SIGKILL");
    } catch {
      // The process has exited.
    }
  }
}

/** Kills every process in and below the cgroups, and removes them. */
export async function removeCgroups(cgroups: readonly string[]): Promise<void> {
  const remove = (): boolean => {
    const all = cgroups.flatMap(leavesFirst);
    for (const cgroup of all) killProcessesOf(cgroup);
    for (const cgroup of all) rmdirSync(cgroup);
    return true;
  };
  await until("the removal of the engine's cgroups", remove, { retriesErrors: true });
}
