import { Semaphore } from "#base/semaphore.ts";
import { type Findings, NO_TALLY, sumOf } from "../../api/records.ts";
import type { RequestContext } from "../route.ts";
import { runJob } from "./resources.ts";
import type { ScanJob, ScanSettings, Step } from "./worker/jobs.ts";

/** Has the workers scan the windows of one request. A request occupies at most one worker. */
export class WindowScanner {
  readonly #context: RequestContext;
  readonly #settings: ScanSettings;
  readonly #turn = new Semaphore(1);

  constructor(context: RequestContext, settings: ScanSettings) {
    this.#context = context;
    this.#settings = settings;
  }

  /** Starts a worker and compiles the filter. @throws ProblemError for an invalid filter. */
  async prepare(): Promise<void> {
    await runJob(this.#context, { kind: "scan", ...this.#settings, windows: [] });
  }

  /** Calls `onSlice` after each time slice, with the steps by partition. The windows' responses become unusable. */
  scan(windows: ScanJob["windows"], onSlice: (steps: Map<number, readonly Step[]>) => Promise<void> | void) {
    return this.#turn.pass(async () => {
      for (let left = windows; left.length > 0;) {
        const result = await runJob(this.#context, { kind: "scan", ...this.#settings, windows: left });
        await onSlice(new Map(result.scanned.map(({ steps }, at) => [left[at]!.partition, steps])));
        left = result.left;
      }
    });
  }
}

const NOTES_MAX = 20;

/** Collects findings until they are sent. */
export class FindingsCollector {
  #tally = NO_TALLY;
  #notes: string[] = [];
  #filterError: string | null = null;

  addStep({ tally, notes, filterError }: Step): void {
    this.#tally = sumOf(this.#tally, tally);
    this.#filterError ??= filterError;
    this.addNotes(notes);
  }

  addNotes(notes: readonly string[]): void {
    for (const note of notes) {
      if (this.#notes.length <= NOTES_MAX) {
        this.#notes.push(this.#notes.length < NOTES_MAX ? note : "further offsets could not be read");
      }
    }
  }

  take(waitingFor: string | null): Findings {
    const findings = { tally: this.#tally, notes: this.#notes, filterError: this.#filterError, waitingFor };
    [this.#tally, this.#notes, this.#filterError] = [NO_TALLY, [], null];
    return findings;
  }
}
