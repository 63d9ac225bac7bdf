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

interface Outcome {
  readonly failure: string | null;
  readonly seconds: number;
}

interface StartedStep {
  readonly process: StepProcess;
  /** Resolves after the step's cleanup. */
  readonly outcome: Promise<Outcome>;
}

interface BackgroundStep extends StartedStep {
  readonly step: Step;
  /** The directory of the file that holds the step's output until the other steps have finished. */
  readonly directory: string;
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
    const { process, outcome } = this.#start(step, this.#options.output);
    await this.#wait(process);
    this.#record(step, await outcome);
  }

  #startInBackground(step: Step): BackgroundStep {
    this.#options.write(`\n== in the background: ${commandOf(step)}\n`);
    const directory = mkdtempSync(path.join(tmpdir(), "tidemark-step-"));
    const output = openSync(path.join(directory, "output"), "a");
    const { process, outcome } = this.#start(step, output);
    return { step, process, directory, outcome: outcome.finally(() => closeSync(output)) };
  }

  #start(step: Step, output: number): StartedStep {
    const startMs = performance.now();
    // `make setup` would replace dist/ while a step in the foreground builds the package there.
    const make = step.inBackground === true ? ["make", "--assume-old=setup"] : ["make"];
    const options = { ...this.#options, output, hasLowestPriority: step.hasLowestPriority === true };
    const process = new StepProcess([...make, ...argumentsOf(step)], options);
    const outcome = process.failure.then(async (stepFailure) => {
      let failure = stepFailure;
      if (step.cleanup !== undefined) {
        // An interruption does not stop the cleanup.
        const cleanup = new StepProcess([...make, step.cleanup], options);
        const cleanupFailure = await cleanup.failureWithin(options.stepLimitMs);
        if (cleanupFailure !== null) failure ??= `make ${step.cleanup}: ${cleanupFailure}`;
      }
      this.#hasFailed ||= failure !== null;
      return { failure, seconds: secondsSince(startMs) };
    });
    return { process, outcome };
  }

  async #finish({ step, process, directory, outcome }: BackgroundStep): Promise<void> {
    if (this.#mustStop) process.stop(INTERRUPTED);
    else this.#options.write(`\n== waiting for: ${commandOf(step)}\n`);
    await this.#wait(process);
    const { failure, seconds } = await outcome;
    const output = readFileSync(path.join(directory, "output"), "utf8");
    rmSync(directory, { recursive: true });
    this.#options.write(`\n== output of: ${commandOf(step)}\n${output}`);
    if (failure !== INTERRUPTED) this.#record(step, { failure, seconds });
  }

  async #wait(process: StepProcess): Promise<void> {
    const { signal, stepLimitMs } = this.#options;
    const interrupt = (): void => process.stop(INTERRUPTED);
    signal.addEventListener("abort", interrupt);
    await process.failureWithin(stepLimitMs).finally(() => signal.removeEventListener("abort", interrupt));
  }

  #record(step: Step, { failure, seconds }: Outcome): void {
    this.#results.set(step, { step, result: failure === null ? "passed" : "FAILED", reason: failure ?? "", seconds });
    const outcome = failure === null ? `passed in ${seconds} s` : `FAILED after ${seconds} s: ${failure}`;
    this.#options.write(`== ${nameOf(step)}: ${outcome}\n`);
  }
}

/** Returns one result for each step, in their order. */
export const runSteps = (steps: readonly Step[], options: RunOptions): Promise<StepResult[]> =>
  new SuiteRun(options).run(steps);
