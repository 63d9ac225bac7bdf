import type { RestoreFailure } from "#contract/restore.ts";
import { RepeatedReports } from "../../tasks/repeated-reports.ts";
import type { RestoreHost } from "./restore-host.ts";

export const REPORT_AGAIN_MS = 1000;

/** Why a stage of a restore fails on this broker. It is reported to the controller until it is cleared. */
export class StageFailure {
  readonly #reports: RepeatedReports<this, RestoreFailure>;
  #current: RestoreFailure | null = null;

  constructor({ tasks, session }: RestoreHost, stage: "resolve" | "load") {
    this.#reports = new RepeatedReports(tasks, {
      repeatMs: REPORT_AGAIN_MS,
      reportOf: () => this.#current,
      send: ([failure]) => session.sendBackup({ type: "restoreProgress", stage, failure }),
      onWithdrawn: () => session.sendBackup({ type: "restoreProgress", stage }),
    });
  }

  get current(): RestoreFailure | null {
    return this.#current;
  }

  set(failure: RestoreFailure | null): void {
    this.#current = failure;
    this.#reports.update([this]);
  }
}
