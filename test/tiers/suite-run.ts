/* Runs the steps of one suite in order. */
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { type ProcessOptions, StepProcess } from "./step-process.ts";
import { argumentsOf, commandOf, nameOf, type Step } from "./step.ts";

const INTERRUPTED = "interrupted";

export interface StepResult {
  readonly step: Step;
  readonly result: "passed" | "FAILED" | "not run";
  /** Why the step failed; otherwise empty. */
  readonly reason: string;
  readonly seconds: number;
}

export interface RunOptions extends Pick<ProcessOptions, "cwd" | "env" | "output"> {
  /** Writes to the same place as `output`. */
  write(text: string): void;
  readonly continuesAfterFailure: boolean;
  /** For a step in the background, the limit applies from the end of the other steps. */
  readonly stepLimitMs: number;
  /** Stops the running steps, and skips the remaining ones. */
  readonly signal: AbortSignal;
}

interface BackgroundStep {
  readonly step: Step;
  readonly process: StepProcess;
  /** The directory of the file that holds the step's output until the other steps have finished. */
  readonly directory: string;
  readonly seconds: Promise<number>;
}

const notRun = (step: Step): StepResult => ({ step, result: "not run", reason: "", seconds: 0 });
export const secondsSince = (startMs: number): number => Math.round((performance.now() - startMs) / 1000);

class SuiteRun {
  readonly #options: RunOptions;
  readonly #results = new Map<Step, StepResult>();
  readonly #background: BackgroundStep[] = [];
  #hasFailed = false;

  constructor(options: RunOptions) {
    this.#options = options;
  }

  async run(steps: readonly Step[]): Promise<StepResult[]> {
    for (const step of steps) {
      if (this.#mustStop) break;
      if (step.inBackground === true) this.#background.push(this.#startInBackground(step));
      else await this.#runInForeground(step);
    }
    for (const one of this.#background) await this.#finish(one);
    return steps.map((step) => this.#results.get(step) ?? notRun(step));
  }

  get #mustStop(): boolean {
    return this.#options.signal.aborted || (this.#hasFailed && !this.#options.continuesAfterFailure);
  }

  async #runInForeground(step: Step): Promise<void> {
    this.#options.write(`\n== ${commandOf(step)}\n`);
    const startMs = performance.now();
    let failure = await this.#wait(new StepProcess(["make", ...argumentsOf(step)], this.#options));
    if (step.cleanup !== undefined) {
      // An interruption does not stop the cleanup.
      const cleanup = new StepProcess(["make", step.cleanup], this.#options);
      const cleanupFailure = await cleanup.failureWithin(this.#options.stepLimitMs);
      if (cleanupFailure !== null) failure ??= `make ${step.cleanup}: ${cleanupFailure}`;
    }
    this.#record(step, { failure, seconds: secondsSince(startMs) });
  }

  #startInBackground(step: Step): BackgroundStep {
    this.#options.write(`\n== in the background: ${commandOf(step)}\n`);
    const directory = mkdtempSync(path.join(tmpdir(), "tidemark-step-"));
    const output = openSync(path.join(directory, "output"), "a");
    const startMs = performance.now();
    // `make setup` would replace dist/ while a step in the foreground builds the package there.
    const command = ["make", "--assume-old=setup", ...argumentsOf(step)];
    const process = new StepProcess(command, { ...this.#options, output, hasLowestPriority: true });
    closeSync(output);
    const seconds = process.failure.then((failure) => {
      this.#hasFailed ||= failure !== null;
      return secondsSince(startMs);
    });
    return { step, process, directory, seconds };
  }

  async #finish({ step, process, directory, seconds }: BackgroundStep): Promise<void> {
    if (this.#mustStop) process.stop(INTERRUPTED);
    else this.#options.write(`\n== waiting for: ${commandOf(step)}\n`);
    const failure = await this.#wait(process);
    const output = readFileSync(path.join(directory, "output"), "utf8");
    rmSync(directory, { recursive: true });
    this.#options.write(`\n== output of: ${commandOf(step)}\n${output}`);
    if (failure !== INTERRUPTED) this.#record(step, { failure, seconds: await seconds });
  }

  async #wait(process: StepProcess): Promise<string | null> {
    const { signal, stepLimitMs } = this.#options;
    const interrupt = (): void => process.stop(INTERRUPTED);
    signal.addEventListener("abort", interrupt);
    return process.failureWithin(stepLimitMs).finally(() => signal.removeEventListener("abort", interrupt));
  }

  #record(step: Step, { failure, seconds }: { failure: string | null; seconds: number }): void {
    this.#hasFailed ||= failure !== null;
    this.#results.set(step, { step, result: failure === null ? "passed" : "FAILED", reason: failure ?? "", seconds });
    const outcome = failure === null ? `passed in ${seconds} s` : `FAILED after ${seconds} s: ${failure}`;
    this.#options.write(`== ${nameOf(step)}: ${outcome}\n`);
  }
}

/** Returns one result for each step, in their order. */
export const runSteps = (steps: readonly Step[], options: RunOptions): Promise<StepResult[]> =>
  new SuiteRun(options).run(steps);
