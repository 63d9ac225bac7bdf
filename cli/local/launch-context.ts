import { fstatSync, readSync } from "node:fs";
import path from "node:path";
import { isatty } from "node:tty";
import { commandLine } from "./process-table.ts";

/** What a checkout's launcher has seen that Node cannot: "seen", then the signals that it was told to ignore. */
const LAUNCHED = "TIDEMARK_LAUNCHED";
const POLL_INTERVAL_MS = 250;
/** A hang-up reaches all processes of a terminal, one after another. */
const HANGUP_MS_MAX = 500;

interface LaunchContext {
  /** It was told to go on without its terminal. */
  readonly outlivesTerminal: boolean;
  /** The shell between npm and us; null when there is none. npm tells that shell alone when it is to end. */
  readonly npmShell: number | null;
}

/** Looks at how this process was started, once: processes that it starts see nothing of it. */
export function launchContextOf(env: NodeJS.ProcessEnv): LaunchContext {
  const seen = (env[LAUNCHED] ?? "").split(" ");
  delete env[LAUNCHED];
  // npm, and Node wherever it starts a process, make signals count again: then only what nohup leaves behind tells.
  const isUnderNohup = path.basename(env["_"] ?? "") === "nohup" || isInputUnreadable();
  return {
    outlivesTerminal: seen.includes("HUP") || isUnderNohup,
    npmShell: npmShellOf(env["npm_lifecycle_script"] ?? "", { isForeground: seen[0] !== "" && !seen.includes("INT") }),
  };
}

/** A shell of npm's that ended before anybody looked. */
const GONE = 0;

/**
 * `up &` in an npm script is meant to outlive that script's shell; npx, and any script without a background of its own,
 * is not to leave anything behind.
 * @param script  What npm's shell runs; "" without npm.
 * @param isForeground  That it is so is known: a shell has its background ignore ctrl-C.
 */
function npmShellOf(script: string, { isForeground }: { isForeground: boolean }): number | null {
  const hasBackground = /(?:^|[^&>])&(?![&>])/.test(script);
  if (script === "" || (hasBackground && !isForeground)) return null;
  const parent = commandLine(process.ppid) ?? "";
  if (parent.includes(` -c ${script}`)) return process.ppid;
  // Whoever has lost its parent belongs to the first process, which may be npm itself in a container.
  return process.ppid === 1 && !hasBackground && !parent.includes("npm") ? GONE : null;
}

/** GNU's nohup gives its command /dev/null in place of a terminal's input, open for writing only. */
function isInputUnreadable(): boolean {
  try {
    if (fstatSync(0).isCharacterDevice() && !isatty(0)) readSync(0, Buffer.alloc(1));
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EBADF";
  }
}

/**
 * Calls `onGone` when the parent has ended, unless its terminal ended with it and is to be outlived.
 * @param hungUpAtMs  When the last hang-up came, by `performance.now()`.
 */
export function watchParent(parent: number, { hungUpAtMs, onGone }: { hungUpAtMs: () => number; onGone: () => void }) {
  const timer = setInterval(() => {
    if (process.ppid === parent) return;
    clearInterval(timer);
    const sinceMs = performance.now() - POLL_INTERVAL_MS - HANGUP_MS_MAX;
    setTimeout(() => {
      if (hungUpAtMs() < sinceMs) onGone();
    }, HANGUP_MS_MAX);
  }, POLL_INTERVAL_MS);
  timer.unref();
}

/** For commands that end by themselves, or as any process when they are told to. `up` has more to do then. */
export function endWithLauncher(env: NodeJS.ProcessEnv): void {
  const { outlivesTerminal, npmShell } = launchContextOf(env);
  let hungUpAtMs = Number.NEGATIVE_INFINITY;
  if (outlivesTerminal) {
    process.on("SIGHUP", () => {
      hungUpAtMs = performance.now();
    });
  }
  if (npmShell === null) return;
  watchParent(npmShell, { hungUpAtMs: () => hungUpAtMs, onGone: () => process.kill(process.pid, "SIGTERM") });
}
