import { gapIssuesOf } from "#contract/mirror-gaps.ts";
import type { MirrorProgress } from "#contract/mirror-progress.ts";
import { type CombinedReport, issueListOf, needsAction } from "#contract/mirror-report.ts";
import { describeMirror } from "#protocol/apis/32052-describe-mirror.ts";
import type { Infer } from "#protocol/schema.ts";
import { mirrorProgressOf } from "../../../client/admin/mirror-progress.ts";
import { UNAVAILABLE_REPORT } from "../../../client/admin/mirror-reports.ts";
import { mergedStatus } from "../../../client/admin/mirror-status.ts";
import type { Connection } from "../../../client/network/connection.ts";
import { kept } from "./identity.ts";
import type { TrackedTopics } from "./tracked-topic.ts";

type Response = Infer<typeof describeMirror.response>;

const SHOWN_ISSUES_MAX = 50;
const NO_MIRRORS: Response = { throttleTimeMs: 0, topics: [], promotions: [], authorization: null };

export const readMirrors = async (broker: Connection): Promise<Response> =>
  broker.supports(describeMirror) ? broker.send(describeMirror, { topics: null }) : NO_MIRRORS;

/**
 * @param rows  The response of the polled broker. If it is null, topics stay mirrored, and their lag becomes unknown.
 * @param all  The responses of the leaders.
 */
export function applyMirrors(topics: TrackedTopics, rows: Response | null, all: readonly Response[]): void {
  const found = new Map<string, MirrorProgress>();
  for (const topic of rows === null ? [] : mergedStatus(rows, all).topics) {
    if (topic.mirror !== null) found.set(topic.topicId, mirrorProgressOf(topic, topic.mirror));
  }
  for (const topic of topics.values()) {
    const { mirror: before, id, partitions } = topic;
    const unknown = before && {
      ...before,
      lagRecords: null,
      lagSeconds: null,
      unreportedPartitions: partitions.length,
    };
    const after = rows === null ? unknown : (found.get(id) ?? null);
    topic.mirror = after && kept(before, { ...after, failure: after.failure && kept(before?.failure, after.failure) });
  }
}

/** `rows` and `report` are null if their request has failed. */
export function shownReport(
  before: CombinedReport | null,
  { rows, report }: { rows: Response | null; report: CombinedReport | null },
): CombinedReport | null {
  if (rows === null) return before && { ...before, state: "unavailable", ageMs: null };
  const mirrored = mergedStatus(rows, []).topics.filter(({ mirror }) => mirror !== null);
  const { state, ageMs, issues, omittedCount } = report ?? UNAVAILABLE_REPORT;
  const shown = issueListOf([...issues.filter(needsAction), ...gapIssuesOf(mirrored)], SHOWN_ISSUES_MAX);
  if (mirrored.length + shown.issues.length === 0) return null;
  return { state, ageMs, issues: shown.issues, omittedCount: omittedCount + shown.omittedCount };
}
