import { createHash } from "node:crypto";
import { type AclRow, CLUSTER_NAME, EVERY_HOST, EVERY_NAME, type Operation } from "#contract/acls.ts";
import { SAMPLER_USER } from "#contract/console-settings.ts";
import { changeOfUser, type ManagedUser } from "#contract/managed-user.ts";
import { principalOf } from "#contract/users.ts";
import { passwordChanges, saltFrom } from "#contract/verifier.ts";
import type { ClusterControl } from "../../../ports/cluster-control.ts";
import { namespaceOf } from "../../../specs/context.ts";
import type { ClusterResource } from "../../../specs/custom-resources.ts";
import { namesOf } from "../../../specs/naming.ts";
import { problemOf } from "../../admin-outcome.ts";

/** Marks the stored user as the console's. It is no object's uid, so it is still valid after a restore. */
const OWNER_UID = "console";
/** The previous password stays valid until the kubelet has updated the pod's file. */
const OVERLAP_MS = 300_000;

const acls = (resourceType: AclRow["resourceType"], permission: AclRow["permission"], operations: Operation[]) =>
  operations.map(
    (operation): AclRow => ({
      resourceType,
      resourceName: resourceType === "CLUSTER" ? CLUSTER_NAME : EVERY_NAME,
      patternType: "LITERAL",
      principal: principalOf(SAMPLER_USER),
      host: EVERY_HOST,
      operation,
      permission,
    }),
  );

/** The DENY entries keep ACLs for User:* from allowing more. */
const samplerAcls = (): AclRow[] => [
  ...acls("TOPIC", "ALLOW", ["DESCRIBE", "DESCRIBE_CONFIGS"]),
  ...acls("GROUP", "ALLOW", ["DESCRIBE"]),
  ...acls("CLUSTER", "ALLOW", ["DESCRIBE"]),
  ...acls("TOPIC", "DENY", ["READ", "WRITE", "CREATE", "DELETE", "ALTER", "ALTER_CONFIGS"]),
  ...acls("GROUP", "DENY", ["READ", "DELETE", "ALTER_CONFIGS"]),
  ...acls("CLUSTER", "DENY", ["CREATE", "DELETE", "ALTER", "ALTER_CONFIGS", "CLUSTER_ACTION", "IDEMPOTENT_WRITE"]),
  ...acls("TRANSACTIONAL_ID", "DENY", ["ALL"]),
];

function samplerOf(cluster: ClusterResource, password: string): ManagedUser {
  const { name, uid = "" } = cluster.metadata;
  // Two passwords can overlap only if they have the same salt.
  const salt = saltFrom(createHash("sha256").update(`${uid} ${SAMPLER_USER}`).digest("hex"));
  const changes = passwordChanges(SAMPLER_USER, password, salt);
  return {
    name: SAMPLER_USER,
    // With Delete, the operator would look for a User resource, and remove the user for lack of one.
    owner: { namespace: namespaceOf(cluster), name: namesOf(name).console, uid: OWNER_UID, deletionPolicy: "Retain" },
    verifiers: Object.fromEntries(changes.map(({ mechanism, verifier }) => [mechanism, verifier])),
    acls: samplerAcls(),
    overlapMs: OVERLAP_MS,
  };
}

/** The Kafka user with which the console samples history. It may only describe. */
export class SamplerUser {
  /** Saves hashing the password in every reconcile. */
  #desired: { readonly password: string; readonly user: ManagedUser } | null = null;
  /** False once the controller has said that the user does not exist. */
  #mayExist = true;

  /** A controller that starts or recovers may have other users than its predecessor. */
  forget(): void {
    this.#mayExist = true;
  }

  /** @returns why the controller rejects the user; null if it does not. */
  async ensure(
    cluster: ClusterResource,
    { control, password, nowMs }: { control: ClusterControl; password: string; nowMs: number },
  ): Promise<string | null> {
    this.#mayExist = true;
    const stored = await control.read("user", SAMPLER_USER);
    if (stored === null) return null;
    if (stored.row !== undefined && stored.row.owner?.uid !== OWNER_UID) {
      return `Kafka user ${SAMPLER_USER} exists and was not created for the console; delete it`;
    }
    if (this.#desired?.password !== password) this.#desired = { password, user: samplerOf(cluster, password) };
    const { user } = this.#desired;
    if (changeOfUser(stored, user, nowMs) === null) return null;
    const response = await control.admin({ kind: "manageUser", user, nowMs });
    // `failed`: the controller has stopped. The next reconcile asks its successor.
    const problem = response.kind === "failed" ? null : problemOf(response);
    return problem === null ? null : `Kafka user ${SAMPLER_USER}: ${problem}`;
  }

  /** Removes the user and its ACLs. After a failure, the next call retries. */
  async remove(control: ClusterControl): Promise<void> {
    this.#desired = null;
    const stored = this.#mayExist ? await control.read("user", SAMPLER_USER) : null;
    if (stored === null) return;
    this.#mayExist = stored.row?.owner?.uid === OWNER_UID;
    if (this.#mayExist) await control.admin({ kind: "removeManagedUser", name: SAMPLER_USER, uid: OWNER_UID });
  }
}
