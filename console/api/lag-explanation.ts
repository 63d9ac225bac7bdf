import { sumOf } from "#base/partial-sum.ts";
import { counted, countText, durationText, exact } from "./format.ts";
import type { GroupDetail, GroupPartition, Place } from "./groups.ts";

export interface LagExplanation {
  readonly tone: "good" | "plain" | "warning" | "bad";
  readonly sentence: string;
  /** What happens next, or what to do. */
  readonly advice: string | null;
}

interface Context {
  /** The change of the lag, in records per second. */
  readonly trend: number | null;
  readonly timeText: (atMs: number) => string;
}

/** A trend is measured over this time. */
export const TREND_SECONDS = 30;
/** Consumers that commit every few seconds always seem to be that far behind. */
const KEEPING_UP_MS = 10_000;

export const placeText = ({ topic, partition }: Place): string => `${topic}-${partition}`;

/** "1 record", "about 12,400 records": three significant digits, because markers and compacted offsets count too. */
export const aboutRecords = (count: number): string =>
  count === 1 ? "1 record" : `about ${exact(Number(count.toPrecision(3)))} records`;

/** The lag in the partitions that have a committed offset. Null if there are none. */
export function totalLag(partitions: readonly GroupPartition[]): Pick<GroupDetail, "lagRecords" | "isLagPartial"> {
  const lags = partitions
    .filter((one) => one.committed !== null || one.isOffsetUnknown)
    .map(({ lagRecords }) => lagRecords);
  const { value, isPartial } = sumOf(lags);
  return { lagRecords: lags.length === 0 ? null : value, isLagPartial: isPartial };
}

/** A change of less than one record, or of less than 1 % of the lag, is steady. */
export function directionOf(
  trend: number | null,
  lagRecords: number | null,
): "growing" | "shrinking" | "steady" | null {
  if (trend === null || lagRecords === null) return null;
  if (lagRecords === 0 || Math.abs(trend) * TREND_SECONDS < Math.max(1, lagRecords / 100)) return "steady";
  return trend > 0 ? "growing" : "shrinking";
}

function behind({ lagRecords, isLagPartial, lagMs }: GroupDetail): string {
  const records = isLagPartial ? `at least ${counted(lagRecords ?? 0, "record")}` : aboutRecords(lagRecords ?? 0);
  return `${records}${lagMs === null || lagMs < 1000 ? "" : ` and ${durationText(lagMs)}`} behind`;
}

const explanation = (tone: LagExplanation["tone"], sentence: string, advice: string | null = null): LagExplanation => ({
  tone,
  sentence,
  advice,
});

/** One sentence that says why a group lags. */
export function explainLag(group: GroupDetail, context: Context): LagExplanation {
  const lag = group.lagRecords ? `, and is ${behind(group)}` : "";
  switch (group.cause) {
    case "not-consumers":
      return explanation("plain", `The group uses the protocol “${group.protocolType}”, and has no offsets.`);
    case "no-offsets":
      return explanation("plain", "The group has no committed offsets, so its lag is not known.");
    case "caught-up":
      return group.memberCount === 0
        ? explanation("plain", "The group has no members, and has consumed every record.")
        : explanation("good", "The group has consumed every record.");
    case "markers-only":
      return explanation(
        group.memberCount === 0 ? "plain" : "good",
        "The group has consumed every record: only transaction markers, aborted records or compacted offsets follow.",
      );
    case "rebalancing":
      return explanation(
        "warning",
        `The group is rebalancing${lag}.`,
        "If this repeats, look for consumers that restart or exceed max.poll.interval.ms.",
      );
    case "no-members":
      return explanation("warning", `The group has no members${lag}.`, "Start its consumers to continue.");
    case "lagging":
      return explainTrend(group, context);
    default:
      return explainPartition(group, context);
  }
}

function explainTrend(group: GroupDetail, { trend }: Context): LagExplanation {
  if (group.lagMs !== null && group.lagMs < KEEPING_UP_MS) {
    return explanation("good", `The group is keeping up: it is ${behind(group)}.`);
  }
  const advice = group.memberCount === 0 ? "Its consumers commit offsets without joining the group." : null;
  const direction = directionOf(trend, group.lagRecords);
  const rate = `${countText(Math.abs(trend ?? 0))} records a second`;
  if (direction === "growing") {
    return explanation("warning", `The group is falling behind by ${rate}, and is ${behind(group)}.`, advice);
  }
  if (direction === "shrinking") {
    const left = durationText(Math.max(1000, (1000 * (group.lagRecords ?? 0)) / -(trend ?? 0)));
    return explanation("plain", `The group is ${behind(group)}, and is catching up: about ${left} to go.`, advice);
  }
  const watching = "The console is watching whether its committed offsets advance.";
  return explanation("plain", `The group is ${behind(group)}.`, advice ?? watching);
}

function explainPartition(group: GroupDetail, { timeText }: Context): LagExplanation {
  const { partition, count } = group.focus!;
  const name = `Partition ${placeText(partition)}`;
  const others = count === 1 ? "" : `; the same goes for ${counted(count - 1, "other partition")}`;
  const offset = partition.next?.offset ?? partition.committed;
  if (group.cause === "out-of-range") return explainOutOfRange(partition, others);
  if (group.cause === "stuck") {
    const since = `${partition.wait!.isExact ? "" : "at least "}${timeText(partition.wait!.sinceMs)}`;
    return explanation(
      "bad",
      `${name} has been stuck at offset ${offset} since ${since}${others}.`,
      group.deadLetterTopic === null
        ? "Its consumer is in the group but does not commit. It may be failing on this record or one soon after it."
        : "A consumer may be failing on this record, or the record may wait for its dead letter. In that case, " +
            "tidemark status or the Event DeadLettersWaiting names the cause, and a reset discards the dead letter.",
    );
  }
  if (group.cause === "blocked") {
    const { blocker } = group;
    const owner = blocker === null ? "an open transaction" : `the open transaction of ${blocker.transactionalId}`;
    const age =
      typeof blocker?.startMs === "number" ? `, started ${durationText(group.atMs - blocker.startMs)} ago` : "";
    return explanation(
      "warning",
      `${name} is blocked at offset ${offset} by ${owner}${age}${others}.`,
      "Consumers with isolation.level=read_committed continue when the transaction commits or aborts.",
    );
  }
  if (group.cause === "unavailable") {
    const missing = partition.isOffsetUnknown ? "share coordinator" : "leader";
    return explanation("bad", `${name} has no ${missing} that responds, so it cannot be consumed${others}.`);
  }
  return explanation(
    "warning",
    `${name} lags because it is assigned to no member${others}.`,
    "The consumers may no longer subscribe to its topic.",
  );
}

function explainOutOfRange(partition: GroupPartition, others: string): LagExplanation {
  const { committed, start, end } = partition;
  const deleted = Number(start) - Number(committed);
  const why =
    deleted > 0
      ? `${aboutRecords(deleted)} ${deleted === 1 ? "was" : "were"} deleted unread, and the log starts at ${start}`
      : `the log ends at ${end}`;
  return explanation(
    "bad",
    `The committed offset ${committed} of ${placeText(partition)} is out of range: ${why}${others}.`,
    "A consumer continues where its auto.offset.reset says. Reset the offsets to choose the place yourself.",
  );
}
