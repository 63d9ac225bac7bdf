import { sleep } from "#base/clock.ts";
import { TidemarkError } from "#base/errors.ts";
import { brokerId } from "#base/ids.ts";
import { withClusterOptions } from "#base/shell-command.ts";
import { demotedLines } from "#contract/degraded-advice.ts";
import type { DemotedBroker } from "#contract/degraded-brokers.ts";
import { DemotionAdmin } from "../../client/admin/demotion-admin.ts";
import { brokerAccess, type ClientOptions } from "../client/broker-access.ts";
import { clusterArguments } from "../client/cluster-arguments.ts";
import { FAILED, INTERRUPTED, warn } from "../terminal/exit.ts";
import { onSignals } from "../terminal/signals.ts";
import { type Output, print } from "../terminal/table.ts";

interface DemotionOptions extends ClientOptions {
  readonly output: Output;
  /** In milliseconds. */
  readonly timeout: number;
  readonly force?: boolean;
}

interface Change {
  readonly broker: number;
  readonly isDemoted: boolean;
  /** What holds once the controller has committed the change. */
  readonly committedText: string;
  isSettled(state: DemotedBroker | null): boolean;
}

const POLL_INTERVAL_MS = 200;
const WAIT_NOTICE_MS = 3000;

/** Commits the change, and returns the broker's state once it has settled or the timeout has expired. */
async function apply(change: Change, options: DemotionOptions): Promise<DemotedBroker | null> {
  const access = await brokerAccess(options);
  const admin = new DemotionAdmin(access, brokerId(change.broker));
  const { clock } = admin;
  let isCommitted = false;
  const onFirst = (): void => {
    const unconfirmed = admin.isSent ? "the change may still apply, so check `tidemark status`" : "nothing was changed";
    warn(`interrupted; ${isCommitted ? change.committedText : unconfirmed}`);
    process.exit(INTERRUPTED);
  };
  onSignals(["SIGINT"], { onFirst });
  try {
    await admin.change({ isDemoted: change.isDemoted, isForced: options.force === true });
    isCommitted = true;
    const startMs = clock.monotonic();
    for (let isNoticeDue = options.output !== "json"; ; await sleep(clock, POLL_INTERVAL_MS)) {
      const state = await admin.describe();
      const waitedMs = clock.monotonic() - startMs;
      if (change.isSettled(state) || waitedMs >= options.timeout) return state;
      if (!isNoticeDue || waitedMs < WAIT_NOTICE_MS) continue;
      isNoticeDue = false;
      warn(`waiting up to ${options.timeout / 1000} s for the change to take effect; ctrl-C ends only the wait`);
    }
  } finally {
    admin.close();
    access.close();
  }
}

function printResult(json: object, lines: readonly string[], options: DemotionOptions): void {
  print(options.output, { json, rows: lines.map((line) => [withClusterOptions(line, clusterArguments(options))]) });
}

const notVisible = (observed: string): TidemarkError =>
  new TidemarkError("REFUSED", `the controller accepted the request, but ${observed}; see \`tidemark status\``);

/** Whether the controller has done all that it can. */
const isDemotionSettled = (state: DemotedBroker | null): boolean =>
  state?.demotion.reason === "Requested" &&
  !state.affected.some(({ cause }) => cause === "TransferPending" || cause === "RemovalPending");

/** `tidemark brokers demote`. Exits with 1 unless the broker leads nothing, and is only in the ISRs that need it. */
export async function demote(broker: number, options: DemotionOptions): Promise<void> {
  const committedText = `broker ${broker} stays demoted, but may still lead partitions; see \`tidemark status\``;
  const state = await apply({ broker, isDemoted: true, committedText, isSettled: isDemotionSettled }, options);
  if (state === null) throw notVisible(`broker ${broker} is not demoted now`);
  const isComplete = state.affected.every(({ cause }) => cause === "NeededInIsr");
  const verified = state.affected.length === 0 ? "It leads no partition, and is in no ISR." : "It leads no partition.";
  const lines = demotedLines(state);
  printResult({ ...state, isDemoted: true, isComplete }, isComplete ? lines.toSpliced(1, 0, verified) : lines, options);
  if (isComplete) return;
  warn(`broker ${broker} stays demoted, but partitions still depend on it`);
  process.exitCode = FAILED;
}

/** `tidemark brokers reinstate`. It does not wait for the broker to catch up. */
export async function reinstate(broker: number, options: DemotionOptions): Promise<void> {
  const committedText = `the demotion of broker ${broker} has ended`;
  const state = await apply({ broker, isDemoted: false, committedText, isSettled: (now) => now === null }, options);
  if (state !== null) throw notVisible(`broker ${broker} is demoted now`);
  const lines = [
    `Broker ${broker} is not demoted. It joins each ISR once it has caught up.`,
    "It leads again after the next preferred leader election; `tidemark reassign elect` starts one.",
  ];
  printResult({ broker, isDemoted: false }, lines, options);
}
