import { printable } from "#base/printable.ts";
import { type PartitionGaps, withGapIssues } from "#contract/mirror-gaps.ts";
import { type CombinedReport, issueId, NO_REPORT } from "#contract/mirror-report.ts";
import type { PromotionRow } from "#contract/mirror.ts";
import { type MirrorProgress, unknownLagCause } from "#contract/mirror-progress.ts";
import { mirrorProgressOf } from "../../client/admin/mirror-progress.ts";
import type { MirroredPartition, MirrorStatus } from "../../client/admin/mirror-status.ts";
import { table } from "../terminal/table.ts";
import { barText, counted, namesText, spanText } from "../terminal/units.ts";
import { expectedLines, knownIssueLines } from "./issue-lines.ts";

export interface TopicReport extends MirrorProgress {
  readonly topic: string;
  readonly partitionCount: number;
  readonly partitions: readonly MirroredPartition[];
  readonly gaps: readonly PartitionGaps[];
}

/** The JSON of `tidemark mirror status`. */
export interface MirrorReport {
  readonly topics: readonly TopicReport[];
  readonly promoted: readonly PromotedTopic[];
  /** What is selected but not copied. */
  readonly report: CombinedReport;
  /** Of the topics that are being copied. Null if the lag of one is unknown. */
  readonly lagRecords: number | null;
  /** The time until the lag is 0. Null if the lag is not falling, or was not measured twice. */
  readonly remainingSeconds: number | null;
}

interface PromotedTopic extends Pick<PromotionRow, "sourceClusterId" | "isForced"> {
  readonly topic: string;
  readonly time: string;
  readonly isDeleted: boolean;
  readonly missedOffsets: number;
}

/** An earlier lag, from which the rate of catching up is computed. */
export interface EarlierLag {
  readonly lagRecords: number | null;
  readonly agoMs: number;
}

/** A mirror that keeps up lags too, by the records that are in flight. */
const BEHIND_SECONDS = 2;
const BEHIND_SHARE = 0.99;

const isCopied = ({ failure, state }: MirrorProgress): boolean => failure === null && state !== "closing";
const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);
const numberText = (value: number): string => value.toLocaleString("en-US");

export type ReportedStatus = MirrorStatus & { readonly report?: CombinedReport };

export function reportOf(status: ReportedStatus, earlier: EarlierLag | null = null): MirrorReport {
  const topics = status.topics.flatMap(({ name: topic, mirror, partitionCount, partitions }) =>
    mirror === null
      ? []
      : {
          topic,
          ...mirrorProgressOf({ partitionCount, partitions }, mirror),
          partitionCount,
          partitions,
          gaps: mirror.gaps ?? [],
        },
  );
  const existing = new Set(status.topics.map(({ topicId }) => topicId));
  const promoted = status.promotions.map(
    ({ name: topic, topicId, sourceClusterId, timeMs, isForced, missedOffsets }) => {
      return {
        topic,
        sourceClusterId,
        time: new Date(timeMs).toISOString(),
        isForced,
        isDeleted: !existing.has(topicId),
        missedOffsets: missedOffsets ?? 0,
      };
    },
  );
  const lags = topics.filter(isCopied).map(({ lagRecords }) => lagRecords);
  const lagRecords = lags.every((lag) => lag !== null) ? sum(lags) : null;
  return {
    topics,
    promoted: promoted.sort((a, b) => (a.topic < b.topic ? -1 : 1)),
    report: withGapIssues(status.report ?? NO_REPORT, status.topics),
    lagRecords,
    remainingSeconds: remainingSeconds(lagRecords, earlier),
  };
}

function remainingSeconds(lagRecords: number | null, earlier: EarlierLag | null): number | null {
  if (lagRecords === null || typeof earlier?.lagRecords !== "number" || earlier.lagRecords <= lagRecords) return null;
  return Math.ceil((lagRecords / (earlier.lagRecords - lagRecords)) * (earlier.agoMs / 1000));
}

/** The share of the source's offsets that is copied; null unless the lag is known and the topic is behind. */
function copiedShare({ lagRecords, lagSeconds, copiedRecords }: MirrorProgress): number | null {
  if (!lagRecords) return null;
  const share = copiedRecords / (copiedRecords + lagRecords);
  return share < BEHIND_SHARE || (lagSeconds ?? 0) >= BEHIND_SECONDS ? share : null;
}

export const isCatchingUp = ({ topics }: MirrorReport): boolean => topics.some((one) => copiedShare(one) !== null);

function rowOf(one: TopicReport): string[] {
  const { topic, partitionCount, state, failure, lagRecords, lagSeconds } = one;
  const share = copiedShare(one);
  const unknown = unknownLagCause(one) === null ? "-" : "unknown";
  return [
    topic,
    `${partitionCount}`,
    failure !== null ? "failed" : one.silentSeconds !== null ? "stalled" : state,
    lagRecords === null ? unknown : numberText(lagRecords),
    lagSeconds === null ? unknown : spanText(lagSeconds),
    share === null ? "" : barText(share),
  ];
}

function progressLines(report: MirrorReport): string[] {
  const { topics, lagRecords, remainingSeconds: seconds } = report;
  if (lagRecords === null || !isCatchingUp(report)) return [];
  const copied = sum(topics.filter(isCopied).map(({ copiedRecords }) => copiedRecords));
  const estimate = seconds === null ? "no estimate: the lag is not falling" : `about ${spanText(seconds)} left`;
  return [`${barText(copied / (copied + lagRecords))}  ${numberText(lagRecords)} records to copy, ${estimate}`];
}

/** One line for each kind of cause, however many topics have it. */
function unknownLagLines(topics: readonly TopicReport[]): string[] {
  const unknown = topics.filter((one) => unknownLagCause(one) !== null);
  const kinds = Map.groupBy(unknown, (one) => `${one.unreportedPartitions > 0} ${one.silentSeconds !== null}`);
  return [...kinds.values()].map((alike) => {
    const longest = alike.reduce((a, b) => ((b.silentSeconds ?? 0) > (a.silentSeconds ?? 0) ? b : a));
    const unreportedPartitions = sum(alike.map((one) => one.unreportedPartitions));
    const remedy =
      unreportedPartitions > 0
        ? "see `tidemark topics list`"
        : "check that a mirror process is running for every shard, and that it reaches the source";
    const cause = unknownLagCause({ ...longest, unreportedPartitions });
    return `the lag of ${namesText(alike.map(({ topic }) => topic))} is unknown: ${cause}; ${remedy}`;
  });
}

function problemLines(topics: readonly TopicReport[]): string[] {
  const closing = topics.filter(({ state }) => state === "closing").map(({ topic }) => topic);
  const again = "if it was interrupted, run `tidemark mirror promote` again";
  return [
    ...unknownLagLines(topics),
    ...(closing.length === 0 ? [] : [`the promotion of ${namesText(closing)} is not complete; ${again}`]),
    ...topics.flatMap(({ topic, failure }) =>
      failure ? `${topic} failed (${failure.reason}): ${failure.message}` : [],
    ),
  ];
}

function issueSection({ topics, report }: MirrorReport): string[] {
  if (topics.length === 0 && report.ageMs === null && report.state !== "unavailable") return [];
  const blockers = [...new Set(report.issues.filter((issue) => issue.blocksPromotion).map(issueId))];
  const remedy = "resolve this, or use --accept or spec.mirror.accept";
  return [
    ...knownIssueLines(report, problemLines(topics).length > 0 ? "other issue" : "issue"),
    ...(blockers.length === 0 ? [] : [`a promotion waits because of ${namesText(blockers)}; ${remedy}`]),
    ...expectedLines(report.issues),
  ];
}

function promotedRow({ topic, time, isForced, isDeleted, missedOffsets }: PromotedTopic): string[] {
  const notes = [...(isForced ? ["forced: records may be missing"] : []), ...(isDeleted ? ["deleted since"] : [])];
  if (missedOffsets > 0) notes.push(`the source deleted ${counted(missedOffsets, "offset")} before the copy`);
  return [topic, time.replace(/\.\d+Z$/, "Z"), notes.join("; ")];
}

/** The summary and the problems come first, because the tables can fill several screens. */
export function reportLines(report: MirrorReport): string[] {
  const { topics, promoted } = report;
  const issues = issueSection(report);
  if (topics.length + promoted.length === 0) {
    if (issues.length === 0) return ["no topic is mirrored; start with `tidemark mirror check --from HOST:PORT`"];
    return ["no topic is mirrored", "", ...issues.map(printable)];
  }
  const sources = new Set([...topics, ...promoted].map(({ sourceClusterId }) => sourceClusterId));
  const failed = topics.filter(({ failure }) => failure !== null).length;
  const counts = `${counted(topics.length, "mirrored topic")}${failed > 0 ? ` (${failed} failed)` : ""}`;
  const header = ["TOPIC", "PARTITIONS", "STATE", "LAG (RECORDS)", "LAG (TIME)", isCatchingUp(report) ? "COPIED" : ""];
  const sections = [
    [`source ${[...sources].join(", ")}: ${counts}, ${promoted.length} promoted`, ...progressLines(report)],
    [...problemLines(topics), ...issues],
    topics.length === 0 ? [] : table([header, ...topics.map(rowOf)]),
    promoted.length === 0 ? [] : table([["PROMOTED", "AT"], ...promoted.map(promotedRow)]),
  ];
  return sections
    .filter((lines) => lines.length > 0)
    .flatMap((lines) => ["", ...lines.map(printable)])
    .slice(1);
}
