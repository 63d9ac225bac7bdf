import { spawn } from "node:child_process";
import { closeSync, openSync } from "node:fs";
import { getCompileCacheDir } from "node:module";
import path from "node:path";
import { isAlive, sendSignal } from "../local/process-table.ts";

/** How a process ended; both null when it was not ours to wait for (it was adopted). */
export interface Exit {
  readonly code: number | null;
  readonly signal: string | null;
}

/** A process that outlives us: started by us, or by a predecessor of ours and adopted. */
export interface Child {
  readonly pid: number;
  /** Resolves once, when the process is gone. */
  readonly whenGone: Promise<Exit>;
  /** Does nothing when the process is gone. */
  signal(name: "SIGTERM" | "SIGKILL"): void;
}

/** How soon the end of an adopted process is seen: the kernel tells only parents. */
const ADOPTED_POLL_MS = 50;

export interface ChildOptions {
  /** What Node is started with: flags, program, arguments. */
  readonly args: readonly string[];
  /** Gets what the process prints; that is lost where no such file can be written. */
  readonly logFile: string;
  /** Whether the process is given a pipe by which it sees our end (`lifeline.ts`). */
  readonly hasLifeline: boolean;
}

export function childEnvironment(): NodeJS.ProcessEnv {
  // With the directory in the environment even the entry is compiled from the cache: a third less time and memory.
  const cache = getCompileCacheDir();
  return cache === undefined ? process.env : { NODE_COMPILE_CACHE: path.dirname(cache), ...process.env };
}

/** Starts Node in a session of its own, so that neither ctrl-C nor our death reaches it. */
export function startChild({ args, logFile, hasLifeline }: ChildOptions): Child {
  const log = openToAppend(logFile);
  try {
    const started = spawn(process.execPath, args, {
      detached: true,
      windowsHide: true,
      env: childEnvironment(),
      stdio: [hasLifeline ? "pipe" : "ignore", log ?? "ignore", log ?? "ignore"],
    });
    // Writing to a process that has died is no fault of ours.
    started.stdin?.on("error", () => {});
    const whenGone = new Promise<Exit>((resolve) => {
      started.once("exit", (code, signal) => resolve({ code, signal }));
      started.once("error", () => resolve({ code: 127, signal: null }));
    });
    const pid = started.pid ?? -1;
    return {
      pid,
      whenGone,
      signal: (name) => {
        if (pid > 0) sendSignal(pid, name);
      },
    };
  } finally {
    if (log !== null) closeSync(log);
  }
}

/** Suspends a process with SIGSTOP, and returns a function that resumes it. Not for Windows. */
export function suspend(pid: number): () => void {
  // A suspended process cannot see its lifeline close. This shell resumes it if the supervisor is killed.
  const guard = spawn("sh", ["-c", `read -r _; kill -CONT ${pid}`], {
    detached: true,
    stdio: ["pipe", "ignore", "ignore"],
  });
  guard.on("error", () => {});
  sendSignal(pid, "SIGSTOP");
  return () => {
    if (guard.pid !== undefined) guard.kill("SIGKILL");
    sendSignal(pid, "SIGCONT");
  };
}

/** A process that serves without a log is better than none. */
export function openToAppend(file: string): number | null {
  try {
    return openSync(file, "a");
  } catch {
    return null;
  }
}

/** Takes over a process that a predecessor of ours started. */
export function adoptChild(pid: number): Child {
  const whenGone = new Promise<Exit>((resolve) => {
    const timer = setInterval(() => {
      if (isAlive(pid)) return;
      clearInterval(timer);
      resolve({ code: null, signal: null });
    }, ADOPTED_POLL_MS);
  });
  return {
    pid,
    whenGone,
    signal: (name) => {
      if (isAlive(pid)) sendSignal(pid, name);
    },
  };
}
