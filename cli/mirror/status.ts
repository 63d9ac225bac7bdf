import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import { printable, printableLines } from "#base/printable.ts";
import { affectedTopic, affects } from "#contract/mirror-report.ts";
import { matchesAny, unmatchedPatterns } from "#contract/name-patterns.ts";
import type { AdminClient } from "../../client/admin/admin-client.ts";
import { mirrorReport } from "../../client/admin/mirror-reports.ts";
import { mirrorStatus } from "../../client/admin/mirror-status.ts";
import { pause } from "../../client/retry-budget.ts";
import type { ClientOptions } from "../client/broker-access.ts";
import { withAdmin } from "../client/with-admin.ts";
import { endWithReader, INTERRUPTED, withCompleteAdvice } from "../terminal/exit.ts";
import { onSignals } from "../terminal/signals.ts";
import { jsonText, type Output } from "../terminal/table.ts";
import { selectionOf } from "./source.ts";
import { isCatchingUp, type MirrorReport, type ReportedStatus, reportLines, reportOf } from "./status-report.ts";

interface StatusOptions extends ClientOptions {
  readonly output: Output;
  readonly topics?: readonly string[];
  readonly watch?: boolean;
}

const POLL_INTERVAL_MS = 2000;
/** The estimate uses the rate over this many polls. */
const SAMPLES_MAX = 15;
const CLEAR_SCREEN = "\x1b[H\x1b[J";

async function selectedStatus(client: AdminClient, options: StatusOptions): Promise<ReportedStatus> {
  const status = await mirrorStatus(client);
  if (status === null) {
    throw new TidemarkError("REFUSED", "the cluster does not support mirroring; select the target, not the source");
  }
  const report = await mirrorReport(client);
  const names = [...status.topics, ...status.promotions].map(({ name }) => name);
  names.push(...report.issues.flatMap((issue) => affectedTopic(issue) ?? []));
  const [unmatched] = options.watch === true ? [] : unmatchedPatterns(options.topics ?? [], names);
  if (unmatched !== undefined) {
    throw new TidemarkError(
      "BAD_INPUT",
      `no mirrored or promoted topic matches ${unmatched}; omit --topics to see all`,
    );
  }
  const patterns = selectionOf(options).topics;
  const isSelected = ({ name }: { readonly name: string }): boolean => matchesAny(patterns, name);
  const issues = report.issues.filter((issue) => affects(issue, (name) => isSelected({ name })));
  return {
    topics: status.topics.filter(isSelected),
    promotions: status.promotions.filter(isSelected),
    report: { ...report, issues },
  };
}

/** Each call of the result returns a new report. It measures twice if it needs an estimate and has no sample. */
function reporter(client: AdminClient, options: StatusOptions): () => Promise<MirrorReport> {
  let samples: { readonly lagRecords: number; readonly atMs: number }[] = [];
  let sampled = "";
  const measure = async (): Promise<MirrorReport> => {
    const status = await selectedStatus(client, options);
    const nowMs = performance.now();
    // A topic that starts, fails or is promoted changes the lag without any copying.
    const topics = JSON.stringify(status.topics.map(({ topicId, mirror }) => [topicId, { ...mirror, gaps: null }]));
    if (topics !== sampled) [samples, sampled] = [[], topics];
    const [first] = samples;
    const report = reportOf(status, first && { lagRecords: first.lagRecords, agoMs: nowMs - first.atMs });
    const { lagRecords } = report;
    samples = lagRecords === null ? [] : [...samples, { lagRecords, atMs: nowMs }].slice(-SAMPLES_MAX);
    return report;
  };
  return async () => {
    const report = await measure();
    if (samples.length !== 1 || !isCatchingUp(report)) return report;
    await pause(POLL_INTERVAL_MS);
    return measure();
  };
}

const linesOf = (report: MirrorReport): string[] => reportLines(report).map(withCompleteAdvice);

/** A terminal shows the latest report, as far as it fits. Other readers get every report. */
function show(lines: readonly string[]): void {
  const { isTTY, rows } = process.stdout;
  const stamped = [new Date().toISOString().replace(/\.\d+Z$/, "Z"), ...lines];
  if (!isTTY) return void process.stdout.write(`${stamped.join("\n")}\n\n`);
  const fitting = Math.max(8, rows - 2);
  const more = stamped.length > fitting ? [`… ${stamped.length - fitting} more lines; select with --topics`] : [];
  process.stdout.write(`${CLEAR_SCREEN}${[...stamped.slice(0, fitting), ...more].join("\n")}\n`);
}

async function watch(next: () => Promise<MirrorReport>, output: Output): Promise<never> {
  onSignals(["SIGINT"], { onFirst: () => process.exit(INTERRUPTED) });
  for (let isFirst = true; ; isFirst = false) {
    const report = await next().catch((error: unknown) => {
      if (isFirst || !isTidemarkError(error) || !error.isRetriable) throw error;
      return { error: error.message };
    });
    if (output === "json") process.stdout.write(`${printableLines(JSON.stringify(report))}\n`);
    else show("error" in report ? [printable(`the status is unknown: ${report.error}`)] : linesOf(report));
    await pause(POLL_INTERVAL_MS);
  }
}

/** `tidemark mirror status`. It asks only the target, so it also works while the source or the process is down. */
export async function showStatus(options: StatusOptions): Promise<void> {
  endWithReader();
  await withAdmin(options, async (client) => {
    const next = reporter(client, options);
    if (options.watch === true) return watch(next, options.output);
    const report = await next();
    process.stdout.write(`${options.output === "json" ? jsonText(report) : linesOf(report).join("\n")}\n`);
  });
}
