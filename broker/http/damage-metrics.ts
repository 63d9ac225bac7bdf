import type { Metrics } from "#base/metrics.ts";
import { commonRanges, type OffsetRanges } from "#base/offset-ranges.ts";
import { unreadableRanges } from "#contract/partition-damage.ts";
import type { Replica } from "../replication/replica.ts";

type MeasuredReplica = Pick<Replica, "damageReport" | "rowOrNull">;

/** What the metrics use of a broker. */
export interface MeasuredDamage {
  replicas(): Iterable<MeasuredReplica>;
  readonly damageFoundCount: number;
  readonly logConflictCount: number;
}

/** What the metrics use of `RepairService.figures`. */
type RepairFigures = Record<"repairedRanges" | "repairedBytes" | "failedAttempts" | "skippedRanges", number>;

const offsetCount = (ranges: OffsetRanges): number => ranges.reduce((sum, { from, to }) => sum + to - from, 0);

/** Metrics of damage and its repair. They have no labels: `tidemark topics show` names the partitions. */
export function addDamageMetrics(metrics: Metrics, measured: MeasuredDamage, repair: Readonly<RepairFigures>): void {
  const sum = (name: string, help: string, measure: (replica: MeasuredReplica) => number): void =>
    metrics.gauge(name, help, () => {
      let value = 0;
      for (const replica of measured.replicas()) value += measure(replica);
      return [{ labels: {}, value }];
    });
  sum("tidemark_replicas_damaged", "Replicas on this broker with offsets that they cannot read.", ({ damageReport }) =>
    Number(damageReport.ranges.length > 0),
  );
  sum(
    "tidemark_replicas_failed",
    "Replicas on this broker that are offline after a storage error.",
    ({ damageReport }) => Number(damageReport.failure !== undefined),
  );
  sum("tidemark_damaged_offsets", "Offsets that replicas on this broker cannot read.", ({ damageReport }) =>
    offsetCount(damageReport.ranges),
  );
  sum(
    "tidemark_damaged_offsets_without_intact_copy",
    "Damaged offsets on this broker that no other replica can read either.",
    ({ damageReport, rowOrNull: row }) =>
      row?.damaged === undefined ? 0 : offsetCount(commonRanges(damageReport.ranges, unreadableRanges(row))),
  );
  const counter = metrics.counterOf.bind(metrics);
  counter(
    "tidemark_damage_found_total",
    "Number of times that a previously healthy replica was found to be damaged or to have failed.",
    () => measured.damageFoundCount,
  );
  counter(
    "tidemark_log_conflicts_total",
    "Number of times that a follower on this broker had committed records that its leader lacked.",
    () => measured.logConflictCount,
  );
  counter(
    "tidemark_repair_ranges_total",
    "Damaged offset ranges that were repaired from other replicas.",
    () => repair.repairedRanges,
  );
  counter("tidemark_repair_bytes_total", "Bytes of records that repair fetched.", () => repair.repairedBytes);
  counter("tidemark_repair_failures_total", "Repair attempts that left a range damaged.", () => repair.failedAttempts);
  counter(
    "tidemark_repair_skipped_ranges_total",
    "Damaged ranges that an administrator skipped.",
    () => repair.skippedRanges,
  );
}
