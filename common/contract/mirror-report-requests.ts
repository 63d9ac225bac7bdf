// The requests of the MirrorReports API, which brokers forward to the controller. None of them changes the metadata.
import {
  type Check,
  type CheckCovering,
  type ChecksByTag,
  flag,
  list,
  nullable,
  object,
  oneOf,
  optional,
  tagged,
  text,
  whole,
} from "../base/shape.ts";
import {
  ACCEPTED,
  type CombinedReport,
  ISSUE_KINDS,
  ISSUE_TEXT_LENGTH_MAX,
  ISSUES_MAX,
  type IssueList,
  REPORT_STATES,
} from "./mirror-report.ts";

/** A running process reports at least this often. */
export const REPORT_PERIOD_MS = 5000;
/** A process that has not reported for this long is considered stopped. */
export const REPORT_SILENCE_MS = 3 * REPORT_PERIOD_MS;

export interface ProcessReport extends IssueList {
  /** Equal for the shards of one mirror, and after a restart with the same source and selection. */
  readonly mirrorId: string;
  readonly sourceClusterId: string;
  /** The patterns of the selected topics. */
  readonly topics: readonly string[];
  readonly shard: { readonly index: number; readonly count: number };
  readonly uptimeMs: number;
  /** The longest time since a task completed a round; null until every task has completed one. */
  readonly roundAgeMs: number | null;
}

/** Asks the mirror processes to compare the clusters now, and to list what prevents a promotion. */
export interface PromotionCheck {
  /** Random, so that no earlier result can be mistaken for this check's. */
  readonly id: string;
  /** Null: all selected topics, also those that are not mirrored. */
  readonly topics: readonly string[] | null;
  readonly accepted: readonly string[];
}

/** Its issues are those that prevent the promotion. */
export interface CheckProgress extends IssueList {
  /** The mirrors that have not sent their result. */
  readonly pendingCount: number;
  /** The longest time for which the first shard of a pending mirror has not reported. */
  readonly silenceMs: number;
  /** The mirrored topics of the check that no reporting process selects. */
  readonly uncheckedCount: number;
}

export type ReportQuery =
  | { readonly kind: "describe" }
  | { readonly kind: "report"; readonly report: ProcessReport }
  /** Starts the check unless it is known, and returns its progress. */
  | { readonly kind: "check"; readonly check: PromotionCheck }
  | { readonly kind: "listChecks"; readonly mirrorId: string }
  | { readonly kind: "completeCheck"; readonly mirrorId: string; readonly id: string; readonly result: IssueList };

export interface ReportResponse {
  readonly kind: "mirrorReports";
  /** For `describe`. */
  readonly report?: CombinedReport;
  /** For `check`. */
  readonly progress?: CheckProgress;
  /** For `listChecks`: the checks that wait for this mirror. */
  readonly checks?: readonly PromotionCheck[];
}

const limited =
  <Fields = never>(check: CheckCovering<Fields>, lengthMax: number): CheckCovering<Fields> =>
  (value) =>
    check(value) && (value as { length: number }).length <= lengthMax;

const shortText = limited(text, ISSUE_TEXT_LENGTH_MAX);
const issues = list(
  object({
    kind: oneOf(...ISSUE_KINDS),
    name: shortText,
    topic: optional(shortText),
    reason: shortText,
    message: shortText,
    isExpected: optional(flag),
    isAccepted: optional(flag),
    blocksPromotion: optional(flag),
  }),
);
const issueList = { issues, omittedCount: whole(0) };
const issuesOfProcess = { ...issueList, issues: limited(issues, ISSUES_MAX) };
export const acceptedIds: Check = limited(list(limited(text, ACCEPTED.lengthMax)), ACCEPTED.countMax);
const check = object({ id: shortText, topics: nullable(list(shortText)), accepted: acceptedIds });

export const reportQuery: Check = tagged("kind", {
  describe: object({}),
  report: object({
    report: object({
      ...issuesOfProcess,
      mirrorId: shortText,
      sourceClusterId: shortText,
      topics: list(shortText),
      shard: object({ index: whole(0), count: whole(1) }),
      uptimeMs: whole(0),
      roundAgeMs: nullable(whole(0)),
    }),
  }),
  check: object({ check }),
  listChecks: object({ mirrorId: shortText }),
  completeCheck: object({ mirrorId: shortText, id: shortText, result: object(issuesOfProcess) }),
} satisfies ChecksByTag<ReportQuery, "kind">);

export const reportResponse = object({
  report: optional(object({ ...issueList, state: oneOf(...REPORT_STATES), ageMs: nullable(whole(0)) })),
  progress: optional(object({ ...issueList, pendingCount: whole(0), silenceMs: whole(0), uncheckedCount: whole(0) })),
  checks: optional(list(check)),
});
