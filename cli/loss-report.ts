import type { ControllerStatus, PartitionStatus } from "#contract/controller-status.ts";
import { LOSS_RESULTS, type LossResult, lossResultOf, pendingCheckOf } from "#contract/loss-check.ts";

/** Maximum number of partitions that one line names. */
const NAMED_MAX = 10;

/** The lines of `tidemark status` about recent lossy elections: one for each result. */
export function lossLines({ topics, partitions }: Pick<ControllerStatus, "topics" | "partitions">): string[] {
  const names = new Map(topics.map(({ topicId, name }) => [topicId, name]));
  const byResult = Map.groupBy(partitions, lossResultOf);
  const lines = LOSS_RESULTS.flatMap((result) => {
    const rows = byResult.get(result);
    if (rows === undefined) return [];
    const named = rows.slice(0, NAMED_MAX).map((row) => `${names.get(row.topicId) ?? row.topicId}-${row.partition}`);
    const more = rows.length > NAMED_MAX ? ` and ${rows.length - NAMED_MAX} more` : "";
    return `Unclean election in ${named.join(", ")}${more}: ${describe(result, rows)}.`;
  });
  return lines.length === 0 ? [] : ["", ...lines];
}

function describe(result: LossResult, rows: readonly PartitionStatus[]): string {
  if (result === "none") return "nothing was lost";
  if (result === "possible") return "acknowledged records may be lost";
  const brokers = new Set(rows.flatMap((row) => pendingCheckOf(row)?.awaited.map(({ broker }) => broker) ?? []));
  const ids = [...brokers].sort((a, b) => a - b).join(", ");
  return `acknowledged records may be lost; the controller checks this when broker ${ids} returns`;
}
