import { TidemarkError } from "#base/errors.ts";
import type { VerificationReport } from "#contract/backup-reports.ts";
import { verificationReportOf } from "../../broker/backup/admin/reports.ts";
import { resolveTarget } from "../../broker/backup/catalog/resolve.ts";
import { verifyPoint } from "../../broker/backup/catalog/verify.ts";
import { verifyInCluster } from "../../client/admin/backup-requests.ts";
import type { ClientOptions } from "../client/broker-access.ts";
import { withAdmin } from "../client/with-admin.ts";
import { parseStoreOption } from "../local/store-option.ts";
import { warn } from "../terminal/exit.ts";
import { StatusLine } from "../terminal/progress-line.ts";
import { type Output, print } from "../terminal/table.ts";
import { bytesText } from "../terminal/units.ts";
import { type PointOptions, pointTargetOf } from "./options.ts";
import { pointText } from "./status-report.ts";
import { withStore } from "./stored-backups.ts";

interface VerifyOptions extends ClientOptions, PointOptions {
  readonly output: Output;
  readonly store?: string;
  readonly quick?: boolean;
}

function verification(options: VerifyOptions, onProgress: (bytes: number) => void): Promise<VerificationReport> {
  const [target, isQuick] = [pointTargetOf(options), options.quick === true];
  if (options.store === undefined)
    return withAdmin(options, (client) => verifyInCluster(client, { target, isQuick, onProgress }));
  return withStore(parseStoreOption(options.store, process.env), async (store) => {
    const resolved = await resolveTarget(store, target, Date.now());
    return verificationReportOf(resolved, await verifyPoint(resolved, { isQuick, onProgress }));
  });
}

/** `tidemark backup verify`. */
export async function verify(options: VerifyOptions): Promise<void> {
  const line = new StatusLine();
  let progress = "";
  const report = await verification(options, (verifiedBytes) => {
    progress = `${bytesText(verifiedBytes)} read`;
    line.show(() => progress);
  }).finally(() => progress !== "" && line.close(() => progress));
  const { point, partitionCount, verifiedBytes, problemCount, problems, warnings } = report;
  for (const warning of warnings) warn(`warning: ${warning}`);
  const partitions = `${partitionCount} ${partitionCount === 1 ? "partition" : "partitions"}`;
  const checked = `${partitions}, ${bytesText(verifiedBytes)} verified`;
  const skipped = options.quick === true ? "; remote segments were not downloaded" : "";
  const state = `${report.isPartial ? "partial" : "complete"}${options.quick === true ? "" : " and intact"}`;
  const rows =
    problemCount === 0
      ? [[`${pointText(point)} is ${state}: ${checked}${skipped}`]]
      : [["PARTITION", "PROBLEM"], ...problems.map((one) => [`${one.topic}-${one.partition}`, one.message])];
  print(options.output, { json: report, rows });
  if (problemCount === 0) return;
  const count = `${problemCount} ${problemCount === 1 ? "problem" : "problems"}`;
  const remedy = "recover the objects, choose an intact restore point, or restore with --allow-partial";
  throw new TidemarkError("REFUSED", `restore point ${point.pointId} cannot be restored: ${count}; ${remedy}`);
}
