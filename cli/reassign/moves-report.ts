import type { BalancingStatus, BrokerLoad } from "#contract/balancing.ts";
import type { ControllerStatus } from "#contract/controller-status.ts";
import type { HealingStatus } from "#contract/healing.ts";
import { KEEP_REASONS, keepReasonOf, UNEXAMINED_COPY } from "#contract/removed-copies.ts";
import { isRemoved } from "#contract/replica-standing.ts";
import type { StalledMoves } from "#contract/stalled-moves.ts";
import { table } from "../terminal/table.ts";
import { bytesText, counted, spanText } from "../terminal/units.ts";

const percent = (share: number): string => `${Math.round(share * 100)} %`;

/** The lines of `tidemark status` about healing. None while there is nothing to heal. */
export function healingLines(healing: HealingStatus | undefined): string[] {
  if (healing === undefined) return [];
  const { afterMs, brokers, movingPartitions, queuedPartitions, blocked, returning = [] } = healing;
  const lines = brokers.map(({ broker, replicas, remainingMs }) => {
    const wait = remainingMs > 0 ? `healing is due in ${spanText(Math.ceil(remainingMs / 1000))}` : "healing is due";
    return `broker ${broker} has ${counted(replicas, "replica")} out of sync${afterMs === null ? "" : `; ${wait}`}`;
  });
  if (movingPartitions + queuedPartitions > 0) {
    lines.push(`healing: copying ${counted(movingPartitions, "partition")}, ${queuedPartitions} queued`);
  }
  for (const { broker, replicas } of returning) {
    lines.push(`broker ${broker} gets ${counted(replicas, "replica")} back once it stays up`);
  }
  for (const { reason, message } of blocked) {
    lines.push(`healing is blocked (${reason}): ${message}`);
  }
  return lines.length === 0 ? [] : ["", ...lines];
}

/** The lines of `tidemark status` about the reassignments and drains that cannot progress. */
export function stallLines(stalls: readonly StalledMoves[] = []): string[] {
  const lines = stalls.map(
    ({ reason, blocksDrain, message }) =>
      `${blocksDrain ? "drain" : "reassignment"} is blocked (${reason}): ${message}`,
  );
  return lines.length === 0 ? [] : ["", ...lines];
}

/** The lines of `tidemark status` about the removed replicas that running brokers have not deleted yet. */
export function keptCopyLines(status: Pick<ControllerStatus, "brokers" | "topics" | "partitions">): string[] {
  const names = new Map(status.topics.map(({ topicId, name }) => [topicId, name]));
  const lines = status.brokers.flatMap(({ id, isFenced }) => {
    const rows = isFenced ? [] : status.partitions.filter((row) => isRemoved(row, id));
    const byReason = Map.groupBy(rows, (row) => keepReasonOf(row, UNEXAMINED_COPY)!);
    return Array.from(byReason, ([reason, kept]) => {
      const { topicId, partition } = kept[0]!;
      const which = `${names.get(topicId) ?? topicId}-${partition}${kept.length > 1 ? ", …" : ""}`;
      return `broker ${id} keeps ${counted(kept.length, "removed replica")} (${which}): ${KEEP_REASONS[reason]}`;
    });
  });
  return lines.length === 0 ? [] : ["", ...lines];
}

/** Scripts find a broker's process by the line that starts with its id, so these rows start differently. */
const loadRow = (load: BrokerLoad): string[] => [
  `broker ${load.broker}`,
  bytesText(load.sizeBytes),
  load.disk === null ? "-" : percent(load.disk.usedBytes / (load.disk.totalBytes || 1)),
  `${bytesText(load.bytesInPerSecond)}/s`,
  `${bytesText(load.bytesOutPerSecond)}/s`,
  percent(load.eventLoopUtilization),
];

/** The lines of `tidemark status` about load and balancing. */
export function balancingLines(balancing: BalancingStatus | undefined): string[] {
  if (balancing === undefined) return [];
  const { message, brokers, imbalancePercent, hotPartitions } = balancing;
  const heads = ["LOAD", "SIZE", "DISK USED", "IN", "OUT", "EVENT LOOP"];
  const lines = brokers.length === 0 ? [] : table([heads, ...brokers.map(loadRow)]);
  if (imbalancePercent !== null) {
    const [size, traffic] = [imbalancePercent.size, imbalancePercent.traffic].map(Math.round);
    lines.push(`imbalance (highest broker above the mean): size ${size} %, traffic ${traffic} %`);
  }
  lines.push(`balance: ${message}`);
  if (hotPartitions.length > 0) {
    const names = hotPartitions.map(({ topic, partition, broker }) => `${topic}-${partition} (broker ${broker})`);
    lines.push(`hot partitions: ${names.join(", ")}; add partitions or spread the keys`);
  }
  return ["", ...lines];
}
