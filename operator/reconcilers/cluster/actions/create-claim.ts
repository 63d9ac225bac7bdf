import type { V1PersistentVolumeClaim } from "@kubernetes/client-node";
import { fieldsOf, type Kubernetes, type KubernetesObject, type Outcome } from "../../../ports/kubernetes.ts";
import { quantityText, quantityValue } from "../../../resources/quantity.ts";
import { quotaShortagesOf } from "./refusals.ts";

export interface ClaimCreation {
  readonly outcome: Outcome<KubernetesObject>;
  /** The message of the Event about a smaller PVC. */
  readonly says: string | null;
}

/** Creates the PVC. If it is rejected, tries the size that a quota has left, and then `sizeMin`. */
export async function createClaim(
  { object, sizeMin }: { object: KubernetesObject; sizeMin: string | undefined },
  kubernetes: Kubernetes,
): Promise<ClaimCreation> {
  const first = await kubernetes.create(object);
  if (first.kind !== "refused" || sizeMin === undefined) return { outcome: first, says: null };
  const { spec } = fieldsOf<V1PersistentVolumeClaim>(object);
  const size = spec?.resources?.requests?.["storage"] ?? sizeMin;
  const storageShortages = quotaShortagesOf(first.message).filter(({ resource }) => resource.endsWith(".storage"));
  const availableBytes = Math.min(...storageShortages.map(({ available }) => available));
  const isWorthTrying = availableBytes > quantityValue(sizeMin) && availableBytes < quantityValue(size);
  const smallerSizes = [
    ...(isWorthTrying ? [quantityText(availableBytes)] : []),
    ...(quantityValue(sizeMin) < quantityValue(size) ? [sizeMin] : []),
  ];
  let outcome: Outcome<KubernetesObject> = first;
  for (const storage of smallerSizes) {
    outcome = await kubernetes.create({ ...object, spec: { ...spec, resources: { requests: { storage } } } });
    const says = `Created PVC ${object.metadata.name} with ${storage}, because ${size} was rejected: ${first.message}.`;
    if (outcome.kind !== "refused") return { outcome, says };
  }
  return { outcome, says: null };
}
