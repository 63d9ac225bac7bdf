import { printable } from "#base/printable.ts";
import { shellCommand } from "#base/shell-command.ts";
import type { MirrorLagSummary } from "#contract/mirror-lag.ts";
import { isSevere, issueId, issueText, REPORT_CAVEATS, TARGET_OPEN } from "#contract/mirror-report.ts";
import { listNames, type MirrorOverview } from "../../../ports/cluster-overview.ts";
import type { ClusterResource } from "../../../specs/custom-resources.ts";
import { protectionOf } from "../../../specs/protection.ts";
import { type ConditionState, condition, conditionOf } from "../../conditions.ts";
import { logsCommandOf, type Processes, STARTING } from "./mirror-pods.ts";

/** A working mirror sends a heartbeat for every partition, and finds every topic, in less time. */
const SILENCE_MS = 30_000;
/** The lag in time alone would not do: it starts from 0 with the first copy and with every new leader. */
const CAUGHT_UP = { lagMs: 5000, lagRecords: 10_000 };
const REPORT_REASONS = ["PromotionBlocked", "Incomplete", "ReportOutdated"];

export interface MirrorFacts {
  readonly cluster: ClusterResource;
  readonly topics: MirrorOverview;
  readonly lag: MirrorLagSummary;
  /** Null without `spec.mirror`: the mirror may then run outside the operator. */
  readonly processes: Processes | null;
}

const counted = (count: number, noun: string): string =>
  `${count.toLocaleString("en-US")} ${noun}${count === 1 ? "" : "s"}`;
const seconds = (ms: number): string => `${Math.floor(ms / 1000)} s`;

const followedBy = (state: ConditionState, sentences: readonly string[]): ConditionState => ({
  ...state,
  message: [state.message, ...sentences].join(" "),
});

/** The condition `Mirroring`; null if the Cluster has neither `spec.mirror` nor a mirrored topic. */
export function mirroringOf(facts: MirrorFacts): ConditionState | null {
  const { cluster, topics, processes } = facts;
  const mirroredCount = topics.copying.count + topics.promoting.count + topics.failed.count;
  if (processes === null && mirroredCount === 0) return null;
  const problem = processProblemOf(facts);
  const failures = topics.failed.count === 0 ? [] : [failuresOf(topics)];
  if (mirroredCount === 0 && topics.promotedCount > 0 && topics.unmatched.length === 0) {
    const promoted = `No topic is mirrored any more; ${counted(topics.promotedCount, "topic")} promoted.`;
    const others = problem === null || problem === STARTING ? [] : [problem.message];
    // Tasks may fail by now, because the source is shut down after a migration.
    if (topics.report.issues.some(({ kind }) => kind === "topic")) {
      return followedBy(condition("False", "Incomplete", promoted), [...notesOf(facts), ...others]);
    }
    // A new controller or process has no complete report at first, which does not resolve a missing topic.
    const before = conditionOf(facts.cluster, "Mirroring");
    const isUnreported = topics.report.state === "absent" || topics.report.state === "partial";
    if (isUnreported && before?.reason === "Incomplete" && before.message.startsWith(promoted)) {
      return condition("False", "Incomplete", before.message);
    }
    const next = "Remove spec.mirror, unless the source will get new topics.";
    return followedBy(condition("False", "Promoted", `${promoted} ${next}`), [...notesOf(facts), ...others]);
  }
  if (problem !== null) return { ...problem, message: [...failures, problem.message].join(" ") };
  if (mirroredCount === 0) return nothingMirrored(facts);
  const progress = mirroredCount === topics.failed.count ? null : progressOf(facts);
  const details = [...notesOf(facts), ...(progress === null ? [] : [progress.message])];
  const caveat = REPORT_CAVEATS[topics.report.state];
  if (caveat !== null) details.push(`Issues may be unreported: ${caveat}.`);
  if (progress === null || failures.length > 0) {
    return followedBy(condition("False", "TopicsFailed", failures.join()), details);
  }
  if (cluster.spec.mirror?.acls === true && protectionOf(cluster).authorization === "None") {
    const message = "ACLs are not copied without authorization; set spec.authorization, or remove spec.mirror.acls.";
    return followedBy(condition("False", "AuthorizationRequired", message), details);
  }
  return { ...(progress.status === "True" ? withReport(progress, facts) : progress), message: details.join(" ") };
}

/** A small lag does not show that everything is copied. */
function withReport(progress: ConditionState, { topics, cluster }: MirrorFacts): ConditionState {
  const { issues, state } = topics.report;
  const { message, reason } = progress;
  if (issues.some(({ blocksPromotion }) => blocksPromotion)) return condition("False", "PromotionBlocked", message);
  if (issues.some(isSevere)) return condition("False", "Incomplete", message);
  // A new controller or process has no complete report at first, which does not resolve the earlier issues.
  const hadIssues = REPORT_REASONS.includes(conditionOf(cluster, "Mirroring")?.reason ?? "");
  if (state === "outdated" || (hadIssues && state !== "current"))
    return condition("Unknown", "ReportOutdated", message);
  return state === "partial" && reason === "CaughtUp" ? condition("True", "Copying", message) : progress;
}

function issueNotesOf({ report: { issues, omittedCount } }: MirrorOverview): string[] {
  const blockers = [...new Set(issues.filter((issue) => issue.blocksPromotion).map(issueId))].join(", ");
  const notes = [
    blockers !== "" &&
      `The promotion waits until you resolve these issues or list them in spec.mirror.accept: ${blockers}.`,
    ...issues.map((issue) => `${issueText(issue).replace(/\.$/, "")}.`),
    omittedCount > 0 && `See \`tidemark mirror status\` for ${counted(omittedCount, "more issue")}.`,
  ];
  return notes.filter((note) => note !== false).map(printable);
}

/** A process that has restarted after an error counts as failing until it has proved otherwise. */
function processProblemOf({ processes, topics, lag }: MirrorFacts): ConditionState | null {
  if (processes === null) return null;
  const { problem, lastExit, runningMs } = processes;
  const isHeard = lag.partitionCount > 0 && lag.partitionCount >= topics.partitionCount;
  const hasRecovered = runningMs > 2 * SILENCE_MS || (isHeard && lag.heartbeatAgeMs < runningMs);
  return problem ?? (hasRecovered ? null : lastExit);
}

function failuresOf({ failed, firstFailure, isRecoverable }: MirrorOverview): string {
  const first = `${failed.names[0]}: ${firstFailure?.message.replace(/\.$/, "")}.`;
  const command = shellCommand(["mirror", "promote", "--force"], [failed.names[0]!]);
  const next = isRecoverable
    ? `If copying does not resume, run \`${command}\`.`
    : `Promote a failed topic with \`${command}\`, or save its records and group offsets, and delete it to recopy it.`;
  return `Mirroring has failed for ${listNames(failed)}. ${first} ${next}`;
}

const isTargetOpen = ({ report }: MirrorOverview): boolean =>
  report.issues.some(({ reason }) => reason === TARGET_OPEN);

function nothingMirrored(facts: MirrorFacts): ConditionState {
  if (isTargetOpen(facts.topics)) {
    return followedBy(condition("False", TARGET_OPEN, "No topic is mirrored."), notesOf(facts));
  }
  if ((facts.processes?.runningMs ?? 0) < SILENCE_MS) return STARTING;
  const sentences = [...notesOf(facts), `See ${logsCommandOf(facts.cluster)}`];
  return followedBy(condition("False", "NoMatchingTopics", "No topic is mirrored."), sentences);
}

/** What is not copied, and where the spec selects something else than its author may expect. */
function notesOf({ topics }: MirrorFacts): string[] {
  const { unmatched, unmatchedPromote, unselected, local } = topics;
  const notes = [
    ...issueNotesOf(topics),
    unmatched.length > 0 &&
      !isTargetOpen(topics) &&
      `Nothing is mirrored for ${unmatched.join(", ")}; correct spec.mirror.topics, or allow the source's user to ` +
        "describe and read these topics.",
    unmatchedPromote.length > 0 && `No mirrored topic matches ${unmatchedPromote.join(", ")} in spec.mirror.promote.`,
    unselected.count > 0 && `spec.mirror.topics no longer selects ${listNames(unselected)}; promote or delete them.`,
    local.count > 0 && `These selected topics are local, and not mirrored: ${listNames(local)}.`,
  ];
  return notes.filter((note) => note !== false);
}

function progressOf({ cluster, topics, lag, processes }: MirrorFacts): ConditionState {
  const subject = counted(topics.copying.count + topics.promoting.count, "topic");
  const unknownCount = Math.max(0, topics.partitionCount - lag.partitionCount);
  const unknown = unknownCount === 0 ? "" : ` The lag of ${counted(unknownCount, "partition")} is unknown.`;
  const behind = `${counted(lag.lagRecords, "record")} and ${seconds(lag.lagMs)}`;
  if (lag.heartbeatAgeMs >= SILENCE_MS) {
    if (processes !== null && processes.runningMs < SILENCE_MS) return STARTING;
    const next =
      processes === null
        ? "Mirrored topics reject producers: add spec.mirror, or run `tidemark mirror promote --force --all`."
        : `Check that the source is available, and see ${logsCommandOf(cluster)}`;
    const silence = `The mirror has not reported some partitions for ${seconds(lag.heartbeatAgeMs)}`;
    return condition("False", "MirrorStalled", `${silence}, so the lag is unknown. ${next}`);
  }
  const lagging = lag.partitionCount === 0 ? unknown : ` The lag is ${behind}.${unknown}`;
  if (topics.promoting.count > 0) {
    const waits = "The promotion waits until producers of the source have stopped and no transaction is open.";
    return condition("True", "Promoting", `Promoting ${listNames(topics.promoting)}.${lagging} ${waits}`);
  }
  if (unknownCount > 0 || lag.lagMs >= CAUGHT_UP.lagMs || lag.lagRecords >= CAUGHT_UP.lagRecords) {
    return condition("True", "Copying", `Copying ${subject}.${lagging}`);
  }
  const bound = `${counted(CAUGHT_UP.lagRecords, "record")} and ${seconds(CAUGHT_UP.lagMs)}`;
  return condition("True", "CaughtUp", `Mirroring ${subject}, with a lag of less than ${bound}.`);
}
