import { quantityText } from "../../../resources/quantity.ts";
import { namesOf } from "../../../specs/naming.ts";
import { claimFor, isEphemeral, minSizeOf } from "../../../specs/stateful-set.ts";
import { type Action, claimKey, resizeKey } from "../actions/actions.ts";
import { exceedsQuota } from "../actions/refusals.ts";
import { activeControllerStatus, type ClusterObserved } from "../observation/cluster-observed.ts";
import { heldSizeOf } from "../volumes/capacity.ts";
import { disksAbove } from "../volumes/disks.ts";
import { claimOfBroker } from "../volumes/outdated-volumes.ts";
import { idsBetween } from "../volumes/replacement-step.ts";
import { currentSizeOf } from "./current-size.ts";
import { amount, type Claim, type StoragePlan } from "./storage-plan.ts";

/*
 * A ResourceQuota may not cover every request, and an expansion cannot be undone. So storage goes first to brokers that
 * have lost their volumes, then to the fullest disks, and last to new brokers.
 */

const GIBIBYTE = 2 ** 30;

export interface MissingClaims {
  /** Create the PVCs of brokers that have had a volume before. */
  readonly recoveries: readonly Action[];
  /** Create the PVCs of new brokers. */
  readonly additions: readonly Action[];
}

/** Without the controller, any broker may have had a volume. */
const isRegistered = (observed: ClusterObserved, broker: number): boolean =>
  activeControllerStatus(observed)?.brokers.some(({ id }) => id === broker) ?? true;

/** @param replicas  of the StatefulSet. */
export function planMissingClaims(observed: ClusterObserved, replicas: number): MissingClaims {
  const { cluster, memory } = observed;
  const brokers = isEphemeral(cluster) ? [] : idsBetween(0, replicas);
  const missing = brokers.filter((broker) => claimOfBroker(observed, broker) === undefined);
  const lost = missing.filter((broker) => isRegistered(observed, broker));
  // The first of several brokers must not take the quota that the others need to start at all.
  const mustShare = lost.length > 1 && memory.refusals.values().some(exceedsQuota);
  const creation = (broker: number): Action => {
    const size = (lost.includes(broker) ? heldSizeOf(observed) : null) ?? currentSizeOf(observed);
    const sizeMin = smallestSizeFor(observed, broker, size);
    const object = claimFor(cluster, broker, { size: mustShare ? sizeMin : size });
    return {
      kind: "create",
      key: claimKey(object.metadata.name),
      object,
      sizeMin,
      needsCurrentClaims: !lost.includes(broker),
    };
  };
  return {
    recoveries: lost.map(creation),
    additions: missing.filter((broker) => !lost.includes(broker)).map(creation),
  };
}

/** `spec.storage.size`, or more if the broker's replicas need it. Without their size, it is `fullSize`. */
function smallestSizeFor(observed: ClusterObserved, broker: number, fullSize: string): string {
  const minSize = minSizeOf(observed.cluster);
  if (observed.replicaBytes === null) return fullSize;
  const neededBytes = Math.ceil((observed.replicaBytes.get(broker) ?? 0) / GIBIBYTE) * GIBIBYTE;
  if (neededBytes <= amount(minSize)) return minSize;
  return neededBytes < amount(fullSize) ? quantityText(neededBytes) : fullSize;
}

/** Orders the expansions by need, and omits those that could take the quota of a broker without a volume. */
export function withRecoveryFirst(observed: ClusterObserved, plan: StoragePlan, replicas: number): StoragePlan {
  if (plan.resize.length === 0) return plan;
  const { cluster, pods, memory } = observed;
  const { size } = plan.growth ?? plan;
  const needsVolume = (broker: number): boolean => {
    const claim = claimOfBroker(observed, broker);
    const isServing = pods.some((pod) => pod.broker === broker && pod.isReady && !pod.isTerminating);
    return claim === undefined || (claim.isTerminating === true && !isServing);
  };
  const waiting = idsBetween(0, replicas).filter((broker) => needsVolume(broker) && isRegistered(observed, broker));
  const claimNames = waiting.map((broker) => namesOf(cluster.metadata.name).claim(broker));
  const isStarved = claimNames.some((name) => exceedsQuota(memory.refusals.get(claimKey(name))));
  const isScarce = plan.resize.some((claim) => exceedsQuota(memory.refusals.get(resizeKey(claim, size))));
  const mustYield = isStarved || (waiting.length > 0 && isScarce);
  const shares = new Map(disksAbove(observed, 0).map((disk) => [disk.claim, disk.usedBytes / disk.totalBytes]));
  const usedShareOf = (claim: Claim): number => shares.get(claim) ?? 0;
  const resize = plan.resize
    .filter(({ requested }) => !mustYield || amount(requested) > amount(size))
    .toSorted((a, b) => usedShareOf(b) - usedShareOf(a));
  return { ...plan, resize };
}
