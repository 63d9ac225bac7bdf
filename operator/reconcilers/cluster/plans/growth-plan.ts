import { isPaused } from "../../../specs/custom-resources.ts";
import { maxSizeOf, minSizeOf } from "../../../specs/stateful-set.ts";
import { type ConditionState, condition } from "../../conditions.ts";
import { resizeKey } from "../actions/actions.ts";
import type { ClusterObserved } from "../observation/cluster-observed.ts";
import { refusedGrowth } from "../status/storage-condition.ts";
import { type Disk, disksAbove, FULL_SHARE, runningClaims } from "../volumes/disks.ts";
import { brokerOfClaim, isSuperseded } from "../volumes/outdated-volumes.ts";
import { amount, type Claim, hasClass, type StoragePlan } from "./storage-plan.ts";

const GIBIBYTE = 2 ** 30;
const POLLED_SHARE = 0.5;
/** Steps are large, because cloud providers permit only a few expansions of a volume per day. */
const GROWTH_FACTOR = 1.5;
/** The size of a volume's own file system, as a share of the PVC's capacity. */
const FILE_SYSTEM_SHARE = { min: 0.85, max: 1.1 };

export const mayGrow = ({ cluster }: Pick<ClusterObserved, "cluster">): boolean =>
  amount(maxSizeOf(cluster)) > amount(minSizeOf(cluster)) && !isPaused(cluster);

/** False for a shared file system, and for a report from before the last expansion. */
function matchesCapacity({ claim, totalBytes }: Disk): boolean {
  const share = totalBytes / amount(claim.capacity);
  return share >= FILE_SYSTEM_SHARE.min && share <= FILE_SYSTEM_SHARE.max;
}

/** Brokers report their disk usage without a commit, so the operator must poll when a step may soon be due. */
export const isGrowthNear = (observed: ClusterObserved, { size }: StoragePlan): boolean =>
  mayGrow(observed) &&
  amount(size) < amount(maxSizeOf(observed.cluster)) &&
  disksAbove(observed, POLLED_SHARE).length > 0;

/**
 * The PVCs that are not expanded, because a replacement will delete them, or may be cancelled. A full disk cannot wait:
 * it is expanded if `maxSize` permits growth, or if a bound PVC shows that the spec's class is no typing error.
 */
export function frozenClaims(observed: ClusterObserved): Claim[] {
  const { cluster, claims } = observed;
  const storageClass = cluster.spec.storage?.storageClass ?? null;
  const isClassProven = claims.some((claim) => !claim.isPending && hasClass(claim, storageClass));
  const full = disksAbove(observed, FULL_SHARE).filter(matchesCapacity);
  const urgent = mayGrow(observed) || isClassProven ? full.map(({ claim }) => claim) : [];
  return claims.filter((claim) => isSuperseded(observed, claim) && !urgent.includes(claim));
}

/**
 * `spec.storage.maxSize`: adds the next expansion to a plan for the current size. A step only patches the PVCs. All
 * else follows once a PVC requests the new size, so a rejected step has no other effect.
 */
export function withGrowth(observed: ClusterObserved, plan: StoragePlan): StoragePlan {
  if (!mayGrow(observed)) return plan;
  if (plan.resize.length > 0) return withUnfinishedStep(observed, plan);
  const maxSize = maxSizeOf(observed.cluster);
  const full = disksAbove(observed, FULL_SHARE);
  const expandable = full.filter(({ claim }) => amount(claim.capacity) < amount(maxSize));
  if (amount(plan.size) >= amount(maxSize) || (full.length > 0 && expandable.length === 0)) {
    return reporting(plan, condition("True", "MaxSizeReached", "For further growth, raise spec.storage.maxSize."));
  }
  // A smaller volume is waiting for its replacement.
  const due = expandable.filter(({ claim }) => amount(claim.requested) >= amount(plan.size));
  const isExpanding = [...runningClaims(observed).values()].some(
    ({ requested, capacity }) => amount(capacity) < Math.min(amount(requested), amount(plan.size)),
  );
  if (isExpanding) return plan;
  const [first] = due;
  if (first === undefined) return reporting(plan, obstacleOf(observed));
  const proven = due.find(matchesCapacity);
  return proven === undefined ? reporting(plan, mismatchOf(first)) : withStep(observed, plan, proven);
}

/** A change of the volumes takes precedence. A lasting finding neither hides this one, nor is hidden by it. */
function reporting(plan: StoragePlan, finding: ConditionState | null): StoragePlan {
  const settled = plan.conditionState;
  if (finding === null || !["AsWished", "DiffersFromSpec"].includes(settled.reason)) return plan;
  const message = `${settled.message} ${finding.message}`;
  return { ...plan, conditionState: { ...(settled.reason === "AsWished" ? finding : settled), message } };
}

/** What will prevent the next step, before any disk is full. */
function obstacleOf(observed: ClusterObserved): ConditionState | null {
  if (observed.expansionRefusal !== null) {
    const message =
      `The volumes cannot grow to spec.storage.maxSize: ${observed.expansionRefusal}. ` +
      "Use a StorageClass with allowVolumeExpansion, or remove maxSize.";
    return condition("True", "CannotGrow", message);
  }
  // A file system that is too small is normal just after an expansion.
  const shared = disksAbove(observed, 0).find((disk) => !matchesCapacity(disk) && isLargerThanClaim(disk));
  return shared === undefined ? null : mismatchOf(shared);
}

/** A volume that cannot be expanded is only reported, until it keeps a full disk from growing. */
function withUnfinishedStep(observed: ClusterObserved, plan: StoragePlan): StoragePlan {
  const [refusal] = plan.resize.flatMap((claim) => observed.memory.refusals.get(resizeKey(claim, plan.size)) ?? []);
  if (refusal === undefined || plan.conditionState.reason === "ResizeRefused") return plan;
  const isFull = disksAbove(observed, FULL_SHARE).length > 0;
  return isFull
    ? { ...plan, conditionState: refusedGrowth(plan.size, refusal) }
    : reporting(plan, obstacleOf(observed));
}

const isLargerThanClaim = ({ totalBytes, claim }: Disk): boolean => totalBytes > amount(claim.capacity);

function mismatchOf(disk: Disk): ConditionState {
  const { name, capacity } = disk.claim;
  const relation = isLargerThanClaim(disk) ? "larger" : "smaller";
  const message =
    `The file system of broker ${disk.broker} is ${relation} than the ${capacity} of PVC ${name}, so volumes do not ` +
    "grow. If this lasts, the file system is shared or was not expanded: enlarge it, or lower the retention.";
  return condition("True", "FileSystemDiffers", message);
}

function withStep(observed: ClusterObserved, plan: StoragePlan, disk: Disk): StoragePlan {
  const { cluster, claims, memory } = observed;
  const maxSize = maxSizeOf(cluster);
  // A provisioner with a minimum size gives more than a PVC requests, so the step starts from the capacity.
  const gibibytes = Math.ceil((GROWTH_FACTOR * amount(disk.claim.capacity)) / GIBIBYTE);
  const size = gibibytes * GIBIBYTE < amount(maxSize) ? `${gibibytes}Gi` : maxSize;
  const frozen = frozenClaims(observed);
  const resize = claims.filter(
    (claim) => !claim.isPending && brokerOfClaim(cluster, claim) >= 0 && !frozen.includes(claim),
  );
  const [refusal] = resize.flatMap((claim) => memory.refusals.get(resizeKey(claim, size)) ?? []);
  const cause = `The disk of broker ${disk.broker} is more than ${100 * FULL_SHARE}% full`;
  const message = `${cause}: expanding the volumes from ${plan.size} to ${size}.`;
  const conditionState = refusal === undefined ? condition("False", "Resizing", message) : refusedGrowth(size, refusal);
  return { ...plan, resize, growth: { size, message }, conditionState };
}
