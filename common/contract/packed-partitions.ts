import type { BrokerId, LeaderEpoch, PartitionEpoch, PartitionIndex, TopicId } from "../base/ids.ts";
import { type Check, flag, list, object, optional, whole } from "../base/shape.ts";
import { brokerIds, partitionFaults, topicId as isTopicId } from "./row-shapes.ts";
import type { PartitionRow } from "./rows.ts";

/* Rows of partitions in little room. Controller and brokers hold, send and store a hundred thousand of them. */

type Brokers = readonly BrokerId[];

export const NO_BROKERS: Brokers = [];

export function isSameList(a: Brokers, b: Brokers): boolean {
  if (a.length !== b.length) return false;
  for (let at = 0; at < a.length; at++) if (a[at] !== b[at]) return false;
  return true;
}

/** A copy has no spare capacity. The result of `filter` has room for 17 elements. */
const shared = (brokers: Brokers): Brokers => (brokers.length === 0 ? NO_BROKERS : brokers.slice());

const sharedWithReplicas = (brokers: Brokers, { replicas }: PartitionRow): Brokers =>
  isSameList(brokers, replicas) ? replicas : shared(brokers);

/** The same row in less than half the memory: a healthy one has one list of its own in place of seven. */
export const compactRow = (row: PartitionRow): PartitionRow => ({
  ...row,
  adding: shared(row.adding),
  removing: shared(row.removing),
  removed: shared(row.removed),
  isr: sharedWithReplicas(row.isr, row),
  elr: shared(row.elr),
  lost: sharedWithReplicas(row.lost, row),
  ...(row.incomplete && { incomplete: sharedWithReplicas(row.incomplete, row) }),
});

/** A row that was stored as plain JSON. The oldest ones have no `removed`. */
export const decodedRow = (row: PartitionRow): PartitionRow =>
  compactRow({ ...row, removed: row.removed ?? NO_BROKERS });

/** `unusual`: the other fields where they differ from those of a healthy row, and fields of later versions. */
type PackedRow = readonly [
  partition: PartitionIndex,
  leader: BrokerId,
  leaderEpoch: LeaderEpoch,
  partitionEpoch: PartitionEpoch,
  minIsr: number,
  replicas: Brokers,
  unusual?: Partial<PartitionRow>,
];

/** As JSON, a tenth of the rows themselves. Rows of one topic that follow each other share its id. */
export type PackedPartitions = readonly (readonly [TopicId, readonly PackedRow[]])[];

function isUnusual(row: PartitionRow, field: string): boolean {
  switch (field) {
    case "topicId":
    case "partition":
    case "leader":
    case "leaderEpoch":
    case "partitionEpoch":
    case "minIsr":
    case "replicas":
      return false;
    case "adding":
    case "removing":
    case "removed":
    case "elr":
    case "lost":
      return row[field].length > 0;
    case "isr":
      return !isSameList(row.isr, row.replicas);
    case "synced":
      return row.synced;
    default:
      return true;
  }
}

function packRow(row: PartitionRow): PackedRow {
  const packed = [row.partition, row.leader, row.leaderEpoch, row.partitionEpoch, row.minIsr, row.replicas] as const;
  let unusual: Record<string, unknown> | null = null;
  for (const field in row) {
    if (!isUnusual(row, field)) continue;
    unusual ??= {};
    unusual[field] = row[field as keyof PartitionRow];
  }
  return unusual === null ? packed : [...packed, unusual];
}

export function packPartitions(rows: readonly PartitionRow[]): PackedPartitions {
  const runs: [TopicId, PackedRow[]][] = [];
  for (const row of rows) {
    const run = runs.at(-1);
    if (run?.[0] === row.topicId) run[1].push(packRow(row));
    else runs.push([row.topicId, [packRow(row)]]);
  }
  return runs;
}

/** The rows in their order, each as `compactRow` makes it. */
export function unpackPartitions(packed: PackedPartitions): PartitionRow[] {
  const rows: PartitionRow[] = [];
  for (const [topicId, run] of packed) {
    for (const [partition, leader, leaderEpoch, partitionEpoch, minIsr, replicas, unusual] of run) {
      const row: PartitionRow = {
        topicId,
        partition,
        replicas,
        adding: NO_BROKERS,
        removing: NO_BROKERS,
        removed: NO_BROKERS,
        leader,
        leaderEpoch,
        partitionEpoch,
        isr: replicas,
        elr: NO_BROKERS,
        lost: NO_BROKERS,
        minIsr,
        synced: false,
      };
      rows.push(unusual === undefined ? row : { ...row, ...unusual });
    }
  }
  return rows;
}

const tuple =
  (...checks: readonly Check[]): Check =>
  (value) =>
    Array.isArray(value) && checks.every((check, at) => check(value[at]));

const each = (fields: readonly (keyof PartitionRow)[], check: Check): Record<string, Check> =>
  Object.fromEntries(fields.map((field) => [field, check]));

const unusualFields = object({
  ...each(["adding", "removing", "removed", "isr", "elr", "lost"], optional(brokerIds)),
  // They would replace what was checked in its own place.
  ...each(
    ["topicId", "partition", "leader", "leaderEpoch", "partitionEpoch", "minIsr", "replicas"],
    (value) => value === undefined,
  ),
  synced: optional(flag),
  ...partitionFaults,
});
const packedRow = tuple(whole(0), whole(-1), whole(-1), whole(0), whole(0), brokerIds, optional(unusualFields));
export const packedPartitions: Check = list(tuple(isTopicId, list(packedRow)));
