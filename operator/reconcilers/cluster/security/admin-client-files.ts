import { bindingFiles } from "#contract/client-access.ts";
import { ADMIN_USER } from "#contract/users.ts";
import { type Kubernetes, type KubernetesObject, objectNameOf } from "../../../ports/kubernetes.ts";
import { passwordIn } from "../../../specs/admin-user.ts";
import type { ClusterResource } from "../../../specs/custom-resources.ts";
import { listenerAccessOf } from "../../../specs/listener-access.ts";
import { namesOf } from "../../../specs/naming.ts";
import { isSecurityKnown } from "../../../specs/secured-cluster.ts";
import { clientFileChanges } from "../../../specs/user-secret.ts";
import type { Caches } from "../../caches.ts";
import { awaitsCaCertificate } from "../../conditions.ts";

interface ClientFilesOptions {
  readonly kubernetes: Kubernetes;
  readonly caches: Caches;
  /** The Secret `NAME-admin`, whose password the controller has stored. */
  readonly secret: KubernetesObject;
}

/** External Secrets sets it also where it sets no owner. */
const EXTERNAL_SECRETS_LABEL = "reconcile.external-secrets.io/managed";

/** A controller that manages the Secret would revert each write, in an endless loop. */
const isWritable = ({ immutable, metadata: { labels = {}, ownerReferences = [] } }: KubernetesObject): boolean =>
  immutable !== true && !(EXTERNAL_SECRETS_LABEL in labels) && ownerReferences.every(({ kind }) => kind === "Cluster");

/**
 * Gives the admin's Secret the client files of a User's Secret.
 * @param cluster  as it was applied, without the defaults of its security level.
 * @returns why the API server rejected the change, or null.
 */
export async function writeAdminClientFiles(
  cluster: ClusterResource,
  { kubernetes, caches, secret }: ClientFilesOptions,
): Promise<string | null> {
  const { namespace, name } = objectNameOf(cluster);
  const isKnown = isSecurityKnown(cluster) && !caches.unsyncedIn(namespace).includes("ConfigMap");
  if (!isKnown || !isWritable(secret)) return null;
  const access = listenerAccessOf(cluster, {
    trust: caches.get("ConfigMap", { namespace, name: namesOf(name).trust }),
  });
  const [mechanism, password] = [access?.mechanisms[0], passwordIn(secret)];
  if (access === null || mechanism === undefined || password === null) return null;
  if (awaitsCaCertificate(cluster, access)) return null;
  const files = bindingFiles({ ...access, login: { mechanism, username: ADMIN_USER, password } });
  // Only an administrator changes the password, perhaps since the Secret was read.
  const { password: _, ...data } = clientFileChanges(secret, files);
  if (Object.keys(data).length === 0) return null;
  const reference = { kind: "Secret", ...objectNameOf(secret), uid: secret.metadata.uid ?? "" } as const;
  const outcome = await kubernetes.patch(reference, { data });
  if (outcome.kind !== "refused") return null;
  return `The client files in Secret ${reference.name} cannot be written: ${outcome.message}`;
}
