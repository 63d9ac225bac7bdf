import { gapIssuesOf } from "#contract/mirror-gaps.ts";
import { affects, issueListOf, needsAction } from "#contract/mirror-report.ts";
import { shownFailure } from "#contract/mirror.ts";
import { matchesAny, unmatchedPatterns } from "#contract/name-patterns.ts";
import type { TopicRow } from "#contract/rows.ts";
import type { ControllerView } from "../../controller/view.ts";
import type { MirrorOverview, MirrorSelection } from "../ports/cluster-overview.ts";
import type { Tally } from "../ports/tally.ts";

const NAMES_MAX = 3;

const tallyOf = (rows: readonly TopicRow[]): Tally => ({
  count: rows.length,
  names: rows.slice(0, NAMES_MAX).map(({ name }) => name),
});

function reportOf(view: ControllerView, mirrored: readonly TopicRow[]): MirrorOverview["report"] {
  const { state, issues, omittedCount } = view.mirrorReport();
  // After a failover, the mirror cannot read the source, so it keeps the issues of topics that were promoted since.
  const isFresh = state === "current" && !issues.some(({ kind }) => kind === "task");
  const isRelevant = (topic: string): boolean => isFresh || view.topicNamed(topic)?.closedLogs === undefined;
  const open = issues.filter((issue) => needsAction(issue) && affects(issue, isRelevant));
  const urgent = issueListOf([...open, ...gapIssuesOf(mirrored)], NAMES_MAX);
  return { state, issues: urgent.issues, omittedCount: omittedCount + urgent.omittedCount };
}

/** Costs by the number of topics. */
export function mirrorOverviewOf(view: ControllerView, selection: MirrorSelection | null): MirrorOverview {
  const rows = [...view.topics()].sort((a, b) => (a.name < b.name ? -1 : 1));
  const mirrored = rows.filter(({ mirror }) => mirror !== undefined);
  const failed = mirrored.filter(({ mirror }) => shownFailure(mirror) !== undefined);
  const working = mirrored.filter(({ mirror }) => shownFailure(mirror) === undefined);
  const isPromoting = ({ mirror }: TopicRow): boolean => mirror?.state === "draining" || mirror?.state === "closing";
  const promoted = new Set(Array.from(view.promotions.values(), ({ name }) => name));
  const names = [...mirrored.map(({ name }) => name), ...promoted];
  const isSelected = ({ name }: TopicRow): boolean => selection !== null && matchesAny(selection.topics, name);
  const isLocal = ({ name, mirror }: TopicRow): boolean =>
    mirror === undefined && !promoted.has(name) && !name.startsWith("_");
  return {
    copying: tallyOf(working.filter((row) => !isPromoting(row))),
    promoting: tallyOf(working.filter(isPromoting)),
    partitionCount: working.reduce((sum, row) => sum + (row.mirror?.state === "closing" ? 0 : row.partitionCount), 0),
    failed: tallyOf(failed),
    firstFailure: shownFailure(failed[0]?.mirror) ?? null,
    isRecoverable: failed[0]?.mirror?.failure === undefined,
    report: reportOf(view, mirrored),
    promotedCount: promoted.size,
    unmatched: unmatchedPatterns(selection?.topics ?? [], names),
    unmatchedPromote: unmatchedPatterns(selection?.promote ?? [], names),
    unselected: tallyOf(selection === null ? [] : working.filter((row) => !isSelected(row))),
    local: tallyOf(rows.filter((row) => isLocal(row) && isSelected(row))),
  };
}
