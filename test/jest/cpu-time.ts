import { readFileSync } from "node:fs";

const MS_PER_TICK = 10;

/** The CPU time of this process. On Linux, it includes the child processes that have exited. */
export function cpuTimeMs(): number {
  const { user, system } = process.cpuUsage();
  const ownMs = (user + system) / 1000;
  if (process.platform !== "linux") return ownMs;
  // See cutime and cstime in proc_pid_stat(5). The command's name, in parentheses, may contain spaces.
  const stat = readFileSync("/proc/self/stat", "utf8");
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  const [userTicks, systemTicks] = fields.slice(13, 15);
  return ownMs + (Number(userTicks) + Number(systemTicks)) * MS_PER_TICK;
}
