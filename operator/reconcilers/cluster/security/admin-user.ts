import { createHash } from "node:crypto";
import { ADMIN_USER, scramMechanismNames } from "#contract/users.ts";
import { isPasswordOf, passwordChanges, saltFrom } from "#contract/verifier.ts";
import type { ClusterControl } from "../../../ports/cluster-control.ts";
import type { KubernetesObject } from "../../../ports/kubernetes.ts";
import { adminSecretOf, hasUsers, passwordIn } from "../../../specs/admin-user.ts";
import type { ClusterResource } from "../../../specs/custom-resources.ts";
import { CLUSTER_LABEL, namesOf } from "../../../specs/naming.ts";
import { problemOf } from "../../admin-outcome.ts";
import type { ReconcilerPorts } from "../../ports.ts";

export interface AdminUserOptions {
  readonly ports: Pick<ReconcilerPorts, "kubernetes" | "random">;
  readonly control: ClusterControl;
  /** As it was last seen; null when there is none. */
  readonly secret: KubernetesObject | null;
  /** The result of the last call; it saves hashing the password again. */
  readonly verified: VerifiedPassword | null;
}

/** A password, and the stored verifiers that it was found to match. */
export interface VerifiedPassword {
  readonly password: string;
  readonly storedKeys: string;
}

/** `secret`: the Secret, if the controller has stored its password. `failed`: one line of what is in the way. */
export type AdminUserOutcome =
  | { readonly kind: "done"; readonly verified: VerifiedPassword | null; readonly secret?: KubernetesObject }
  | { readonly kind: "failed"; readonly message: string };

/**
 * A cluster with authentication needs a first user. The operator creates a Secret with a random password, and keeps
 * the admin user's password equal to the one in that Secret.
 */
export async function ensureAdminUser(cluster: ClusterResource, options: AdminUserOptions): Promise<AdminUserOutcome> {
  const { control, verified } = options;
  if (!hasUsers(cluster)) return { kind: "done", verified: null };
  const secret = options.secret ?? (await madeSecret(cluster, options.ports));
  if (typeof secret === "string") return { kind: "failed", message: secret };
  const name = namesOf(cluster.metadata.name).adminSecret;
  if (secret.metadata.labels?.[CLUSTER_LABEL] !== cluster.metadata.name) {
    return {
      kind: "failed",
      message: `Secret ${name} already exists and does not belong to this Cluster; rename that Secret`,
    };
  }
  const password = passwordIn(secret);
  if (password === null)
    return { kind: "failed", message: `Secret ${name} has no password; set one, or delete the Secret` };
  // What the controller stores decides, not what it was sent: a recovery replaces its users with those of the brokers.
  const held = await control.read("user", ADMIN_USER);
  if (held === null) return { kind: "done", verified };
  const verifiers = held.row?.verifiers ?? {};
  const storedKeys = scramMechanismNames.map((mechanism) => verifiers[mechanism]?.storedKey).join();
  const isVerified = verified?.password === password && verified.storedKeys === storedKeys;
  // A restored Secret has a new uid. The stored salt stays while the password matches, so clients stay connected.
  if (isVerified || isPasswordOf(verifiers, password))
    return { kind: "done", verified: { password, storedKeys }, secret };
  const salt = saltFrom(
    createHash("sha256")
      .update(secret.metadata.uid ?? "")
      .digest("hex"),
  );
  const changes = passwordChanges(ADMIN_USER, password, salt);
  const problem = problemOf(await control.admin({ kind: "alterUsers", changes }));
  return problem === null
    ? { kind: "done", verified: null, secret }
    : { kind: "failed", message: `user ${ADMIN_USER}: ${problem}` };
}

/** The Secret; or why it cannot be made. */
async function madeSecret(
  cluster: ClusterResource,
  { kubernetes, random }: AdminUserOptions["ports"],
): Promise<KubernetesObject | string> {
  const wanted = adminSecretOf(cluster, random.id());
  const outcome = await kubernetes.create(wanted);
  const { name, namespace = "" } = wanted.metadata;
  // There already, though the watch has not told yet.
  const made = outcome.kind === "conflict" ? await kubernetes.get({ kind: "Secret", namespace, name }) : outcome;
  return made.kind === "done" ? made.value : made.message;
}
