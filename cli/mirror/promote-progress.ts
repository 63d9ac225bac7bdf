import type { MirroredPartition, MirroredTopic } from "../../client/admin/mirror-status.ts";
import { counted, spanText } from "../terminal/units.ts";

/** A running process sends a heartbeat for every partition far more often. */
const HEARTBEAT_AGE_MAX_MS = 15_000;

export interface Wait {
  readonly kind: "closing" | "leader" | "process" | "producers" | "lag" | "transaction" | "quiet" | "issue";
  readonly text: string;
}

const sumOf = ({ partitions }: MirroredTopic, value: (partition: MirroredPartition) => number | null): number =>
  partitions.reduce((sum, partition) => sum + (value(partition) ?? 0), 0);

/** Grows while producers write to the source. Null until every partition has had a heartbeat. */
export const sourceEndOf = (topic: MirroredTopic): number | null =>
  topic.partitions.filter((one) => one.sourceHighWatermark !== null).length < topic.partitionCount
    ? null
    : sumOf(topic, (one) => one.sourceHighWatermark);

const oldestHeartbeatMs = ({ partitions }: MirroredTopic): number =>
  partitions.reduce((oldest, one) => Math.max(oldest, one.heartbeatAgeMs), 0);

/** What the promotion of a mirrored topic waits for. */
export function waitOf(topic: MirroredTopic, { isSourceGrowing }: { isSourceGrowing: boolean }): Wait {
  const { partitions, partitionCount } = topic;
  const wait = (kind: Wait["kind"], text: string): Wait => ({ kind, text });
  if (partitions.length < partitionCount) {
    return wait("leader", `${partitionCount - partitions.length} of its partitions have no leader; start the brokers`);
  }
  if (topic.mirror?.state === "closing") {
    return wait("closing", "its logs are being closed; if no mirror process runs, finish with --force");
  }
  if (oldestHeartbeatMs(topic) > HEARTBEAT_AGE_MAX_MS) {
    const text =
      `no mirror process has reported for ${spanText(oldestHeartbeatMs(topic) / 1000)}; ` +
      "check that the mirror runs and reaches the source, or use --force if the source is gone";
    return wait("process", text);
  }
  if (isSourceGrowing) return wait("producers", "producers still write to the source; stop them");
  const lag = sumOf(topic, (one) => one.lagRecords);
  if (lag > 0) return wait("lag", `${counted(lag, "record")} left to copy`);
  const open = partitions.find((one) => one.hasOpenTransaction);
  if (open !== undefined) {
    const advice = "wait for its timeout, or abort it in the source";
    return wait("transaction", `a transaction is open in partition ${open.partition}; ${advice}`);
  }
  return wait("quiet", "confirming that the source is quiet, and copying offsets; if this lasts, see `mirror status`");
}

export interface Loss {
  /** As of the last heartbeat; null if a partition has had none. */
  readonly missingRecords: number | null;
  readonly heartbeatAgeMs: number | null;
}

export const lossOf = (topic: MirroredTopic): Loss =>
  sourceEndOf(topic) === null
    ? { missingRecords: null, heartbeatAgeMs: null }
    : { missingRecords: sumOf(topic, (one) => one.lagRecords), heartbeatAgeMs: oldestHeartbeatMs(topic) };

/** What a forced promotion may lack. */
export function lossText({ missingRecords, heartbeatAgeMs }: Loss): string {
  if (missingRecords === null || heartbeatAgeMs === null) return "an unknown number of records may be missing";
  const span = spanText(Math.ceil(heartbeatAgeMs / 1000));
  const recent = `records written to the source in the last ${span} may be missing`;
  return missingRecords === 0 ? recent : `${counted(missingRecords, "record")} not copied, and ${recent}`;
}
