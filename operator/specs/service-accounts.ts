import { dataOf, type KubernetesObject } from "../ports/kubernetes.ts";
import { namespaceOf } from "./context.ts";
import type { ClusterResource } from "./custom-resources.ts";
import { labelsOf, namesOf, ownerOf } from "./naming.ts";

/** Pods of the Cluster's own Kubernetes log in with the tokens of their service accounts. */
export const acceptsServiceAccounts = (cluster: ClusterResource): boolean =>
  (cluster.spec.listeners ?? []).some(({ authentication }) => authentication?.serviceAccounts !== undefined);

const KEYS = "keys.json";

/** The document with the keys of Kubernetes, for brokers: they have no right to ask the API server. */
export const accountKeysOf = (cluster: ClusterResource, document: string): KubernetesObject => ({
  apiVersion: "v1",
  kind: "ConfigMap",
  metadata: {
    name: namesOf(cluster.metadata.name).accountKeys,
    namespace: namespaceOf(cluster),
    labels: labelsOf(cluster.metadata.name),
    ownerReferences: [ownerOf(cluster)],
  },
  data: { [KEYS]: document },
});

export const accountKeysIn = (configMap: KubernetesObject | null): string | null => dataOf(configMap)[KEYS] ?? null;

const VOLUME = "account-keys";
const FOLDER = "/etc/tidemark-accounts";
export const KEYS_FILE = `${FOLDER}/${KEYS}`;
export const accountKeysMount = { name: VOLUME, mountPath: FOLDER, readOnly: true };

/** Optional: brokers start without the keys, and read them once they are there. */
export const accountKeysVolume = (cluster: ClusterResource): object => ({
  name: VOLUME,
  configMap: { name: namesOf(cluster.metadata.name).accountKeys, optional: true },
});
