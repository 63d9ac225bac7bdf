import type { PointRef } from "#contract/backup.ts";
import type { BackupListing, PointReport, VerificationReport } from "#contract/backup-reports.ts";
import type { BackupSummary } from "../catalog/backups.ts";
import type { ResolvedPoint } from "../catalog/resolve.ts";
import type { Verification } from "../catalog/verify.ts";

/** One missing bundle is a problem of every partition that it had. */
const PROBLEMS_MAX = 1000;

export function pointReportOf({ clusterId, generation, pointId, timeMs }: PointRef): PointReport {
  return { clusterId, generation, pointId, timeMs };
}

export function listingOf({
  clusterId,
  generation,
  cluster,
  window,
  gaps = [],
  newest,
  pins,
}: BackupSummary): BackupListing {
  return {
    clusterId,
    generation,
    name: cluster?.name ?? null,
    namespace: cluster?.namespace ?? null,
    ancestors: cluster?.ancestors.map(pointReportOf) ?? [],
    window,
    gaps: gaps.filter(({ fromMs, toMs }) => window !== null && toMs > window.fromMs && fromMs < window.toMs),
    newest: { pointId: newest.id, timeMs: newest.timeMs, isPartial: newest.isPartial },
    pins: pins.map(({ name, id, timeMs }) => ({ name, pointId: id, timeMs })),
  };
}

export function verificationReportOf(
  { ref, point, warnings }: ResolvedPoint,
  { partitionCount, verifiedBytes, problems, remedy }: Verification,
): VerificationReport {
  return {
    point: pointReportOf(ref),
    isPartial: point.outdated.length > 0,
    partitionCount,
    verifiedBytes,
    problemCount: problems.length,
    problems: problems.slice(0, PROBLEMS_MAX),
    warnings: remedy === undefined ? warnings : [...warnings, `restore point ${point.id} is damaged; ${remedy}`],
  };
}
