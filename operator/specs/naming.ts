import type { V1OwnerReference } from "@kubernetes/client-node";
import type { KubernetesObject } from "../ports/kubernetes.ts";

export const CLUSTER_LABEL = "tidemark.dev/cluster";
export const BROKER_LABEL = "tidemark.dev/broker-id";
/** Of the desired object: what was asked for last, so that a field we no longer name is noticed. */
export const SPEC_HASH_ANNOTATION = "tidemark.dev/spec-hash";
/** On the pod template: changes with every setting that brokers read at their start only. */
export const CONFIG_HASH_ANNOTATION = "tidemark.dev/config-hash";
export const RESTART_ANNOTATION = "tidemark.dev/restarted-at";
/** Set on the StatefulSet's pod template by `kubectl rollout restart`. */
export const KUBECTL_RESTART_ANNOTATION = "kubectl.kubernetes.io/restartedAt";
/** On a Cluster: a new value restarts the Cluster's controller. */
export const RESTART_CONTROLLER_ANNOTATION = "tidemark.dev/restart-controller";
export const PAUSE_ANNOTATION = "tidemark.dev/pause-reconciliation";
export const REPLACE_ANNOTATION = "tidemark.dev/replace-broker";
/** On a Cluster: the nodes whose local volumes are to be replaced, separated by commas. */
export const RETIRE_ANNOTATION = "tidemark.dev/retire-nodes";
/** On the PVC of a temporary broker: a hash of the Cluster's settings for which it was created, or `resized`. */
export const TEMPORARY_ANNOTATION = "tidemark.dev/temporary";
export const RECOVER_ANNOTATION = "tidemark.dev/recover-metadata";
/** On a Cluster: resumes retention if the value is `ClusterOverview.pausedTopicsHash`. */
export const RESUME_RETENTION_ANNOTATION = "tidemark.dev/resume-retention";
/** On the StatefulSet: the template before this one, as JSON, for when the first broker does not come back. */
export const PREVIOUS_TEMPLATE_ANNOTATION = "tidemark.dev/previous-template";
/** On the StatefulSet: hash of a template with which the first broker did not come back. */
export const FAILED_TEMPLATE_ANNOTATION = "tidemark.dev/failed-template";
/** On the StatefulSet: which disk was given up, and the uid of its claim. */
export const REPLACED_ANNOTATION = "tidemark.dev/replaced";
/** On the StatefulSet: hash of the template that was asked for last. */
export const TEMPLATE_HASH_ANNOTATION = "tidemark.dev/template-hash";
/* On the StatefulSet: values as the operator requested them. An admission policy may have rewritten the stored ones. */
export const REQUESTED_IMAGE_ANNOTATION = "tidemark.dev/requested-image";
export const PREVIOUS_IMAGE_ANNOTATION = "tidemark.dev/previous-image";
/** The size and the StorageClass of the PVC template, separated by a space. */
export const REQUESTED_STORAGE_ANNOTATION = "tidemark.dev/requested-storage";
/** On the ConfigMap: the settings found valid so far, as JSON, for when one of them turns invalid. */
export const ACCEPTED_CONFIG_ANNOTATION = "tidemark.dev/accepted-config";
/** On the ConfigMap: the applied listeners, as JSON. They are served until new listeners have addresses. */
export const ACCEPTED_LISTENERS_ANNOTATION = "tidemark.dev/accepted-listeners";
/** On the ConfigMap: the applied `spec.http`, as JSON. It is kept as long as the applied listeners. */
export const ACCEPTED_HTTP_ANNOTATION = "tidemark.dev/accepted-http";
/** On the ConfigMap: the `spec.restore` that brokers have, as JSON, for when it is removed too early. */
export const ACCEPTED_RESTORE_ANNOTATION = "tidemark.dev/accepted-restore";
/** On the ConfigMap: keys of the running brokers' configuration that this Cluster set. */
export const DYNAMIC_CONFIG_ANNOTATION = "tidemark.dev/dynamic-config";

/** On a User: another value asks for another password. On its Secret: the value that was followed last. */
export const RENEW_PASSWORD_ANNOTATION = "tidemark.dev/renew-password";
/** On a User's Secret: the labels and annotations that the User asked for last, as JSON. */
export const SECRET_METADATA_ANNOTATION = "tidemark.dev/secret-metadata";

/** On PVCs and the claim template: the keys of `pvcLabels` and `pvcAnnotations` and a hash, as JSON. */
export const PVC_METADATA_ANNOTATION = "tidemark.dev/pvc-metadata";
/** On claims: whose data they hold, for when all else of a cluster is gone. */
export const CLUSTER_ID_ANNOTATION = "tidemark.dev/cluster-id";

/** On a Cluster: the id of a backup that must not be restored. A new cluster's own id skips the search for one. */
export const IGNORE_BACKUP_ANNOTATION = "tidemark.dev/ignore-backup";
/** On claims: a hash of the `spec.restore` that created their data. */
export const RESTORED_FROM_ANNOTATION = "tidemark.dev/restored-from";

/** On Services: the class of load balancers that was asked for, which cannot change on them. */
export const BALANCER_CLASS_ANNOTATION = "tidemark.dev/load-balancer-class";
/** On Services: the `loadBalancerSourceRanges` that an operator up to 0.7.0 retains with a second field manager. */
export const SOURCE_RANGES_ANNOTATION = "tidemark.dev/retained-source-ranges";

/** On claims: the storage class that was asked for; "" for the namespace's default. */
export const STORAGE_CLASS_ANNOTATION = "tidemark.dev/storage-class";

/** On the Secret with the token: `spec.security` of a Cluster that does not say it, as it was chosen at its making. */
export const SECURITY_ANNOTATION = "tidemark.dev/security";
/** On the Secret with the token: the `SecurityRecord`, as JSON. No release rewrites that Secret. */
export const SECURITY_RECORD_ANNOTATION = "tidemark.dev/required-security";
/** On pods: version of the listeners' certificates. The kubelet brings a changed Secret at once when a pod changes. */
export const CERTIFICATES_ANNOTATION = "tidemark.dev/listener-certificates";

const MANAGER = "tidemark-operator";

/** Names of everything that one Cluster has. */
export const namesOf = (cluster: string) => ({
  statefulSet: `${cluster}-broker`,
  placeholder: `${cluster}-placeholder`,
  headless: `${cluster}-brokers`,
  bootstrap: `${cluster}-bootstrap`,
  http: `${cluster}-http`,
  /** Every object of the web console. */
  console: `${cluster}-console`,
  /** Every object of the mirror; its Deployments have the shard's number appended. */
  mirror: `${cluster}-mirror`,
  configMap: `${cluster}-config`,
  secret: `${cluster}-internal-token`,
  certificate: `${cluster}-internal-tls`,
  authority: `${cluster}-internal-authority`,
  listenerCertificates: `${cluster}-listener-tls`,
  listenerAuthority: `${cluster}-listener-authority`,
  /** Of cert-manager's Certificate for a listener, and of the Secret that it fills. */
  issued: (listener: string) => `${cluster}-tls-${listener}`,
  adminSecret: `${cluster}-admin`,
  /** ConfigMap with the limits and usage of all tenants. */
  tenants: `${cluster}-tenant-usage`,
  /** ConfigMap with the public keys of service accounts. */
  accountKeys: `${cluster}-account-keys`,
  /** Secret with the authority that signs certificates of clients. */
  clientAuthority: `${cluster}-client-authority`,
  /** ConfigMap with the authorities that clients trust. */
  trust: `${cluster}-ca`,
  serviceAccount: `${cluster}-broker`,
  disruptionBudget: cluster,
  /** A Cluster's name has no dot, so this is not the PodDisruptionBudget of another Cluster. */
  retirementBudget: `${cluster}.retiring`,
  networkPolicy: `${cluster}-broker`,
  podMonitor: cluster,
  pod: (ordinal: number) => `${cluster}-broker-${ordinal}`,
  claim: (ordinal: number) => `data-${cluster}-broker-${ordinal}`,
  listener: (listener: string) => `${cluster}-bootstrap-${listener}`,
  brokerListener: (listener: string, ordinal: number) => `${cluster}-broker-${ordinal}-${listener}`,
});

/** All DNS names of a Service, or with "*." in front, of all pods behind a headless Service. */
export const serviceHostsOf = (name: string, { namespace, domain }: { namespace: string; domain: string }) => [
  ...(name.startsWith("*.") ? [] : [name]),
  `${name}.${namespace}`,
  `${name}.${namespace}.svc`,
  `${name}.${namespace}.svc.${domain}`,
];

/** What selects this cluster's broker pods. Never changes: selectors cannot. */
export const selectorOf = (cluster: string): Record<string, string> => ({
  "app.kubernetes.io/name": "tidemark",
  "app.kubernetes.io/instance": cluster,
  "app.kubernetes.io/component": "broker",
});

/** Labels of everything that belongs to a cluster. */
export const labelsOf = (cluster: string): Record<string, string> => ({
  ...selectorOf(cluster),
  "app.kubernetes.io/part-of": "tidemark",
  "app.kubernetes.io/managed-by": MANAGER,
  [CLUSTER_LABEL]: cluster,
});

/** Argo CD tracks applications by it. */
export const INSTANCE_LABEL = "app.kubernetes.io/instance";

/**
 * Labels of what may outlive its Cluster and so has no owner. Argo CD takes an object without an owner whose instance
 * label is an application's name for a part of that application, and prunes it: these have none.
 */
export function retainedLabelsOf(cluster: string): Record<string, string> {
  const { [INSTANCE_LABEL]: _, ...labels } = labelsOf(cluster);
  return labels;
}

/** Labels by which the operator finds what it made. */
export const MANAGED_LABELS: Readonly<Record<string, string>> = { "app.kubernetes.io/managed-by": MANAGER };

export function ownerOf(object: KubernetesObject): V1OwnerReference {
  const { apiVersion, kind, metadata } = object;
  return { apiVersion, kind, name: metadata.name, uid: metadata.uid ?? "", controller: true };
}

/** Broker id of a pod or claim of this cluster by its name's ordinal; null when it is not one. */
export function ordinalOf(name: string): number | null {
  const digits = /-(\d+)$/.exec(name)?.[1];
  return digits === undefined ? null : Number(digits);
}
