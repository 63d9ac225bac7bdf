import { isTidemarkError, type TidemarkError } from "#base/errors.ts";
import { printable } from "#base/printable.ts";
import { withClusterOptions } from "#base/shell-command.ts";
import { describeThrottle } from "#contract/throttles.ts";
import { kafkaErrorIn } from "../../client/errors.ts";
import { RetryBudget, pause } from "../../client/retry-budget.ts";
import { clusterArguments } from "../client/cluster-arguments.ts";
import { endWithReader, INTERRUPTED } from "../terminal/exit.ts";
import { onSignals } from "../terminal/signals.ts";
import { StatusLine } from "../terminal/progress-line.ts";
import { idCell, print } from "../terminal/table.ts";
import { barText, bytesText } from "../terminal/units.ts";
import type { Progressing } from "../../client/admin/reassign-admin.ts";
import { stallLines } from "./moves-report.ts";
import { ReassignProgress } from "./progress.ts";
import type { ReassignOptions } from "./reassign.ts";
import { moveThrottleLines } from "./throttle-report.ts";
import { withReassignAdmin } from "./with-reassign-admin.ts";

interface MovesOptions extends ReassignOptions {
  readonly topic?: string;
  readonly watch?: boolean;
}

const POLL_INTERVAL_MS = 1000;
/** How long brokers may not answer while we watch. */
const RETRY_BUDGET_MS = 30_000;

/** `tidemark reassign status`: what moves and how far it is; with `--watch` until nothing does. */
export async function showMoves(options: MovesOptions): Promise<void> {
  endWithReader();
  const addressed = (text: string): string => withClusterOptions(text, clusterArguments(options));
  await withReassignAdmin(options, async (admin) => {
    const look = async (): Promise<Progressing[]> =>
      (await admin.progress()).filter(({ topic }) => options.topic === undefined || topic === options.topic);
    const first = await look();
    const stalls = async (): Promise<string[]> =>
      stallLines(await admin.stalledMoves())
        .map(addressed)
        .map(printable);
    if (options.watch === true) await watch(first, { look, stalls });
    const moving = options.watch === true ? [] : first;
    print(options.output, { json: moving, rows: rowsOf(moving) });
    if (options.output !== "table") return;
    const keys = (await admin.throttles()).map((throttle) => addressed(describeThrottle(throttle)));
    const running =
      moving.length === 0 ? [] : [new ReassignProgress(moving).text(0), ...moveThrottleLines(moving), ...keys];
    // A stalled drain may have no running reassignment.
    for (const line of [...running.map(printable), ...(await stalls())]) process.stdout.write(`${line}\n`);
  });
}

function rowsOf(moving: readonly Progressing[]): string[][] {
  if (moving.length === 0) return [["no reassignment is in progress"]];
  const rows = moving.map(({ topic, partition, replicas, adding, removing, totalBytes, missingBytes, cause }) => [
    topic,
    `${partition}`,
    idCell(replicas),
    idCell(adding),
    idCell(removing),
    missingBytes === null ? "unknown" : bytesText(missingBytes),
    missingBytes === null || !totalBytes ? "-" : barText(1 - missingBytes / totalBytes),
    cause ?? "-",
  ]);
  return [["TOPIC", "PARTITION", "REPLICAS", "ADDING", "REMOVING", "STILL TO COPY", "DONE", "CAUSE"], ...rows];
}

/** A bar on standard error for who watches a terminal; returns when nothing moves any more. */
async function watch(
  first: readonly Progressing[],
  { look, stalls }: { look(): Promise<Progressing[]>; stalls(): Promise<string[]> },
): Promise<void> {
  const line = new StatusLine();
  const progress = new ReassignProgress(first);
  const startedAtMs = performance.now();
  const text = (): string => progress.text((performance.now() - startedAtMs) / 1000);
  const onFirst = (): void => {
    line.close(text);
    process.exit(INTERRUPTED);
  };
  onSignals(["SIGINT"], { onFirst });
  const retryBudget = new RetryBudget(RETRY_BUDGET_MS);
  let moving = first;
  let reported: string[] = [];
  while (moving.length > 0) {
    const schedulePoll = async (): Promise<readonly Progressing[]> => {
      line.show(text);
      await pause(POLL_INTERVAL_MS);
      const current = await stalls();
      for (const stall of current) if (stall !== "" && !reported.includes(stall)) line.say(stall);
      reported = current;
      return await look();
    };
    // Brokers and controllers come back: what moves goes on meanwhile.
    moving = await retryBudget.with(schedulePoll, (error, isOver) => {
      if (isOver || !isTidemarkError(error) || isFinal(error)) throw error;
    });
    progress.update(moving);
  }
  line.close(text);
}

const isFinal = (error: TidemarkError): boolean =>
  !error.isRetriable && kafkaErrorIn(error.cause)?.isRetriable !== true;
