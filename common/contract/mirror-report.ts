// What a mirror process reports to the target cluster: everything that is selected, but not copied.
import type { TopicId } from "../base/ids.ts";
import { matchesPattern } from "./name-patterns.ts";

/** A `task` is work of the mirror process that keeps failing. */
export const ISSUE_KINDS = ["topic", "setting", "records", "group", "acl", "schema", "task"] as const;
export type IssueKind = (typeof ISSUE_KINDS)[number];

export interface MirrorIssue {
  readonly kind: IssueKind;
  /** For the kinds `topic` and `records`, the topic's name. For `group`, the group's id. For `schema`, the subject. */
  readonly name: string;
  /** The topic that is affected. If omitted, a `group` or `schema` issue affects the promotion of every topic. */
  readonly topic?: string;
  /** In UpperCamelCase. */
  readonly reason: string;
  /** One line, with the remedy. */
  readonly message: string;
  /** The difference is documented and needs no action, such as a group that has moved. */
  readonly isExpected?: true;
}

/** The reason of an issue, a difference and a condition: the target does not enforce ACLs, but the source may. */
export const TARGET_OPEN = "TargetOpen";

/** Offsets that the source deleted before they were copied. */
export interface MirrorGap {
  readonly topic: string;
  /** The topic's id in the target. */
  readonly topicId: TopicId;
  readonly partition: number;
  readonly fromOffset: number;
  /** Exclusive. */
  readonly toOffset: number;
}

/** The name of an issue in messages and in `--accept`. */
export const issueId = ({ kind, name }: Pick<MirrorIssue, "kind" | "name">): string => `${kind}:${name}`;

export const issueText = (issue: MirrorIssue): string => `${issueId(issue)} (${issue.reason}): ${issue.message}`;

export const affectedTopic = ({ kind, name, topic }: MirrorIssue): string | undefined =>
  topic ?? (kind === "topic" || kind === "records" ? name : undefined);

/** The ids that a promotion can accept. `*` matches any text. A topic's row stores them, hence the limits. */
export const ACCEPTED = { pattern: /^(topic|group|schema):.+$/, lengthMax: 300, countMax: 32 } as const;

export const isAcceptedBy = (accepted: readonly string[], issue: Pick<MirrorIssue, "kind" | "name">): boolean =>
  accepted.some((pattern) => matchesPattern(pattern, issueId(issue)));

/** Whether a topic, a schema or a group's offsets are missing, which prevents a promotion. */
export const isMissingData = ({ kind, isExpected }: MirrorIssue): boolean =>
  isExpected !== true && (kind === "topic" || kind === "group" || kind === "schema");

/** An issue without a topic may affect any topic. */
export function affects(issue: MirrorIssue, includes: (topic: string) => boolean): boolean {
  const topic = affectedTopic(issue);
  return topic === undefined || includes(topic);
}

/** The issues that prevent the promotion of the included topics. */
export const blockersOf = (
  issues: readonly MirrorIssue[],
  { includes, accepted }: { includes: (topic: string) => boolean; accepted: readonly string[] },
): MirrorIssue[] =>
  issues.filter((issue) => isMissingData(issue) && affects(issue, includes) && !isAcceptedBy(accepted, issue));

export interface ReportedIssue extends MirrorIssue {
  /** The process was started with `--accept` for this issue. */
  readonly isAccepted?: true;
  /** A promotion is waiting because of this issue. */
  readonly blocksPromotion?: true;
}

export const needsAction = ({ isExpected, isAccepted }: ReportedIssue): boolean => !isExpected && !isAccepted;

/** Whether the issue makes the mirror incomplete. Skipped settings and ACLs, and deleted records, do not. */
export const isSevere = (issue: ReportedIssue): boolean =>
  needsAction(issue) && (isMissingData(issue) || issue.kind === "task");

/** Expected issues that cost a group records if the user overlooks them. They do not block a promotion. */
export const GROUP_WARNINGS: Readonly<Record<string, string>> = {
  GroupActiveInSource: "still consuming in the source",
  SourceOffsetsDeleted: "only the target has offsets",
  SourceCommittedAfterMove: "the source has commits that were not copied",
};

export const isWarning = ({ isExpected, isAccepted, reason }: ReportedIssue): boolean =>
  isExpected === true && !isAccepted && Object.hasOwn(GROUP_WARNINGS, reason);

function rankOf(issue: ReportedIssue): number {
  if (issue.blocksPromotion) return 0;
  if (isSevere(issue)) return issue.kind === "topic" ? 1 : issue.kind === "task" ? 2 : 3;
  if (needsAction(issue)) return 4;
  return isWarning(issue) ? 5 : 6;
}

export const issueKey = (issue: MirrorIssue): string =>
  JSON.stringify([issueId(issue), affectedTopic(issue), issue.reason]);

export interface IssueList {
  /** The most urgent first. */
  readonly issues: readonly ReportedIssue[];
  /** Issues that need action, but exceed the size limit, or name resources that the client may not describe. */
  readonly omittedCount: number;
}

/** The limit for one process. */
export const ISSUES_MAX = 500;
export const ISSUE_TEXT_LENGTH_MAX = 1000;

/** Sorts the issues, removes duplicates, and keeps the `countMax` most urgent ones. */
export function issueListOf(all: readonly ReportedIssue[], countMax: number): IssueList {
  const distinct = Array.from(Map.groupBy(all, issueKey), ([key, alike]) => ({
    key,
    issue: alike.reduce((a, b) => (rankOf(b) < rankOf(a) ? b : a)),
  }));
  distinct.sort((a, b) => rankOf(a.issue) - rankOf(b.issue) || (a.key < b.key ? -1 : 1));
  const sorted = distinct.map(({ issue }) => issue);
  return { issues: sorted.slice(0, countMax), omittedCount: sorted.slice(countMax).filter(needsAction).length };
}

/**
 * Only in the state `current` does an empty list of issues mean that there are none.
 * - `absent`: no process has reported to this controller.
 * - `outdated`: a process has stopped reporting, or one of its tasks has not completed a round for a long time.
 * - `partial`: a shard or a mirrored topic has no report, or a process has not completed its first round.
 */
export const REPORT_STATES = ["current", "partial", "outdated", "absent"] as const;
export type ReportState = (typeof REPORT_STATES)[number];

/** The reports of all mirror processes. */
export interface CombinedReport extends IssueList {
  /** Only clients use `unavailable` (the controller does not respond). */
  readonly state: ReportState | "unavailable";
  /** The age of the oldest data; null without a report. */
  readonly ageMs: number | null;
}

export const NO_REPORT: CombinedReport = { state: "absent", ageMs: null, issues: [], omittedCount: 0 };

/** Why there may be more issues than a report lists. */
export const REPORT_CAVEATS: Readonly<Record<CombinedReport["state"], string | null>> = {
  current: null,
  partial: "not every mirror process and shard has reported a complete round",
  outdated: "a mirror process has stopped reporting, or cannot complete a round",
  absent: "no mirror process has reported; it is not running",
  unavailable: "the controller does not respond",
};

/** The figures of a `CombinedReport`, for metrics. */
export interface ReportFigures {
  readonly isCurrent: boolean;
  /** The listed issues that need action. */
  readonly issueCounts: Readonly<Partial<Record<IssueKind, number>>>;
}
