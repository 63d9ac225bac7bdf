import { isDeepStrictEqual } from "node:util";
import type { Scheduler } from "./scheduler.ts";
import type { Task } from "./task.ts";

export interface ReportOptions<Subject, Report> {
  readonly repeatMs: number;
  /** What the controller must learn about the subject now. Null if the rows show it, or if it is obsolete. */
  reportOf(subject: Subject): Report | null;
  /** Gets at least one report. */
  send(reports: Report[]): void;
  /** A subject that was reported no longer has a report. */
  onWithdrawn?(): void;
}

/** The controller acknowledges no report, so a broker sends each one when it changes, and then periodically. */
export class RepeatedReports<Subject, Report> {
  readonly #options: ReportOptions<Subject, Report>;
  readonly #sent = new Map<Subject, Report>();
  readonly #task: Task;

  constructor(tasks: Scheduler, options: ReportOptions<Subject, Report>) {
    this.#options = options;
    this.#task = tasks.add({ step: () => this.resend() });
  }

  has(subject: Subject): boolean {
    return this.#sent.has(subject);
  }

  /** Sends the reports of these subjects that are new or have changed. */
  update(subjects: Iterable<Subject>): void {
    this.#send(subjects, { isRepeated: false });
  }

  /** Repeats all reports now, as a new session requires. */
  resend(): void {
    this.#send(this.#sent.keys(), { isRepeated: true });
  }

  /** Sends a report even if the rows show it already. */
  force(subject: Subject, report: Report): void {
    this.#sent.set(subject, report);
    this.#deliver([report]);
  }

  #send(subjects: Iterable<Subject>, { isRepeated }: { isRepeated: boolean }): void {
    if (this.#task.scheduler.isStopped) return;
    const reports: Report[] = [];
    for (const subject of subjects) {
      const report = this.#options.reportOf(subject);
      if (report === null) {
        if (this.#sent.delete(subject)) this.#options.onWithdrawn?.();
      } else if (isRepeated || !isDeepStrictEqual(report, this.#sent.get(subject))) {
        this.#sent.set(subject, report);
        reports.push(report);
      }
    }
    if (reports.length > 0) this.#deliver(reports);
  }

  #deliver(reports: Report[]): void {
    if (this.#task.scheduler.isStopped) return;
    this.#options.send(reports);
    this.#task.wakeWithin(this.#options.repeatMs);
  }
}
