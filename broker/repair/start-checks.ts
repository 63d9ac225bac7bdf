import type { Clock, Timer } from "#base/clock.ts";
import { isTidemarkError } from "#base/errors.ts";
import { higherOffset, type Offset, plusRecords } from "#base/ids.ts";
import type { Replica } from "../replication/replica.ts";
import { addLostPrefix } from "../storage/repair/lost-prefix.ts";
import type { Source, SuppliedStart } from "../storage/repair/supply.ts";

const BACKOFF_MS_MIN = 100;
const BACKOFF_MS_MAX = 30_000;

interface StartHost {
  replicas(): Iterable<Replica>;
  sourcesOf(replica: Replica): readonly Source[] | null;
  onBug(error: unknown): void;
}

/** The response to a replica whose log starts at `to`. */
export function suppliedStart(replica: Replica, { to, isInSync }: { to: Offset; isInSync: boolean }): SuppliedStart {
  const { log, start, highWatermark } = replica;
  // A log that was copied from a leader without its first segments starts above the deleted records too.
  const isUnknown = start.isInferred || (start.confirmed < log.logStart && log.logStart === log.copyStart);
  if (isUnknown) return { offset: start.confirmed, isInSync: false, epochs: null };
  const hasRecords = log.copyStart <= log.logStart && highWatermark >= to;
  const epochs = hasRecords ? log.repair.core.epochs.entries().filter(([, from]) => from < to) : null;
  return { offset: log.logStart, isInSync, epochs };
}

/**
 * Without its checkpoints, a broker cannot tell lost first segments from retention. So each replica with an inferred
 * log start asks the other replicas for theirs, and lists the offsets in between as damaged (docs/adr/0042).
 */
export class StartChecks {
  readonly #clock: Clock;
  readonly #host: StartHost;
  #timer: Timer | null = null;
  #running: Promise<void> | null = null;
  #backoffMs = BACKOFF_MS_MIN;
  #isStopped = false;

  constructor(clock: Clock, host: StartHost) {
    this.#clock = clock;
    this.#host = host;
  }

  /** Checks now, and again with a backoff while a replica has no result. */
  start(): void {
    this.#backoffMs = BACKOFF_MS_MIN;
    this.#run();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#timer?.cancel();
    await this.#running;
  }

  #run(): void {
    if (this.#isStopped || this.#running !== null) return;
    this.#timer?.cancel();
    const due = [...this.#host.replicas()].filter((one) => one.awaitsStartCheck);
    if (due.length === 0) return;
    this.#running = this.#checkAll(due).then(() => {
      this.#running = null;
      if (!this.#isStopped) this.#timer = this.#clock.after(this.#backoffMs, () => this.#run());
      this.#backoffMs = Math.min(BACKOFF_MS_MAX, 2 * this.#backoffMs);
    });
  }

  async #checkAll(replicas: readonly Replica[]): Promise<void> {
    for (const replica of replicas) {
      try {
        if (!this.#isStopped && replica.awaitsStartCheck) replica.start.isChecked = await this.#check(replica);
      } catch (error) {
        // A failed log has reported its error, and a broker that shuts down needs no result.
        if (!isTidemarkError(error)) this.#host.onBug(error);
      }
    }
  }

  /** False if the check must be repeated. */
  async #check(replica: Replica): Promise<boolean> {
    const { log, start } = replica;
    const { logStart } = log;
    const sources = this.#host.sourcesOf(replica);
    if (sources === null) return false;
    const request = { from: plusRecords(logStart, -1), to: logStart, withTransactions: false, wantsStart: true };
    const responses = await Promise.all(sources.map((source) => source(request)));
    const starts = responses.flatMap((one) => (one?.kind === "missing" ? (one.start ?? []) : []));
    const from = starts.map(({ offset }) => offset).reduce(higherOffset, start.confirmed);
    if (from >= logStart || sources.length === 0) return true;
    // A replica that is out of sync may have missed a deletion.
    if (starts.length < sources.length && !starts.some(({ isInSync }) => isInSync)) return false;
    for (const { epochs } of starts) {
      if (epochs === null || !(await addLostPrefix(log.repair.core, { from, logStart, epochs }))) continue;
      if (start.isInferred) start.correct(higherOffset(from, start.confirmed));
      replica.notify();
      return true;
    }
    return false;
  }
}
