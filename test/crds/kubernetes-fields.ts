/** Fields whose types Kubernetes or an RFC documents completely. */
export const STANDARD_TYPES: ReadonlySet<string> = new Set([
  "jwks",
  "conditions",
  "namespaceSelector",
  "podSelector",
  "affinity",
  "tolerations",
  "topologySpreadConstraints",
]);

/** Fields that support a part of a Kubernetes type. The reference names their subfields instead of describing them. */
const PARTIAL_TYPES: ReadonlySet<string> = new Set([
  "env",
  "imagePullSecrets",
  "networkPolicyPeers",
  "parentRefs",
  "podSecurityContext",
  "resources",
  "sidecars",
  "volumeMounts",
  "volumes",
]);

/** Subfields of those types that keep their row, because Tidemark restricts them or adds to their meaning. */
export const DESCRIBED_SUBFIELDS: readonly string[] = [
  "spec.console.resources.limits",
  "spec.env[].valueFrom",
  "spec.env[].valueFrom.secretKeyRef.name",
  "spec.listeners[].expose.parentRefs[].port",
  "spec.listeners[].networkPolicyPeers[].ipBlock",
  "spec.podSecurityContext.runAsUser",
  "spec.resources.limits",
  "spec.sidecars[].ports",
  "spec.sidecars[].ports[].containerPort",
  "spec.volumeMounts[].mountPath",
  "spec.volumes[].name",
  "spec.volumes[].secret.secretName",
];

const keysOf = (path: string): string[] => path.replaceAll("[]", "").split(".");

/** Whether the field has one of those types, or is a subfield of one. */
export const isKubernetesField = (path: string): boolean => keysOf(path).some((key) => PARTIAL_TYPES.has(key));

export const isKubernetesSubfield = (path: string): boolean => isKubernetesField(path.replace(/\.[^.]+$/, ""));
