/* Finds a `tidemark up` in the process table, the only trace that it leaves before it locks its data directory. */
import { spawnSync } from "node:child_process";
import { readdirSync, readFileSync, readlinkSync } from "node:fs";
import path from "node:path";
import { DATA_DEFAULT, dataDefault } from "../terminal/data-default.ts";

/** The command's file in a checkout, in the npm package and in the image. */
const COMMAND = /(^|\/)(tidemark(\.cjs|@[^/]+)?|cli[/-]main\.[jt]s)$/;
const ENTRY_POINT = /\/cli[/-]container[/-]main\.[jt]s$/;

/** The program and its arguments, without the interpreter. A script of `sh -c` may never reach its commands. */
function withoutInterpreter(words: readonly string[]): readonly string[] {
  const [first = "", ...rest] = words;
  // npx replaces its arguments with a title.
  if (first.startsWith("npm exec ")) return first.split(" ").slice(2);
  if (first === "npm" && rest[0] === "exec") return rest.slice(1);
  if (!/(^|\/)(node|sh)$/.test(first)) return words;
  return rest.slice(rest.findIndex((word) => !word.startsWith("--")));
}

/**
 * The data directory on which a command line starts a cluster, as written; null for any other command line.
 * @param containerData  The data directory of this container's entry point; null outside the image.
 */
export function startedDirectoryOf(words: readonly string[], containerData: string | null): string | null {
  const [program = "", ...args] = withoutInterpreter(words);
  if (args.some((word) => ["--help", "-h", "--temporary"].includes(word))) return null;
  if (ENTRY_POINT.test(program)) {
    const [first = "up"] = args[0] === "tidemark" ? args.slice(1) : args;
    return first === "up" || first.startsWith("-") ? containerData : null;
  }
  if (!COMMAND.test(program) || args[0] !== "up") return null;
  const options = args.flatMap((word) => (word.startsWith("--data=") ? ["--data", word.replace("--data=", "")] : word));
  return options.includes("--data") ? (options[options.lastIndexOf("--data") + 1] ?? null) : DATA_DEFAULT;
}

/** Null if the process has exited, or belongs to another user. */
function ofProcess(read: () => string): string | null {
  try {
    return read();
  } catch {
    return null;
  }
}

const outputOf = (command: string, args: readonly string[]): string =>
  spawnSync(command, args, { encoding: "utf8" }).stdout ?? "";

function commandLines(): { pid: string; words: string[] }[] {
  if (process.platform !== "linux") {
    const lines = outputOf("ps", ["-xww", "-o", "pid=,command="]).split("\n");
    return lines.map((line) => line.trim().split(/ +/)).map(([pid = "", ...words]) => ({ pid, words }));
  }
  const pids = readdirSync("/proc").filter((name) => /^\d+$/.test(name));
  const lineOf = (pid: string): string => ofProcess(() => readFileSync(`/proc/${pid}/cmdline`, "utf8")) ?? "";
  return pids.map((pid) => ({ pid, words: lineOf(pid).replace(/\0+$/, "").split("\0") }));
}

/** Null also for a process in another network namespace, whose lock and ports are not visible here. */
function workingDirectoryOf(pid: string): string | null {
  if (process.platform !== "linux") {
    return /^n(.+)$/m.exec(outputOf("lsof", ["-a", "-d", "cwd", "-Fn", "-p", pid]))?.[1] ?? null;
  }
  const link = (name: string): string | null => ofProcess(() => readlinkSync(`/proc/${name}`));
  return link(`${pid}/ns/net`) === link("self/ns/net") ? link(`${pid}/cwd`) : null;
}

/** Whether a process was started to run a cluster on `directory`, which is an absolute path. */
export function hasUpProcess(directory: string): boolean {
  const containerData = dataDefault.isContainer ? path.resolve(dataDefault.directory) : null;
  return commandLines().some(({ pid, words }) => {
    const named = startedDirectoryOf(words, containerData);
    if (named === null) return false;
    // With `docker exec --user`, the entry point's working directory is not readable.
    const base = named === containerData ? "/" : workingDirectoryOf(pid);
    return base !== null && path.resolve(base, named) === directory;
  });
}
