import { keyOfObject, objectNameOf } from "../../ports/kubernetes.ts";
import { clusterIn, isPaused } from "../../specs/custom-resources.ts";
import { namesOf } from "../../specs/naming.ts";
import type { Caches } from "../caches.ts";
import type { ReconcilerPorts } from "../ports.ts";
import { identityOf } from "./actions/actions.ts";
import { isDeclined } from "./status/takeover-status.ts";

/** Without `matchExpressions`, no pod is exempt. */
const NO_EVICTIONS = { spec: { maxUnavailable: 0, selector: { matchExpressions: null } } };

/**
 * Makes the PodDisruptionBudgets reject evictions, because an operator that shuts down may have no successor (ADR 37).
 * The next operator's reconcile reverts that. It would not do so for a paused Cluster, whose budget therefore stays.
 * So does that of a Cluster which the operator has not taken over.
 */
export async function blockEvictions(
  { kubernetes, logger }: Pick<ReconcilerPorts, "kubernetes" | "logger">,
  caches: Caches,
): Promise<void> {
  const budgets = caches.clusters.list().flatMap((read) => {
    const cluster = clusterIn(read);
    if (cluster === null || isPaused(cluster) || isDeclined(cluster)) return [];
    const name = namesOf(cluster.metadata.name).disruptionBudget;
    return caches.get("PodDisruptionBudget", { ...objectNameOf(cluster), name }) ?? [];
  });
  await Promise.all(
    budgets.map(async (budget) => {
      const outcome = await kubernetes.patch(identityOf(budget), NO_EVICTIONS);
      if (outcome.kind === "done" || outcome.kind === "notFound") return;
      logger.warn("failed to block evictions", { budget: keyOfObject(budget), why: outcome.message });
    }),
  );
}
