/* Samples where a Node process waits for the disk. */
import { once } from "node:events";
import { openSync, readdirSync, readFileSync, readSync } from "node:fs";
import { parentPort, Worker, workerData } from "node:worker_threads";
import { nowMs } from "../../test/harness/measurement/machine.ts";

const PERIOD_MS = 2;
/** Kernel functions that only implement a wait, and do not say what it is for. */
const WAIT_FUNCTION = /schedule|wait_bit|bit_wait|wait_on_bit|rwsem|^down_|mutex|^_*(lock|wait_on)_buffer/;

export interface Blocked {
  /** The time that the event loop was in uninterruptible sleep, and its longest stretch. */
  totalMs: number;
  longestMs: number;
  /** `totalMs` by system call and kernel function. */
  readonly causesMs: Map<string, number>;
  /** The time that all threads of the thread pool were in uninterruptible sleep. */
  poolMs: number;
  /** The time that the event loop ran, and that it waited for a CPU. */
  runningMs: number;
  runnableMs: number;
}

interface Sampling {
  readonly pid: number;
  readonly windowMs: number;
}

/** Samples in its own thread, so that it does not delay a client. */
export async function sampleBlocked(sampling: Sampling): Promise<Blocked> {
  const [blocked] = await once(new Worker(import.meta.filename, { workerData: { sampling } }), "message");
  return blocked as Blocked;
}

export function describeBlocked({ totalMs, longestMs, causesMs, poolMs, runningMs, runnableMs }: Blocked): string {
  const causes = [...causesMs].sort(([, one], [, other]) => other - one).slice(0, 3);
  return [
    `  event loop: ran ${Math.round(runningMs)} ms, waited ${Math.round(runnableMs)} ms for a CPU, ` +
      `blocked ${Math.round(totalMs)} ms (longest ${Math.round(longestMs)}); pool blocked ${Math.round(poolMs)} ms`,
    ...causes.map(([cause, timeMs]) => `    ${Math.round(timeMs)} ms in ${cause}`),
  ].join("\n");
}

function causeOf(pid: number): string {
  try {
    const frames: string[] = readFileSync(`/proc/${pid}/stack`, "utf8").match(/(?<=\] )\w+/g) ?? [];
    const call = frames.findLast((frame) => frame.includes("_sys_"))?.replace(/.*_sys_/, "");
    return `${call ?? "no system call"}: ${frames.find((frame) => !WAIT_FUNCTION.test(frame)) ?? "unknown"}`;
  } catch {
    return "an unknown call (kernel stacks need root)";
  }
}

function sample({ pid, windowMs }: Sampling): Blocked {
  const tasks = `/proc/${pid}/task`;
  const text = Buffer.alloc(64);
  const isBlocked = (stat: number): boolean =>
    text.toString("latin1", 0, readSync(stat, text, 0, text.length, 0)).includes(") D ");
  const eventLoop = openSync(`${tasks}/${pid}/stat`, "r");
  const pool = readdirSync(tasks)
    .filter((id) => readFileSync(`${tasks}/${id}/comm`, "utf8").startsWith("libuv-worker"))
    .map((id) => openSync(`${tasks}/${id}/stat`, "r"));
  if (pool.length === 0) throw new Error(`process ${pid} has no thread named libuv-worker`);
  const blocked = { totalMs: 0, longestMs: 0, causesMs: new Map<string, number>(), poolMs: 0 };
  const scheduledNs = (): number[] => readFileSync(`${tasks}/${pid}/schedstat`, "utf8").split(" ").map(Number);
  const beforeNs = scheduledNs();
  const neverSet = new Int32Array(new SharedArrayBuffer(4));
  const endMs = nowMs() + windowMs;
  for (let lastMs = nowMs(), stretchMs = 0; lastMs < endMs;) {
    Atomics.wait(neverSet, 0, 0, PERIOD_MS);
    const stepMs = nowMs() - lastMs;
    lastMs += stepMs;
    if (pool.every(isBlocked)) blocked.poolMs += stepMs;
    stretchMs = isBlocked(eventLoop) ? stretchMs + stepMs : 0;
    if (stretchMs === 0) continue;
    const cause = causeOf(pid);
    blocked.causesMs.set(cause, (blocked.causesMs.get(cause) ?? 0) + stepMs);
    blocked.totalMs += stepMs;
    blocked.longestMs = Math.max(blocked.longestMs, stretchMs);
  }
  const [runningMs = 0, runnableMs = 0] = scheduledNs().map((timeNs, index) => (timeNs - beforeNs[index]!) / 1e6);
  return { ...blocked, runningMs, runnableMs };
}

const started = workerData as { sampling?: Sampling } | null;
if (started?.sampling !== undefined) parentPort!.postMessage(sample(started.sampling));
