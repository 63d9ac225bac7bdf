import { ADMIN_USER } from "#contract/users.ts";
import type { KubernetesObject } from "../ports/kubernetes.ts";
import { secretText } from "./certificates.ts";
import { namespaceOf } from "./context.ts";
import type { ClusterResource } from "./custom-resources.ts";
import { labelsOf, namesOf, ownerOf } from "./naming.ts";

/** Whether anybody logs in. */
export const hasUsers = ({ spec: { listeners = [] } }: ClusterResource): boolean =>
  listeners.some(({ authentication }) => authentication !== undefined);

/** Its name and password. Another password written here becomes the user's. */
export const adminSecretOf = (cluster: ClusterResource, password: string): KubernetesObject => ({
  apiVersion: "v1",
  kind: "Secret",
  metadata: {
    name: namesOf(cluster.metadata.name).adminSecret,
    namespace: namespaceOf(cluster),
    labels: labelsOf(cluster.metadata.name),
    ownerReferences: [ownerOf(cluster)],
  },
  type: "kubernetes.io/basic-auth",
  stringData: { username: ADMIN_USER, password },
});

/** Null when the Secret has none. */
export function passwordIn(secret: KubernetesObject): string | null {
  return secretText(secret, "password") || null;
}
