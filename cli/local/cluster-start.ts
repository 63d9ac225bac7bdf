import { existsSync } from "node:fs";
import path from "node:path";
import { nodeClock } from "#adapters/node-clock.ts";
import { type Clock, sleep } from "#base/clock.ts";
import { TidemarkError } from "#base/errors.ts";
import { warn } from "../terminal/exit.ts";
import { CLUSTER_FILE, type ClusterFile, readClusterFile } from "./cluster-file.ts";
import { isDataDirectoryLocked } from "./directory-lock.ts";
import { hasUpProcess } from "./up-process.ts";

const POLL_INTERVAL_MS = 50;
const NOTICE_MS = 3000;
/** Equal to the start period of the image's health check. */
const TIMEOUT_MS = 60_000;

interface WaitOptions {
  /** A shorter timeout, which applies once the controller has responded. */
  readonly controllerTimeoutMs?: number;
  readonly clock?: Clock;
}

/** `absent`: no `tidemark up` runs on the directory. */
async function phaseOf(directory: string, file: ClusterFile | null): Promise<"absent" | "starting" | "started"> {
  if (!(await isDataDirectoryLocked(directory))) return hasUpProcess(directory) ? "starting" : "absent";
  // No cluster file will appear if the directory was deleted, or if this user may not enter it, which `/.` tests.
  if (!existsSync(`${directory}/.`)) return "started";
  return file === null || (file.isStarting === true && file.isMovingData !== true) ? "starting" : "started";
}

/**
 * Waits while a `tidemark up` is starting a cluster on `data`; returns at once if none is. After the timeout it returns
 * if the processes have been launched, because a cluster with a missing broker can still serve the command.
 * @throws TidemarkError PEER_UNREACHABLE if that `tidemark up` exits, or launches nothing before the timeout.
 */
export async function waitForStart(data: string, options: WaitOptions = {}): Promise<void> {
  const { controllerTimeoutMs = TIMEOUT_MS, clock = nodeClock } = options;
  const directory = path.resolve(data);
  const clusterFile = path.join(directory, CLUSTER_FILE);
  const startMs = clock.monotonic();
  let [deadlineMs, noticeMs] = [startMs + TIMEOUT_MS, startMs + NOTICE_MS];
  const fail = (problem: string): never => {
    const advice = "see the output of `tidemark up`, or the container's log";
    throw new TidemarkError("PEER_UNREACHABLE", `the cluster on ${data} ${problem}; ${advice}`);
  };
  for (let hasWaited = false; ; hasWaited = true) {
    const file = existsSync(clusterFile) ? readClusterFile(clusterFile) : null;
    const phase = await phaseOf(directory, file);
    // The processes of an earlier `tidemark up` may still be serving.
    if (phase === "absent" && hasWaited && (file === null || file.isStarting === true)) fail("exited while starting");
    if (phase !== "starting") return;
    const nowMs = clock.monotonic();
    if (file?.controller.incarnation) deadlineMs = Math.min(deadlineMs, nowMs + controllerTimeoutMs);
    if (nowMs >= deadlineMs) return file === null ? fail(`has not started after ${TIMEOUT_MS / 1000} s`) : undefined;
    if (nowMs >= noticeMs) {
      warn(`waiting for the cluster on ${data} to start`);
      noticeMs = Number.POSITIVE_INFINITY;
    }
    await sleep(clock, POLL_INTERVAL_MS);
  }
}
