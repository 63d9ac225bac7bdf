import { processHostOf } from "#contract/process-host.ts";
import type { CertificateFiles } from "../ports/certificate-issuer.ts";
import { dataOf, type KubernetesObject } from "../ports/kubernetes.ts";
import { namespaceOf } from "./context.ts";
import type { ClusterResource } from "./custom-resources.ts";
import { retainedLabelsOf, namesOf, ownerOf } from "./naming.ts";
import { isDeletedWithCluster } from "./stateful-set.ts";

export const base64 = (text: string): string => Buffer.from(text).toString("base64");

/** Text under a key of a Secret; null without it. */
export function secretText(secret: KubernetesObject | null, key: string): string | null {
  const value = dataOf(secret)[key];
  return value === undefined ? null : Buffer.from(value, "base64").toString("utf8");
}

const AUTHORITIES_KEY = "authorities.pem";

export const casInSecret = (secret: KubernetesObject | null): string | null => secretText(secret, AUTHORITIES_KEY);

/** Like the token, it outlives the Cluster with its data: clients of a restored Cluster then still trust it. */
export const retainedMetadata = (cluster: ClusterResource, name: string): KubernetesObject["metadata"] => ({
  name,
  namespace: namespaceOf(cluster),
  labels: retainedLabelsOf(cluster.metadata.name),
  ...(isDeletedWithCluster(cluster) ? { ownerReferences: [ownerOf(cluster)] } : {}),
});

/** Authorities with their private keys, under the name of such a Secret. */
export const caSecretOf = (cluster: ClusterResource, name: string, authorities: string): KubernetesObject => ({
  apiVersion: "v1",
  kind: "Secret",
  metadata: retainedMetadata(cluster, name),
  type: "Opaque",
  data: { [AUTHORITIES_KEY]: base64(authorities) },
});

export function certificateInSecret(secret: KubernetesObject | null): CertificateFiles | null {
  const [chain, key, authorities] = ["tls.crt", "tls.key", "ca.crt"].map((name) => secretText(secret, name));
  const isWhole = typeof chain === "string" && typeof key === "string" && typeof authorities === "string";
  return isWhole ? { chain, key, authorities } : null;
}

/** The certificate of all brokers of a cluster. */
export const certificateSecretOf = (
  cluster: ClusterResource,
  { chain, key, authorities }: CertificateFiles,
): KubernetesObject => ({
  apiVersion: "v1",
  kind: "Secret",
  metadata: retainedMetadata(cluster, namesOf(cluster.metadata.name).certificate),
  type: "kubernetes.io/tls",
  data: { "tls.crt": base64(chain), "tls.key": base64(key), "ca.crt": base64(authorities) },
});

/** The host name by which processes of a Cluster verify each other. */
export const clusterHostOf = ({ namespace, name }: { readonly namespace: string; readonly name: string }): string =>
  processHostOf(`${name}.${namespace}`);
