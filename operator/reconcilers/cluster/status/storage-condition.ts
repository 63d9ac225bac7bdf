import { RESTART_ANNOTATION } from "../../../specs/naming.ts";
import { type ConditionState, condition } from "../../conditions.ts";
import { exceedsQuota, lacksExpansion, rejectsDryRuns } from "../actions/refusals.ts";
import { amount, type Claim, hasClass, type StorageFindings } from "../plans/storage-plan.ts";

/** The condition StorageResized. It gives advice only if the cause is known. Null stands for ephemeral storage. */
export function storageConditionOf(findings: StorageFindings | null): ConditionState {
  if (findings === null) return condition("True", "Ephemeral", "Storage is ephemeral; there is no volume to resize.");
  return (
    requestState(findings) ??
    expansionState(findings) ??
    attributesState(findings) ??
    templateState(findings) ??
    replacementState(findings) ??
    settledState(findings)
  );
}

const names = (claims: readonly Claim[]): string => claims.map(({ name }) => name).join(", ");

const isLarger = (size: string | null, other: string | null): boolean => amount(size) > amount(other);

const retryAdvice = (refusal: string): string =>
  exceedsQuota(refusal) ? "Raise the ResourceQuota; the operator retries" : "The operator retries";

export function refusedGrowth(size: string, refusal: string): ConditionState {
  const next = lacksExpansion(refusal)
    ? "Use a StorageClass with allowVolumeExpansion, or raise spec.storage.size and set replaceOutdatedVolumes"
    : retryAdvice(refusal);
  return condition("False", "ResizeRefused", `The volumes cannot grow to ${size}: ${refusal}. ${next}.`);
}

function requestState({ wanted, hasGrown, refusalOf, resize }: StorageFindings): ConditionState | null {
  if (resize.length === 0) return null;
  const refused = resize.find((claim) => refusalOf(claim) !== undefined);
  if (refused === undefined) {
    return condition("False", "Resizing", `Requested expansion of ${names(resize)} to ${wanted}.`);
  }
  const refusal = refusalOf(refused)!;
  const isLowering = isLarger(refused.requested, wanted);
  if (hasGrown && !isLowering) return refusedGrowth(wanted, refusal);
  const raisingAdvice = lacksExpansion(refusal)
    ? "Use a StorageClass with allowVolumeExpansion, or set spec.storage.replaceOutdatedVolumes"
    : retryAdvice(refusal);
  const next = isLowering
    ? `${refused.name} still requests ${refused.requested}, and lowering a request requires Kubernetes 1.34`
    : raisingAdvice;
  const message = `The volumes cannot be expanded to ${wanted}: ${refusal}. ${next}.`;
  return condition("False", "ResizeRefused", `${message} Other changes are applied with the old size.`);
}

function expansionState({ wanted, hasGrown, expanding, overdue }: StorageFindings): ConditionState | null {
  if (expanding.length === 0) return null;
  const failed =
    expanding.find(({ isSizeInfeasible }) => isSizeInfeasible) ?? expanding.find(({ complaint }) => complaint !== null);
  if (failed !== undefined) {
    const field = hasGrown ? "maxSize" : "size";
    const next =
      failed.isSizeInfeasible === true
        ? `See the PVC's Events, or set spec.storage.${field} to a smaller size above ${failed.capacity}.`
        : "Kubernetes retries; see the PVC's Events.";
    const message = `Cannot expand ${failed.name} to ${wanted}: ${failed.complaint}. ${next}`;
    return condition("False", "ResizeFailed", message);
  }
  // Drivers that expand a mounted file system also pass through this state, so the operator restarts no broker itself.
  const advice = expanding.some(({ awaitsFileSystem }) => awaitsFileSystem)
    ? ` If FileSystemResizePending lasts, the CSI driver needs a rolling restart: set ${RESTART_ANNOTATION}.`
    : "";
  const stalled = expanding.filter(({ name }) => overdue.has(name));
  if (stalled.length === 0)
    return condition("False", "Resizing", `Expanding ${names(expanding)} to ${wanted}.${advice}`);
  const message = `The expansion of ${names(stalled)} to ${wanted} makes no progress. See the PVC's Events.`;
  return condition("False", "ResizeStalled", `${message}${advice}`);
}

function attributesState({ wantedAttributes, kept, overdue }: StorageFindings): ConditionState | null {
  const changing = kept.filter(({ attributes }) => ![undefined, attributes?.current].includes(wantedAttributes));
  if (changing.length === 0) return null;
  const subject = `VolumeAttributesClass ${wantedAttributes} is not applied to ${names(changing)}`;
  if (changing.some(({ attributes }) => attributes?.state === "Infeasible")) {
    return condition("False", "ModifyFailed", `${subject}: the CSI driver rejects it. See the PVC's Events.`);
  }
  const needs = "The class must exist, and Kubernetes and the CSI driver must support it.";
  const needsAdministrator = changing.some(({ name }) => overdue.has(name));
  return { ...condition("False", "Modifying", `${subject} yet. ${needs}`), needsAdministrator };
}

function templateState(findings: StorageFindings): ConditionState | null {
  const { hasOldTemplate, heldSize, wanted, isRemade, recreationRefusal } = findings;
  if (!hasOldTemplate) return null;
  if (heldSize !== null) {
    const message = `The claim template keeps size ${heldSize} until the replicas are known to fit into ${wanted}.`;
    return condition("False", "ReplacingVolumes", `${message} ${keepingAdvice(findings) ?? ""}`.trimEnd());
  }
  if (!isRemade || recreationRefusal === undefined) {
    const recreation = isRemade ? "is being recreated" : "is recreated after the rolling restart; see Progressing";
    return condition("False", "Resizing", `The StatefulSet ${recreation}.`);
  }
  const next = rejectsDryRuns(recreationRefusal)
    ? "Allow dry runs, or delete the StatefulSet with --cascade=orphan if you know that a new one is admitted"
    : retryAdvice(recreationRefusal);
  const message = `The StatefulSet's claim template cannot be updated: ${recreationRefusal}. ${next}.`;
  return condition("False", "ObjectRefused", `${message} Volumes are still expanded.`);
}

function unboundNote({ claims }: StorageFindings): string {
  const pending = claims.filter(({ isPending }) => isPending);
  return pending.length === 0 ? "" : ` Not bound yet: ${names(pending)}.`;
}

/** A misspelled class causes no error, but only PVCs that stay unbound. */
function unprovenClassNote({ claims, wantedClass }: StorageFindings): string {
  const isProven = claims.some((claim) => !claim.isPending && hasClass(claim, wantedClass));
  return wantedClass === null || isProven ? "" : ` No PVC of StorageClass ${wantedClass} is bound yet.`;
}

const unusedNote = ({ unused }: StorageFindings): string =>
  unused.length === 0 ? "" : ` PVC ${names(unused)} belongs to no broker. Delete it if it is not needed.`;

/** Volumes are larger than the spec after a shrink was requested, and after `maxSize` was removed by mistake. */
function keepingAdvice({ different, wanted, limitField }: StorageFindings): string | null {
  const largest = different.reduce((size, { requested }) => (isLarger(requested, size) ? requested : size), wanted);
  return largest === wanted ? null : `To keep the size of the volumes, raise ${limitField} to ${largest}.`;
}

function replacementState(findings: StorageFindings): ConditionState | null {
  const { outdated, unused } = findings;
  if (outdated.length === 0) return null;
  if (outdated.every((claim) => unused.includes(claim))) {
    const message = `${outdated.length} outdated volumes remain.${unusedNote(findings)}`;
    return condition("False", "VolumeReplacementBlocked", message);
  }
  const message = `${outdated.length} volumes remain to be replaced; see Progressing.${unprovenClassNote(findings)}`;
  return condition("False", "ReplacingVolumes", `${message} ${keepingAdvice(findings) ?? ""}`.trimEnd());
}

/** Describes the PVCs when nothing more can be changed in place. */
function settledState(findings: StorageFindings): ConditionState {
  const { claims, different, wanted, hasGrown } = findings;
  const notes = `${unboundNote(findings)}${unusedNote(findings)}`;
  const [first] = different;
  if (first === undefined) {
    const least = claims.some(({ capacity }) => isLarger(capacity, wanted)) ? " or more" : "";
    return condition("True", "AsWished", `Every volume has size ${wanted}${least}.${notes}`);
  }
  const { name, requested, capacity, storageClass } = first;
  const state = `${name} requests ${requested} of StorageClass ${storageClass ?? '""'}, and has ${capacity}`;
  const sizeAdvice = hasGrown ? `, and size: ${wanted}` : "";
  const replacing = `To replace such volumes, set spec.storage.replaceOutdatedVolumes${sizeAdvice}.`;
  const next = isLarger(requested, capacity)
    ? `Kubernetes lowers a request only to a size above the capacity: set spec.storage.size above ${capacity}.`
    : `${keepingAdvice(findings) ?? ""} ${replacing}`.trimStart();
  const message = `${different.length} PVCs differ from spec.storage: ${state}. ${next}${notes}`;
  return condition("True", "DiffersFromSpec", message);
}
