import type { ResourceOwner } from "#contract/resource-owner.ts";
import { type KubernetesObject, objectKey, objectNameIn, objectNameOf } from "../../ports/kubernetes.ts";
import { clusterIn, isPaused, type UserResource } from "../../specs/custom-resources.ts";
import { Absences, CONFIRM_MS } from "../absences.ts";
import { problemOf } from "../admin-outcome.ts";
import type { Caches } from "../caches.ts";
import type { Claims } from "../claims.ts";
import { isBound, lineageOf } from "../ownership.ts";
import type { ReconcilerPorts } from "../ports.ts";
import type { Reconciled } from "../work-queue.ts";
import { isRenamed } from "./user-ownership.ts";

const RESYNC_MS = 30_000;
/** How long a renamed User has to take over the user. A User that cannot be applied must not keep old access alive. */
const HAND_OVER_MS = 30_000;

/** Removes the users of deleted Users, with their ACLs. Retained users and restored users stay. */
export class UserOwners {
  readonly #ports: ReconcilerPorts;
  readonly #caches: Caches;
  readonly #names: Claims<UserResource>;
  readonly #absences: Absences;

  /** @param links  `namespaces`: those that this operator serves; empty: all. */
  constructor(
    ports: ReconcilerPorts,
    links: { caches: Caches; names: Claims<UserResource>; namespaces: readonly string[] },
  ) {
    this.#ports = ports;
    this.#caches = links.caches;
    this.#names = links.names;
    this.#absences = new Absences(ports, { kind: "User", namespaces: links.namespaces });
  }

  /** Looks at every user of one cluster. */
  async reconcile(key: string): Promise<Reconciled> {
    const name = objectNameIn(key);
    const { clusters, users } = this.#caches;
    const areRead = clusters.isSyncedIn(name.namespace) && users.isSyncedIn(name.namespace);
    if (!areRead) return { requeueAfterMs: CONFIRM_MS, hasFailed: false };
    const cluster = clusterIn(clusters.get(name));
    if (cluster === null) return { requeueAfterMs: null, hasFailed: false };
    let requeueAfterMs = RESYNC_MS;
    if (isPaused(cluster)) return { requeueAfterMs, hasFailed: false };
    let hasFailed = false;
    const control = this.#ports.controls.get(name);
    const rows = (await control?.read("ownedUsers")) ?? [];
    const lineage = control === null ? null : await lineageOf(cluster, control);
    if (lineage === null) return { requeueAfterMs, hasFailed };
    for (const row of rows) {
      const { owner } = row;
      if (owner.deletionPolicy === "Retain" || !isBound(owner, lineage) || this.#isThere(owner)) {
        this.#absences.forget(`${key} ${row.name}`);
        continue;
      }
      const outcome = await this.#look(cluster, row.name, owner);
      if (outcome === "later") requeueAfterMs = CONFIRM_MS;
      if (outcome === "failed") hasFailed = true;
    }
    return { requeueAfterMs, hasFailed };
  }

  #isThere({ namespace, name, uid }: ResourceOwner): boolean {
    return this.#caches.users.get({ namespace, name })?.metadata.uid === uid;
  }

  async #look(resource: KubernetesObject, name: string, owner: ResourceOwner): Promise<"done" | "later" | "failed"> {
    const cluster = objectNameOf(resource);
    const isAwaited = this.#names.ofName(cluster, name).some((user) => isRenamed(user, owner));
    // Until its namespace is listed, a renamed User may be missing from the cache.
    const forMs = isAwaited || !this.#caches.users.isSyncedIn(owner.namespace) ? HAND_OVER_MS : CONFIRM_MS;
    // The name of a user of another cluster may be the same.
    const found = await this.#absences.look(`${objectKey(cluster)} ${name}`, owner, { cluster: resource, forMs });
    if (found !== "gone") return found === "later" ? "later" : "done";
    const control = this.#ports.controls.get(cluster);
    if (control === null) return "failed";
    const problem = problemOf(await control.admin({ kind: "removeManagedUser", name, uid: owner.uid }));
    const where = { cluster: objectKey(cluster), user: name, resource: objectKey(owner) };
    if (problem !== null) {
      this.#ports.logger.warn("failed to clean up the user of a deleted User", { ...where, why: problem });
      return "failed";
    }
    this.#ports.logger.info("user deleted: its User resource was deleted", where);
    return "done";
  }
}
