import type { ResourceOwner } from "#contract/resource-owner.ts";
import {
  type KubernetesObject,
  type ObjectName,
  objectKey,
  objectNameIn,
  objectNameOf,
} from "../../ports/kubernetes.ts";
import { type ClusterResource, isPaused, type UserResource } from "../../specs/custom-resources.ts";
import { Absences, CONFIRM_MS } from "../absences.ts";
import { problemOf } from "../admin-outcome.ts";
import type { Caches } from "../caches.ts";
import type { Claims } from "../claims.ts";
import { isAllowed, mayBeAllowed, selectorOf } from "../cluster-reference.ts";
import { isBound, isRemovalConfirmed, lineageOf } from "../ownership.ts";
import type { ReconcilerPorts } from "../ports.ts";
import { clusterWithLimits } from "../recorded-security.ts";
import type { Reconciled } from "../work-queue.ts";
import { isRenamed } from "./user-ownership.ts";

const RESYNC_MS = 30_000;
/** How long a renamed User has to take over the user. A User that cannot be applied must not keep old access alive. */
const HAND_OVER_MS = 30_000;

type Outcome = "done" | "later" | "failed";

interface OwnedUser {
  readonly name: string;
  readonly owner: ResourceOwner;
}

/**
 * Removes the users of deleted Users, with their ACLs. Retained users and restored users stay until their namespace is
 * removed from the Cluster's `allowedNamespaces`. With a selector, this class revokes the users of existing Users too,
 * because it knows which namespaces were allowed since the last restore.
 */
export class UserOwners {
  readonly #ports: ReconcilerPorts;
  readonly #caches: Caches;
  readonly #names: Claims<UserResource>;
  readonly #absences: Absences;
  /** By Cluster: the owners' namespaces that this process has seen allowed in the current lineage. */
  readonly #onceAllowed = new Map<string, { readonly lineage: string; readonly namespaces: ReadonlySet<string> }>();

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
    const { clusters, users, selections } = this.#caches;
    const areRead = clusters.isSyncedIn(name.namespace) && users.isSyncedIn(name.namespace);
    if (!areRead || selections.isListing(name)) return { requeueAfterMs: CONFIRM_MS, hasFailed: false };
    const cluster = clusterWithLimits(this.#caches, name);
    if (cluster === null) {
      this.#onceAllowed.delete(key);
      this.#absences.endPass(key);
      return { requeueAfterMs: null, hasFailed: false };
    }
    let requeueAfterMs = RESYNC_MS;
    if (isPaused(cluster)) return { requeueAfterMs, hasFailed: false };
    let hasFailed = false;
    const control = this.#ports.controls.get(name);
    const rows = (await control?.read("ownedUsers")) ?? null;
    const lineage = control === null ? null : await lineageOf(cluster, control);
    if (rows === null || lineage === null) return { requeueAfterMs, hasFailed };
    const onceAllowed = this.#noteAllowed(cluster, { rows, lineage });
    for (const row of rows) {
      const { owner } = row;
      // The namespace of an unbound owner may be the Cluster's former one, or a tenant that has yet to be allowed.
      const wasAllowed = isBound(owner, lineage) || onceAllowed.has(owner.namespace);
      const isRevoked = wasAllowed && !mayBeAllowed(cluster, owner.namespace);
      const isKept = owner.deletionPolicy === "Retain" || !isBound(owner, lineage);
      const isLeftToUser = this.#isThere(owner) && !(isRevoked && selectorOf(cluster) !== undefined);
      if ((isKept && !isRevoked) || isLeftToUser) {
        this.#absences.forget(`${key} ${row.name}`);
        continue;
      }
      const outcome = await (isRevoked ? this.#revoke(cluster, row) : this.#look(cluster, row));
      if (outcome === "later") requeueAfterMs = CONFIRM_MS;
      if (outcome === "failed") hasFailed = true;
    }
    this.#absences.endPass(key);
    return { requeueAfterMs, hasFailed };
  }

  #isThere({ namespace, name, uid }: ResourceOwner): boolean {
    return this.#caches.users.get({ namespace, name })?.metadata.uid === uid;
  }

  #noteAllowed(
    cluster: ClusterResource,
    { rows, lineage }: { rows: readonly OwnedUser[]; lineage: string },
  ): ReadonlySet<string> {
    const key = objectKey(objectNameOf(cluster));
    const known = this.#onceAllowed.get(key);
    const wasAllowed = (namespace: string): boolean =>
      isAllowed(cluster, namespace) || (known?.lineage === lineage && known.namespaces.has(namespace));
    const namespaces = new Set(rows.map(({ owner }) => owner.namespace).filter(wasAllowed));
    this.#onceAllowed.set(key, { lineage, namespaces });
    return namespaces;
  }

  /** No Secret can bring this user's password back, so the API server must confirm the cached spec and labels. */
  async #revoke(cluster: ClusterResource, user: OwnedUser): Promise<Outcome> {
    if (!(await isRemovalConfirmed(this.#ports.kubernetes, cluster, user.owner.namespace))) return "failed";
    return this.#remove(objectNameOf(cluster), user, "user deleted: its namespace is no longer allowed");
  }

  async #look(resource: KubernetesObject, { name, owner }: OwnedUser): Promise<Outcome> {
    const cluster = objectNameOf(resource);
    const isAwaited = this.#names.ofName(cluster, name).some((user) => isRenamed(user, owner));
    // Until its namespace is listed, a renamed User may be missing from the cache.
    const forMs = isAwaited || !this.#caches.users.isSyncedIn(owner.namespace) ? HAND_OVER_MS : CONFIRM_MS;
    // The name of a user of another cluster may be the same.
    const found = await this.#absences.look(`${objectKey(cluster)} ${name}`, owner, { cluster: resource, forMs });
    if (found !== "gone") return found === "later" ? "later" : "done";
    return this.#remove(cluster, { name, owner }, "user deleted: its User resource was deleted");
  }

  async #remove(cluster: ObjectName, { name, owner }: OwnedUser, logMessage: string): Promise<Outcome> {
    const control = this.#ports.controls.get(cluster);
    if (control === null) return "failed";
    const problem = problemOf(await control.admin({ kind: "removeManagedUser", name, uid: owner.uid }));
    const where = { cluster: objectKey(cluster), user: name, resource: objectKey(owner) };
    if (problem !== null) {
      this.#ports.logger.warn("failed to clean up the user of a deleted User", { ...where, why: problem });
      return "failed";
    }
    this.#ports.logger.info(logMessage, where);
    return "done";
  }
}
