import type { ClusterResource } from "../../../specs/custom-resources.ts";
import { lostProtections, type Protection, protectionAt, protectionOf } from "../../../specs/protection.ts";
import type { ClusterObserved } from "../observation/cluster-observed.ts";
import { configHashOf, previousTemplateOf, updateRevisionOf } from "../plans/stateful-set-plan.ts";

/* The operator falls back to earlier settings in two places. Neither may open brokers that are protected (ADR 36). */

function isWeaker(before: Protection | null, after: Protection | null): boolean {
  if (before === null || after === null) return false;
  // In a spec, mode Report is an explicit instruction. In a fallback it is a loss.
  const stopsEnforcing = before.authorization === "Enforce" && after.authorization !== "Enforce";
  return stopsEnforcing || lostProtections({ before, after }).length > 0;
}

/**
 * Whether a failed roll can be reverted. The previous template is the last one that was seen with a ready broker when
 * the template changed, so it may be from before the brokers were secured.
 */
export function canRevertRoll({ statefulSet, configMap, pods }: ClusterObserved): boolean {
  const previous = previousTemplateOf(statefulSet);
  if (previous === null) return false;
  const after = protectionAt(configMap, configHashOf(previous));
  const old = pods.filter(({ revision }) => revision !== updateRevisionOf(statefulSet));
  const hashes = new Set(old.map(({ configHash = null }) => configHash));
  return ![...hashes].some((hash) => isWeaker(protectionAt(configMap, hash), after));
}

/**
 * While new listeners wait for an address or a certificate, brokers get those that the ConfigMap names. An older
 * operator may have written these from a pruned spec.
 */
export const areServedListenersWeaker = ({ cluster, hold }: ClusterObserved, served: ClusterResource): boolean =>
  served !== cluster && isWeaker(hold.record.protection, protectionOf(served));
