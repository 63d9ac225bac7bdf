import type { Clock } from "#base/clock.ts";
import type { SupervisedProcess } from "./supervised-process.ts";

/** As long as Kafka's clients wait for an answer; a pod's liveness probe gives it a minute. */
const SILENCE_MS_MAX = 30_000;

export interface Watched {
  /** Null: the controller. */
  readonly id: number | null;
  readonly process: Pick<SupervisedProcess, "pid" | "options" | "end">;
}

interface FrozenProcessesOptions<W extends Watched> {
  readonly processes: () => readonly W[];
  answers(watched: W): Promise<boolean>;
  /** Brokers that the controller counts as gone; none while it does not answer. */
  lost(): Promise<ReadonlySet<number>>;
  /** Time between two looks, at most: what lies above is time in which this process stood still itself. */
  readonly lookMsMax: number;
  say(line: string): void;
}

/**
 * Ends processes that run but do not answer, as a liveness probe does. Clients would wait at the sockets of a frozen
 * broker, and without a controller no leader could be replaced. A process is ended only after a long silence, and a
 * broker only once the controller has lost it as well. After the machine has slept, all waits begin anew.
 */
export class FrozenProcesses<W extends Watched> {
  readonly #clock: Clock;
  readonly #options: FrozenProcessesOptions<W>;
  /** By process: when it was first found silent. */
  readonly #silentSinceMs = new Map<number, number>();
  #discoveredAtMs: number;
  #isPolling = false;

  constructor(clock: Clock, options: FrozenProcessesOptions<W>) {
    this.#clock = clock;
    this.#options = options;
    this.#discoveredAtMs = clock.monotonic();
  }

  /** To be called again and again. */
  async look(): Promise<void> {
    if (this.#isPolling) return;
    this.#isPolling = true;
    const startedAtMs = this.#clock.monotonic();
    if (startedAtMs - this.#discoveredAtMs > this.#options.lookMsMax) this.#silentSinceMs.clear();
    const running = this.#options.processes().flatMap((watched) => {
      const { pid } = watched.process;
      return pid === null ? [] : [{ watched, pid }];
    });
    const answers = await Promise.all(running.map(({ watched }) => this.#options.answers(watched)));
    const silent = running.filter((_, index) => answers[index] === false);
    for (const pid of this.#silentSinceMs.keys()) {
      if (!silent.some((one) => one.pid === pid)) this.#silentSinceMs.delete(pid);
    }
    const frozen = silent.filter(({ pid }) => {
      const sinceMs = this.#silentSinceMs.get(pid) ?? startedAtMs;
      this.#silentSinceMs.set(pid, sinceMs);
      return startedAtMs - sinceMs >= SILENCE_MS_MAX;
    });
    if (frozen.length > 0) await this.#end(frozen);
    this.#discoveredAtMs = this.#clock.monotonic();
    this.#isPolling = false;
  }

  async #end(frozen: readonly { readonly watched: W; readonly pid: number }[]): Promise<void> {
    const lost = await this.#options.lost();
    for (const { watched, pid } of frozen) {
      const { process, id } = watched;
      if ((id !== null && !lost.has(id)) || process.pid !== pid) continue;
      this.#options.say(
        `${process.options.name} (pid ${pid}) has not responded for ${SILENCE_MS_MAX / 1000} s; killing it`,
      );
      process.end();
    }
  }
}
