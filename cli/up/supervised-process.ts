import { EXIT } from "#adapters/process-end.ts";
import { backoffMs } from "#base/backoff.ts";
import type { Clock, Timer } from "#base/clock.ts";
import { lastLines, sizeOf } from "../local/files.ts";
import { adoptChild, type Child, type ChildOptions, type Exit, startChild, suspend } from "./child-process.ts";

interface SupervisedOptions extends ChildOptions {
  /** "controller", "broker 2": as people read it. */
  readonly name: string;
  /** Whether it is started again when it dies. */
  readonly restarts: boolean;
  /** Before every start: puts back what the process reads. What it throws is why there is no start. */
  prepare(): void;
  /** Awaited before every start but the first. A rejection delays the start. */
  beforeRestart(): Promise<void>;
  /** After every start and every end. */
  onChange(): void;
  /** It could not even be started again; that is tried until it can. Told once for each reason. */
  onError(reason: string): void;
  /** It ended; `isFinal`: it is not started again. `reason` is the last thing it said, "" when nothing. */
  onGone(gone: ProcessExit): void;
}

export interface ProcessExit {
  readonly pid: number;
  readonly exit: Exit;
  readonly reason: string;
  readonly isFinal: boolean;
}

/** A life shorter than this counts as a failed start: the next one waits longer. */
const STEADY_MS = 5000;
const RESTART_BACKOFF = { minMs: 100, maxMs: 5000 };

/** What a process said last for people: its own last line, else the error that Node shows, else whatever came last. */
function exitReasonIn(lines: readonly string[]): string {
  const own = /^tidemark[ -]\w+: /;
  const said = lines.findLast((line) => own.test(line));
  if (said !== undefined) return said.replace(own, "");
  const spoken = lines.filter((line) => !line.startsWith("{"));
  return spoken.findLast((line) => /^(\w*Error\b|FATAL ERROR)/.test(line)) ?? spoken.at(-1) ?? "";
}

/** One process that is started again when it dies: at once the first time, then later and later. */
export class SupervisedProcess {
  readonly options: SupervisedOptions;
  readonly #clock: Clock;
  #child: Child | null = null;
  #isStopping = false;
  #startedAtMs = 0;
  #failures = 0;
  #logStart = 0;
  #again: Timer | null = null;
  #trouble = "";
  /** Null unless the process is paused. */
  #resume: (() => void) | null = null;
  readonly #whenDown: (() => void)[] = [];

  constructor(clock: Clock, options: SupervisedOptions) {
    this.#clock = clock;
    this.options = options;
  }

  /** Process id; null while it does not run. */
  get pid(): number | null {
    const pid = this.#child?.pid ?? -1;
    return pid > 0 ? pid : null;
  }

  /** @throws TidemarkError DISK_FULL, DISK_FAILED. */
  start(): void {
    this.options.prepare();
    this.#logStart = sizeOf(this.options.logFile);
    this.#watch(startChild(this.options));
  }

  /** Starts it if it is down and nothing else is about to; says whether it did. */
  async startIfDown(): Promise<boolean> {
    if (this.#child !== null || this.#isStopping) return false;
    this.#again?.cancel();
    return this.#tryStart();
  }

  /** Starts and supervises the process again after `stop` or `kill`. */
  async startAfterStop(): Promise<void> {
    this.#isStopping = false;
    await this.startIfDown();
  }

  get isPaused(): boolean {
    return this.#resume !== null;
  }

  pause(): void {
    if (this.pid !== null) this.#resume ??= suspend(this.pid);
  }

  resume(): void {
    this.#resume?.();
    this.#resume = null;
  }

  adopt(pid: number): void {
    this.#logStart = sizeOf(this.options.logFile);
    this.#watch(adoptChild(pid));
  }

  /** Asks it to end, and makes it end after `timeoutMs`. Resolves to whether it ended by itself. */
  async stop(timeoutMs: number): Promise<boolean> {
    this.#isStopping = true;
    this.#again?.cancel();
    const child = this.#child;
    if (child === null) return true;
    let isForced = false;
    const force = this.#clock.after(timeoutMs, () => {
      isForced = true;
      child.signal("SIGKILL");
    });
    child.signal("SIGTERM");
    this.resume();
    await new Promise<void>((resolve) => this.#whenDown.push(resolve));
    force.cancel();
    return !isForced;
  }

  /** Ends it at once; it is started again like after any other death. */
  end(): void {
    this.#child?.signal("SIGKILL");
  }

  /** Ends it at once, for good. */
  kill(): void {
    this.#isStopping = true;
    this.#again?.cancel();
    this.#child?.signal("SIGKILL");
  }

  #watch(child: Child): void {
    this.#child = child;
    this.#startedAtMs = this.#clock.monotonic();
    void child.whenGone.then((exit) => this.#onGone(child, exit));
    this.options.onChange();
  }

  #onGone(child: Child, exit: Exit): void {
    this.#child = null;
    this.resume();
    for (const wake of this.#whenDown.splice(0)) wake();
    // The controller would reject a banned broker again.
    const isFinal = this.#isStopping || !this.options.restarts || exit.code === EXIT.banned;
    if (!this.#isStopping) {
      const reason = exitReasonIn(lastLines(this.options.logFile, this.#logStart));
      this.options.onGone({ pid: child.pid, exit, reason, isFinal });
    }
    if (!isFinal && !this.#isStopping) this.#startAgain();
    this.options.onChange();
  }

  #startAgain(): void {
    const isSteady = this.#clock.monotonic() - this.#startedAtMs >= STEADY_MS;
    this.#failures = isSteady ? 0 : this.#failures + 1;
    if (this.#failures <= 1) void this.#tryStart();
    else this.#startLater();
  }

  #startLater(): void {
    this.#again?.cancel();
    this.#again = this.#clock.after(backoffMs(this.#failures - 1, RESTART_BACKOFF), () => void this.#tryStart());
  }

  /** Says whether it runs; otherwise that is tried again later. */
  async #tryStart(): Promise<boolean> {
    try {
      await this.options.beforeRestart();
      if (this.#child !== null || this.#isStopping) return false;
      this.start();
      this.#trouble = "";
      return true;
    } catch (error) {
      if (this.#isStopping) return false;
      const reason = Error.isError(error) ? error.message : String(error);
      if (reason !== this.#trouble) this.options.onError(reason);
      this.#trouble = reason;
      this.#failures++;
      this.#startLater();
      return false;
    }
  }
}
