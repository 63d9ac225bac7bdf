import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { readlinkSync } from "node:fs";
import path from "node:path";
import { parentPort, Worker, workerData } from "node:worker_threads";
import { doorOf, type Entry, logInOnce } from "./closed-cluster.ts";
import { nowMs } from "./machine.ts";
import { type Pace, steadily } from "./pace.ts";

/**
 * Logins at a steady rate. They stand for clients on other machines. So they have a thread of their own, which gives
 * way to the broker and to the client that is timed.
 */
export class SteadyLogins {
  readonly #worker: Worker;

  constructor(entry: Entry) {
    this.#worker = new Worker(import.meta.filename, { workerData: entry });
  }

  /** Resolves to the logins a second that succeeded. */
  async run(pace: Pace): Promise<number> {
    this.#worker.postMessage(pace, []);
    const [rate] = await once(this.#worker, "message");
    return rate as number;
  }

  async end(): Promise<void> {
    await this.#worker.terminate();
  }
}

async function logInSteadily(entry: Entry, pace: Pace): Promise<number> {
  const door = doorOf(entry);
  await logInOnce(door);
  const startMs = nowMs();
  const logins = await steadily(pace, () => logInOnce(door));
  return (logins.length * 1000) / (nowMs() - startMs);
}

/** Linux: the thread gets only a processor that would be idle otherwise (sched(7), SCHED_IDLE). */
function giveWay(): void {
  const thread = path.basename(readlinkSync("/proc/thread-self"));
  execFileSync("chrt", ["--idle", "--pid", "0", thread]);
}

if (parentPort !== null) giveWay();
parentPort?.on("message", (pace: Pace) => {
  void logInSteadily(workerData as Entry, pace).then((rate) => parentPort?.postMessage(rate, []));
});
