import type { ControllerStatus } from "#contract/controller-status.ts";
import { describeThrottle } from "#contract/throttles.ts";
import type { TopicPartition } from "../../client/topic-partition.ts";
import { bytesText, counted } from "../terminal/units.ts";

export const rateText = (bytesPerSecond: number): string => `${bytesText(bytesPerSecond)}/s per broker`;

/** One line for each rate that `reassign start --throttle` has set for running moves. */
export function moveThrottleLines(moves: readonly (TopicPartition & { throttleBytesPerSecond?: number })[]): string[] {
  return [...Map.groupBy(moves, (move) => move.throttleBytesPerSecond)].flatMap(([rate, same]) => {
    if (rate === undefined) return [];
    const which = `${same[0]!.topic}-${same[0]!.partition}${same.length > 1 ? ", …" : ""}`;
    return `--throttle limits ${counted(same.length, "move")} (${which}) to ${rateText(rate)}`;
  });
}

/** The lines of `tidemark status` about replication throttles. */
export function throttleLines(status: Pick<ControllerStatus, "reassignments" | "throttles">, data: string): string[] {
  const keys = (status.throttles ?? []).map((throttle) => describeThrottle(throttle, { data }));
  const lines = [...moveThrottleLines(status.reassignments), ...keys];
  return lines.length === 0 ? [] : ["", ...lines];
}
