import { murmur2 } from "#base/murmur2.ts";
import { Semaphore } from "#base/semaphore.ts";
import { REPORT_PERIOD_MS } from "#contract/mirror-report-requests.ts";
import { queryReports } from "../../client/admin/mirror-reports.ts";
import type { MirrorTask } from "../context.ts";
import type { ReportingContext } from "./issue-report.ts";
import type { TaskRunner } from "./task-runner.ts";

/** Sends the process's report to the target when it changes, and every five seconds. */
export class ReportSender implements MirrorTask {
  readonly name = "sending the report";
  readonly periodMs = 1000;
  readonly mirrorId: string;
  readonly #context: ReportingContext;
  readonly #runner: TaskRunner;
  readonly #startMs: number;
  /** A retry must not overwrite a newer report. */
  readonly #inOrder = new Semaphore(1);
  #sent = { content: "", atMs: -Infinity };

  constructor(context: ReportingContext, runner: TaskRunner) {
    const { sourceClusterId, settings, registries, clock } = context;
    const selection = [settings.topics, settings.groups, settings.copiesAcls, registries !== null];
    const hash = murmur2(Buffer.from(JSON.stringify(selection))) >>> 0;
    this.mirrorId = `${sourceClusterId}/${hash}/${settings.shard.count}`;
    this.#context = context;
    this.#runner = runner;
    this.#startMs = clock.monotonic();
  }

  step(): Promise<void> {
    return this.#inOrder.pass(() => this.#send());
  }

  async #send(): Promise<void> {
    const { target, sourceClusterId, settings, clock } = this.#context;
    const [list, { roundAgeMs }, atMs] = [this.#context.report.list(), this.#runner, clock.monotonic()];
    const content = JSON.stringify([list, roundAgeMs === null]);
    if (content === this.#sent.content && atMs - this.#sent.atMs < REPORT_PERIOD_MS - this.periodMs) return;
    const { topics, shard } = settings;
    const uptimeMs = Math.floor(atMs - this.#startMs);
    const report = { ...list, mirrorId: this.mirrorId, sourceClusterId, topics, shard, uptimeMs, roundAgeMs };
    await queryReports(target, { kind: "report", report });
    this.#sent = { content, atMs };
  }
}
