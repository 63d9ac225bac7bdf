import { describeRanges } from "#base/offset-ranges.ts";
import { describeSkip, SKIP_BLOCKED, skipCommand } from "#contract/skip-advice.ts";
import { listNames, type PartitionHealth } from "../ports/cluster-overview.ts";
import type { Tally } from "../ports/tally.ts";
import type { ObjectName } from "../ports/kubernetes.ts";
import { type ConditionState, condition } from "./conditions.ts";

/**
 * The condition `ReplicasIntact` of a Cluster or a Topic.
 * @param options.prefix  precedes the names of partitions: those of a Topic are bare numbers.
 */
export function intactOf(health: PartitionHealth, options: { cluster: ObjectName; prefix: string }): ConditionState {
  const { damaged, failed, noIntactCopy, firstLoss } = health;
  const named = (tally: Tally): string => `${options.prefix}${listNames(tally)}`;
  const brokers = `broker ${health.damagedOn.join(", ")}`;
  if (firstLoss !== null) {
    const { namespace, name } = options.cluster;
    const command = skipCommand(firstLoss, ["--cluster", `${namespace}/${name}`]);
    // The command comes before the other partitions, because a long message is truncated.
    const offsets = describeRanges(firstLoss.ranges.slice(0, 3)) + (firstLoss.ranges.length > 3 ? ", …" : "");
    const message =
      `No replica can read offsets ${offsets} of ${firstLoss.topic}-${firstLoss.partition}. ` +
      (firstLoss.skippable.length > 0 ? `${describeSkip(firstLoss)} \`${command}\`.` : SKIP_BLOCKED) +
      (noIntactCopy.count > 1 ? ` Affected: ${named(noIntactCopy)}.` : "");
    return condition("False", "NoIntactCopy", message);
  }
  if (failed.count > 0) {
    const message = `Replicas failed after a storage error: ${named(failed)}. Check the volume of ${brokers}.`;
    return condition("False", "ReplicaFailed", message);
  }
  if (damaged.count > 0) {
    const message = `Damaged records on ${brokers} are being repaired from other replicas: ${named(damaged)}.`;
    return condition("False", "Repairing", message);
  }
  return condition("True", "Intact", "No replica reports damage.");
}
