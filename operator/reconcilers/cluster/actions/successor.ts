import type { Failed, Kubernetes, KubernetesObject } from "../../../ports/kubernetes.ts";
import { quotaShortagesOf, rejectsDryRuns } from "./refusals.ts";

/** The object that is created in place of a deleted one. */
export interface Successor {
  readonly object: KubernetesObject;
  /** The quota that the deletion frees, by resource name. */
  readonly freedQuota: Readonly<Record<string, number>>;
  /** An object like it was admitted before. That is proof enough where an admission webhook rejects all dry runs. */
  readonly hasPrecedent?: boolean;
}

/** Null if a dry run proves that the API server will admit the successor after the deletion. */
export async function objectionTo(
  { object, freedQuota, hasPrecedent }: Successor,
  kubernetes: Kubernetes,
): Promise<Failed | null> {
  const outcome = await kubernetes.create(object, { isDryRun: true });
  if (outcome.kind === "done") return null;
  // The API server checks the name after admission.
  if (outcome.kind === "conflict" && outcome.message.includes("already exists")) return null;
  if (outcome.kind !== "refused") return outcome;
  if (hasPrecedent === true && rejectsDryRuns(outcome.message)) return null;
  // Quotas are the last step of admission.
  const shortages = quotaShortagesOf(outcome.message);
  const isFreed = shortages.every(({ resource, requested, available }) => {
    return requested <= available + (freedQuota[resource] ?? 0);
  });
  return shortages.length > 0 && isFreed ? null : outcome;
}
