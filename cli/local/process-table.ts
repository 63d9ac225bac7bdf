import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readFileSync, statSync } from "node:fs";

/** Returns false if the process does not exist. Signal 0 only checks that. */
export function sendSignal(pid: number, name: NodeJS.Signals | 0): boolean {
  // kill(2) interprets 0 and negative numbers as process groups.
  assert.ok(pid > 0, `${pid} is not the pid of a process`);
  try {
    process.kill(pid, name);
    return true;
  } catch (error) {
    // The process exists, but belongs to another user.
    return (error as NodeJS.ErrnoException).code === "EPERM";
  }
}

/** False for a zombie too: it runs nothing, and its parent may never collect it. */
export function isAlive(pid: number): boolean {
  if (!sendSignal(pid, 0)) return false;
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, "latin1");
    return stat.charAt(stat.lastIndexOf(")") + 2) !== "Z";
  } catch {
    return true;
  }
}

/** Whether the last argument of `pid` is any path of `file`. Null if its command line cannot be read. */
export function runsWith(pid: number, file: string): boolean | null {
  const line = commandLine(pid);
  if (line === null) return null;
  const named = line.slice(line.search(/\S*$/));
  return line.endsWith(` ${file}`) || isSameFile(named, file);
}

/** The arguments of a process, joined with spaces. Null if they cannot be read. */
export function commandLine(pid: number): string | null {
  try {
    return readFileSync(`/proc/${pid}/cmdline`, "utf8").replaceAll("\0", " ").trimEnd();
  } catch {
    const { status, stdout } = spawnSync("ps", ["-ww", "-o", "command=", "-p", String(pid)], { encoding: "utf8" });
    return status === 0 ? stdout.trimEnd() : null;
  }
}

function isSameFile(a: string, b: string): boolean {
  try {
    const [one, other] = [statSync(a, { bigint: true }), statSync(b, { bigint: true })];
    return one.dev === other.dev && one.ino === other.ino;
  } catch {
    // The pid may have been reused, and the last argument of an unrelated process need not be a path.
    return false;
  }
}
