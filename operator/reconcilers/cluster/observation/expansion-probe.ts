import { quantityText } from "../../../resources/quantity.ts";
import type { ClusterResource } from "../../../specs/custom-resources.ts";
import type { ReconcilerPorts } from "../../ports.ts";
import { claimIdentity } from "../actions/actions.ts";
import { lacksExpansion } from "../actions/refusals.ts";
import { mayGrow } from "../plans/growth-plan.ts";
import { amount, type Claim } from "../plans/storage-plan.ts";
import type { ClusterObserved } from "./cluster-observed.ts";

/** So small that no size limit rejects the request before its class is checked. */
const STEP_BYTES = 2 ** 20;
const INTERVAL_MS = 600_000;
/** After a rejection or an error, so that the status follows a correction soon. */
const RETRY_MS = 30_000;

interface Result {
  readonly dueAtMs: number;
  readonly refusal: string | null;
}

/**
 * Finds out before a disk is full whether the StorageClass allows expansion. A dry run of an expansion needs no
 * permission to read StorageClasses.
 */
export class ExpansionProbe {
  readonly #ports: ReconcilerPorts;
  /** By the uid of the PVC that stands for its class. */
  #results = new Map<string, Result>();

  constructor(ports: ReconcilerPorts) {
    this.#ports = ports;
  }

  /** The API server's message if `maxSize` is set and the class of a volume cannot expand; otherwise null. */
  async observe({ cluster, claims }: Pick<ClusterObserved, "cluster" | "claims">): Promise<string | null> {
    if (!mayGrow({ cluster })) return null;
    const bound = claims.filter(({ isPending }) => !isPending);
    const samples = new Map(bound.map((claim) => [claim.storageClass, claim]));
    const results = new Map<string, Result>();
    for (const claim of samples.values()) results.set(claim.uid, await this.#probe(cluster, claim));
    this.#results = results;
    return results.values().find(({ refusal }) => refusal !== null)?.refusal ?? null;
  }

  async #probe(cluster: ClusterResource, claim: Claim): Promise<Result> {
    const nowMs = this.#ports.clock.monotonic();
    const known = this.#results.get(claim.uid);
    if (known !== undefined && nowMs < known.dueAtMs) return known;
    const storage = quantityText(amount(claim.requested) + STEP_BYTES);
    const expansion = { spec: { resources: { requests: { storage } } } };
    const outcome = await this.#ports.kubernetes.patch(claimIdentity(cluster, claim), expansion, { isDryRun: true });
    const isAnswered = outcome.kind === "done" || outcome.kind === "refused";
    const found = outcome.kind === "refused" && lacksExpansion(outcome.message) ? outcome.message : null;
    const refusal = isAnswered ? found : (known?.refusal ?? null);
    return { dueAtMs: nowMs + (isAnswered && refusal === null ? INTERVAL_MS : RETRY_MS), refusal };
  }
}
