import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { doorOf, type Entry, logInOnce } from "../systems/closed-cluster.ts";
import { nowMs } from "../measurement/machine.ts";
import { type Pace, steadily } from "./pace.ts";

interface Order extends Pace {
  readonly entry: Entry;
}

/**
 * Logins at a steady rate. They stand for clients on other machines. So they have a process of their own, which gets
 * only a processor that would be idle otherwise (sched(7), SCHED_IDLE).
 */
export class SteadyLogins {
  readonly #entry: Entry;
  readonly #child: ChildProcess;
  readonly #ended: Promise<unknown>;

  constructor(entry: Entry) {
    this.#entry = entry;
    this.#child = fork(import.meta.filename, { execPath: "chrt", execArgv: ["--idle", "0", process.execPath] });
    this.#ended = once(this.#child, "exit");
  }

  /** Resolves to the logins a second that succeeded. @throws Error when one did not. */
  async run(pace: Pace): Promise<number> {
    this.#child.send({ ...pace, entry: this.#entry } satisfies Order);
    const [rate] = await Promise.race([once(this.#child, "message"), this.#ended.then(() => [])]);
    if (rate === undefined) throw new Error("the authenticating client exited");
    return rate as number;
  }

  async end(): Promise<void> {
    this.#child.kill();
    await this.#ended;
  }
}

async function logInSteadily({ entry, ...pace }: Order): Promise<number> {
  const door = doorOf(entry);
  await logInOnce(door);
  const startMs = nowMs();
  const logins = await steadily(pace, () => logInOnce(door));
  return (logins.length * 1000) / (nowMs() - startMs);
}

if (import.meta.main) {
  process.on("message", (order: Order) => void logInSteadily(order).then((rate) => process.send?.(rate)));
}
