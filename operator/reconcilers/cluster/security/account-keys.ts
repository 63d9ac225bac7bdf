import { objectNameOf } from "../../../ports/kubernetes.ts";
import { type ClusterResource, isPaused } from "../../../specs/custom-resources.ts";
import { namesOf } from "../../../specs/naming.ts";
import { acceptsServiceAccounts, accountKeysIn, accountKeysOf } from "../../../specs/service-accounts.ts";
import type { Caches } from "../../caches.ts";
import type { ReconcilerPorts } from "../../ports.ts";

/** Kubernetes publishes a new key well before it signs with it. */
const KEPT_MS = 300_000;
/** What was refused is asked for again before long: somebody may have given the right meanwhile. */
const RETRY_MS = 15_000;
/** What is said of a refusal begins with it. */
const ASKED = "public keys of service accounts";

/** Hands the keys by which tokens of service accounts are checked to the brokers of one Cluster. */
export class AccountKeys {
  readonly #ports: ReconcilerPorts;
  readonly #caches: Caches;
  readonly #refusals: Map<string, string>;
  /** Before this nothing is asked anew. */
  #dueMs = Number.NEGATIVE_INFINITY;
  #document: string | null = null;

  /** @param refusals  what the API server refused, by what was asked. */
  constructor(ports: ReconcilerPorts, caches: Caches, refusals: Map<string, string>) {
    this.#ports = ports;
    this.#caches = caches;
    this.#refusals = refusals;
  }

  async ensure(cluster: ClusterResource): Promise<void> {
    if (!acceptsServiceAccounts(cluster)) return void this.#refusals.delete(ASKED);
    const { namespace, name } = objectNameOf(cluster);
    if (isPaused(cluster) || this.#caches.unsyncedIn(namespace).includes("ConfigMap")) return;
    await this.#read();
    const known = this.#caches.get("ConfigMap", { namespace, name: namesOf(name).accountKeys });
    if (this.#document === null || this.#document === accountKeysIn(known)) return;
    this.#note(await this.#ports.kubernetes.apply(accountKeysOf(cluster, this.#document)));
  }

  async #read(): Promise<void> {
    const nowMs = this.#ports.clock.monotonic();
    if (nowMs < this.#dueMs) return;
    const outcome = await this.#ports.kubernetes.accountKeys();
    if (outcome.kind === "done") this.#document = outcome.value;
    this.#note(outcome);
    this.#dueMs = nowMs + (outcome.kind === "done" ? KEPT_MS : RETRY_MS);
  }

  #note(outcome: { readonly kind: string; readonly message?: string }): void {
    if (outcome.kind === "done") this.#refusals.delete(ASKED);
    else this.#refusals.set(ASKED, outcome.message ?? outcome.kind);
  }
}
