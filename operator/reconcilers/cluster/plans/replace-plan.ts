import { type BrokerOverview, type ClusterOverview, listNames } from "../../../ports/cluster-overview.ts";
import type { ClusterResource } from "../../../specs/custom-resources.ts";
import { namesOf, REPLACE_ANNOTATION } from "../../../specs/naming.ts";
import type { ConditionState } from "../../conditions.ts";
import type { BrokerPod } from "../observation/pods.ts";
import type { Claim } from "./storage-plan.ts";

export interface ReplaceInput {
  readonly cluster: ClusterResource;
  readonly status: ClusterOverview | null;
  readonly claims: readonly Claim[];
  readonly pods: readonly BrokerPod[];
  /** What was noted of the last replacement, on the StatefulSet. */
  readonly noted: string | null;
}

export type ReplacePlan =
  | { readonly kind: "nothing" }
  /** What was asked for cannot be done, and why. */
  | { readonly kind: "refused"; readonly message: string }
  /** An automatic replacement waits, is blocked, or is catching up. */
  | { readonly kind: "pending"; readonly conditionState: ConditionState }
  /** Note which claim is given up before it goes, so that its successor never is. Null removes the note. */
  | { readonly kind: "note"; readonly note: string | null }
  /** Give up this claim, and the pod that holds it; either may be gone already. */
  | {
      readonly kind: "replace";
      readonly claim: Claim | null;
      readonly pod: BrokerPod | null;
      readonly message: string;
    };

/**
 * A person gives a disk up, naming broker and storage id: after that the broker comes back empty. Only for a broker
 * without a session, and never if nobody else is known to have all of a partition.
 */
export function planReplace(input: ReplaceInput): ReplacePlan {
  const { cluster, status } = input;
  const requested = cluster.metadata.annotations?.[REPLACE_ANNOTATION];
  if (requested === undefined || status === null) return { kind: "nothing" };
  const [, digits, storageId, acceptsLoss] = /^(\d{1,9})@([0-9A-Za-z-]+)(,accept-loss)?$/.exec(requested) ?? [];
  if (digits === undefined) return refused(`"${requested}" must have the form <broker id>@<storage id>`);
  const broker = status.brokers.find(({ id }) => id === Number(digits));
  if (broker === undefined) return refused(`broker ${digits} does not exist`);
  // Done already, or meant for a disk that is gone.
  if (broker.storageId !== storageId) return { kind: "nothing" };
  const refusal = refusalOf(broker);
  if (refusal !== null) return refused(`broker ${digits} ${refusal}`);
  const loss = acceptsLoss === undefined ? possibleLossOf(broker) : null;
  if (loss !== null) {
    return refused(`broker ${digits} ${loss}; if its volume is lost, set the value to "${requested},accept-loss"`);
  }
  return nextReplaceStep(input, broker, requested);
}

/** @param requested  identifies the replacement in the note. It starts with `<broker id>@<storage id>`. */
export function nextReplaceStep(input: ReplaceInput, broker: BrokerOverview, requested: string): ReplacePlan {
  const { cluster, claims, pods, noted } = input;
  const { id, storageId } = broker;
  const claim = claims.find(({ name }) => name === namesOf(cluster.metadata.name).claim(broker.id)) ?? null;
  const pod = pods.find((one) => one.broker === broker.id) ?? null;
  const [notedRequest, notedUid] = (noted ?? "").split(" ");
  if (notedRequest !== requested) return { kind: "note", note: `${requested} ${claim?.uid ?? ""}` };
  const old = claim?.uid === notedUid ? claim : null;
  if (old === null) return { kind: "nothing" };
  const message = `Replacing volume ${storageId} of broker ${id}; the broker restarts with an empty volume.`;
  return { kind: "replace", claim: old, pod: pod?.isTerminating === true ? null : pod, message };
}

/** Why the broker's volume must not be replaced, even with `accept-loss`. */
export function refusalOf({ isFenced, lastCopies }: BrokerOverview): string | null {
  if (!isFenced) return "has a controller session, so its volume is not lost";
  return lastCopies.count > 0 ? `may have the only complete replica of ${listNames(lastCopies)}` : null;
}

export function possibleLossOf({ lastIntactCopies, retained, setAside }: BrokerOverview): string | null {
  if (lastIntactCopies.count > 0) return `may have the only intact copy of records in ${listNames(lastIntactCopies)}`;
  if (retained > 0) return `may have the only durable copy of records in ${retained} partitions that were reassigned`;
  return setAside === undefined ? null : "has set-aside records";
}

const refused = (why: string): ReplacePlan => ({
  kind: "refused",
  message: `The annotation ${REPLACE_ANNOTATION} is ignored: ${why}. Correct or remove it.`,
});
