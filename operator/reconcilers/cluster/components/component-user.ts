import { createHash } from "node:crypto";
import type { AclRow } from "#contract/acls.ts";
import { changeOfUser, type ManagedUser } from "#contract/managed-user.ts";
import { passwordChanges, saltFrom } from "#contract/verifier.ts";
import type { ClusterControl } from "../../../ports/cluster-control.ts";
import { type Component, componentUserOf } from "../../../specs/component.ts";
import { namespaceOf } from "../../../specs/context.ts";
import type { ClusterResource } from "../../../specs/custom-resources.ts";
import { namesOf } from "../../../specs/naming.ts";
import { problemOf } from "../../admin-outcome.ts";

/** The previous password stays valid until the kubelet has updated the pod's file. */
const OVERLAP_MS = 300_000;

interface UserRequest {
  readonly control: ClusterControl;
  readonly password: string;
  readonly acls: readonly AclRow[];
  readonly nowMs: number;
}

/** The Kafka user of a console or a mirror. */
export class ComponentUser {
  /** Also the uid of the stored user's owner. It is no object's uid, so it is still valid after a restore. */
  readonly #component: Component;
  readonly #name: string;
  /** Saves hashing the password in every reconcile. */
  #hashed: { readonly password: string; readonly user: Omit<ManagedUser, "acls"> } | null = null;
  /** False once the controller has said that the user does not exist. */
  #mayExist = true;

  constructor(component: Component) {
    this.#component = component;
    this.#name = componentUserOf(component);
  }

  /** A controller that starts or recovers may have other users than its predecessor. */
  forget(): void {
    this.#mayExist = true;
  }

  /** @returns why the controller rejects the user; null if it does not. */
  async ensure(cluster: ClusterResource, { control, password, acls, nowMs }: UserRequest): Promise<string | null> {
    this.#mayExist = true;
    const stored = await control.read("user", this.#name);
    if (stored === null) return null;
    if (stored.row !== undefined && stored.row.owner?.uid !== this.#component) {
      return `Kafka user ${this.#name} exists and was not created for the ${this.#component}; delete it`;
    }
    if (this.#hashed?.password !== password) this.#hashed = { password, user: this.#userOf(cluster, password) };
    const user = { ...this.#hashed.user, acls };
    if (changeOfUser(stored, user, nowMs) === null) return null;
    const response = await control.admin({ kind: "manageUser", user, nowMs });
    // `failed`: the controller has stopped. The next reconcile asks its successor.
    const problem = response.kind === "failed" ? null : problemOf(response);
    return problem === null ? null : `Kafka user ${this.#name}: ${problem}`;
  }

  /** Removes the user and its ACLs. After a failure, the next call retries. */
  async remove(control: ClusterControl): Promise<void> {
    this.#hashed = null;
    const stored = this.#mayExist ? await control.read("user", this.#name) : null;
    if (stored === null) return;
    this.#mayExist = stored.row?.owner?.uid === this.#component;
    if (this.#mayExist) await control.admin({ kind: "removeManagedUser", name: this.#name, uid: this.#component });
  }

  #userOf(cluster: ClusterResource, password: string): Omit<ManagedUser, "acls"> {
    const { name, uid = "" } = cluster.metadata;
    // Two passwords can overlap only if they have the same salt.
    const salt = saltFrom(createHash("sha256").update(`${uid} ${this.#name}`).digest("hex"));
    const changes = passwordChanges(this.#name, password, salt);
    const owner = { namespace: namespaceOf(cluster), name: namesOf(name)[this.#component], uid: this.#component };
    return {
      name: this.#name,
      // With Delete, the operator would look for a User resource, and remove the user for lack of one.
      owner: { ...owner, deletionPolicy: "Retain" },
      verifiers: Object.fromEntries(changes.map(({ mechanism, verifier }) => [mechanism, verifier])),
      overlapMs: OVERLAP_MS,
    };
  }
}
