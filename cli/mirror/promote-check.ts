import { randomUUID } from "node:crypto";
import { nodeClock } from "#adapters/node-clock.ts";
import { assert } from "#base/assert.ts";
import { sleep } from "#base/clock.ts";
import { TidemarkError } from "#base/errors.ts";
import { shellWord } from "#base/shell-command.ts";
import { type IssueList, isMissingData, issueId, type MirrorIssue } from "#contract/mirror-report.ts";
import { type PromotionCheck, REPORT_SILENCE_MS } from "#contract/mirror-report-requests.ts";
import type { AdminClient } from "../../client/admin/admin-client.ts";
import { queryReports } from "../../client/admin/mirror-reports.ts";
import { openCountOf } from "./issue-lines.ts";

const POLL_MS = 250;
const SUGGESTED_MAX = 3;

const noProcess = (): TidemarkError =>
  new TidemarkError(
    "REFUSED",
    "nothing was promoted: no mirror process has reported for the check; " +
      "start one (see `tidemark mirror run --help`) or read its log, or use --force if the source is gone",
  );

/** Has the mirror processes compare the clusters now. Returns the issues that prevent the promotion. */
export async function checkPromotion(target: AdminClient, asked: Omit<PromotionCheck, "id">): Promise<IssueList> {
  const check = { ...asked, id: randomUUID() };
  for (let coveredAtMs = nodeClock.monotonic(); ; await sleep(nodeClock, POLL_MS)) {
    const { progress } = await queryReports(target, { kind: "check", check });
    assert(progress !== undefined, "the response to a check has its progress");
    const { pendingCount, silenceMs, uncheckedCount } = progress;
    if (uncheckedCount === 0) coveredAtMs = nodeClock.monotonic();
    if (pendingCount === 0 && (uncheckedCount === 0 || openCountOf(progress) > 0)) return progress;
    // A new controller has no reports at first.
    if ((pendingCount > 0 ? silenceMs : nodeClock.monotonic() - coveredAtMs) >= REPORT_SILENCE_MS) throw noProcess();
  }
}

export function remedyFor(blockers: readonly MirrorIssue[]): string {
  // The name `*` stands for an incomplete listing. Accepting it would accept every issue of its kind.
  const ids = [...new Set(blockers.filter((issue) => isMissingData(issue) && issue.name !== "*").map(issueId))];
  if (ids.length === 0) return "resolve this and repeat the command, or use --force if the source is gone";
  const options = ids.slice(0, SUGGESTED_MAX).map((id) => `--accept ${shellWord(id)}`);
  return `resolve this, or repeat the command with ${options.join(" ")}${ids.length > SUGGESTED_MAX ? " …" : ""}`;
}
