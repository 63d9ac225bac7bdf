import { once } from "node:events";
import { parentPort, Worker, workerData } from "node:worker_threads";
import { doorOf, type Entry, logInOnce } from "./closed-cluster.ts";
import { nowMs } from "./machine.ts";
import { type Pace, steadily } from "./pace.ts";

/** Logins at a steady rate. They have a thread of their own, so that they do not delay the client that is timed. */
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

parentPort?.on("message", (pace: Pace) => {
  void logInSteadily(workerData as Entry, pace).then((rate) => parentPort?.postMessage(rate, []));
});
