import type { ClusterResource } from "../../../specs/custom-resources.ts";
import { RECOVER_ANNOTATION } from "../../../specs/naming.ts";

/** Why a person's word to rebuild lost metadata is not followed; null without one, or when it is. */
export function recoveryRefusal({ metadata }: ClusterResource, newestEpoch: number | null): string | null {
  const requested = metadata.annotations?.[RECOVER_ANNOTATION];
  if (requested === undefined || requested === String(newestEpoch)) return null;
  const newest =
    newestEpoch === null
      ? "no broker has reported an epoch yet"
      : `the newest epoch that brokers report is ${newestEpoch}`;
  return `The annotation ${RECOVER_ANNOTATION}="${requested}" is ignored: ${newest}.`;
}
