import { quantityText } from "../../../resources/quantity.ts";
import type { ReconcilerPorts } from "../../ports.ts";
import { claimIdentity } from "../actions/actions.ts";
import { lacksExpansion } from "../actions/refusals.ts";
import { mayGrow } from "../plans/growth-plan.ts";
import { amount } from "../plans/storage-plan.ts";
import type { ClusterObserved } from "./cluster-observed.ts";

/** So small that no size limit rejects the request before its class is checked. */
const STEP_BYTES = 2 ** 20;
const INTERVAL_MS = 600_000;
/** After a rejection or an error, so that the status follows a correction soon. */
const RETRY_MS = 30_000;

/**
 * Finds out before a disk is full whether the StorageClass allows expansion. A dry run of an expansion needs no
 * permission to read StorageClasses.
 */
export class ExpansionProbe {
  readonly #ports: ReconcilerPorts;
  #last: { readonly uid: string; readonly dueAtMs: number; readonly refusal: string | null } | null = null;

  constructor(ports: ReconcilerPorts) {
    this.#ports = ports;
  }

  /** The API server's message if `maxSize` is set and the class cannot expand; otherwise null. */
  async observe({ cluster, claims }: Pick<ClusterObserved, "cluster" | "claims">): Promise<string | null> {
    if (!mayGrow({ cluster })) return null;
    const claim = claims.find(({ isPending }) => !isPending);
    if (claim === undefined) return null;
    const nowMs = this.#ports.clock.monotonic();
    const known = this.#last?.uid === claim.uid ? this.#last : null;
    if (known !== null && nowMs < known.dueAtMs) return known.refusal;
    const storage = quantityText(amount(claim.requested) + STEP_BYTES);
    const expansion = { spec: { resources: { requests: { storage } } } };
    const outcome = await this.#ports.kubernetes.patch(claimIdentity(cluster, claim), expansion, { isDryRun: true });
    const isAnswered = outcome.kind === "done" || outcome.kind === "refused";
    const found = outcome.kind === "refused" && lacksExpansion(outcome.message) ? outcome.message : null;
    const refusal = isAnswered ? found : (known?.refusal ?? null);
    this.#last = {
      uid: claim.uid,
      dueAtMs: nowMs + (isAnswered && refusal === null ? INTERVAL_MS : RETRY_MS),
      refusal,
    };
    return refusal;
  }
}
