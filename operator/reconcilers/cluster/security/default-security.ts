import type { KubernetesObject } from "../../../ports/kubernetes.ts";
import { isSecurityLevel, type SecurityLevel } from "../../../resources/cluster-security.ts";
import type { ClusterResource } from "../../../specs/custom-resources.ts";
import { SECURITY_ANNOTATION } from "../../../specs/naming.ts";
import { lostProtections, protectionAt, protectionOf } from "../../../specs/protection.ts";
import { chosenSecurityOf, securedCluster } from "../../../specs/secured-cluster.ts";
import type { BrokerPod } from "../observation/pods.ts";
import { ownerUidOf } from "../plans/storage-plan.ts";

/* The level that applies while a Cluster omits `spec.security`. The absence of an object never makes it Open. */

export interface DefaultSecurity {
  readonly level: SecurityLevel;
  /** The Cluster may have data, and nothing shows which level it had. */
  readonly isAssumed: boolean;
}

export interface SecurityEvidence {
  readonly cluster: ClusterResource;
  /** Null while the pods or the ConfigMap have not been read. */
  readonly brokers: { readonly pods: readonly BrokerPod[]; readonly configMap: KubernetesObject | null } | null;
  readonly mayHaveData: boolean;
  /** The chart's `clusterSecurity`. */
  readonly ofNewClusters: SecurityLevel;
}

/** The level is stored beside the internal token, because both live as long as the cluster's data. */
export function securityIn(tokenSecret: KubernetesObject | null): SecurityLevel | null {
  const level = tokenSecret?.metadata.annotations?.[SECURITY_ANNOTATION];
  return isSecurityLevel(level) ? level : null;
}

/** The level of a Cluster whose Secret has none. @returns null until its pods have been read. */
export function defaultSecurityOf(evidence: SecurityEvidence): DefaultSecurity | null {
  const { cluster, brokers, mayHaveData, ofNewClusters } = evidence;
  const shown = chosenSecurityOf(cluster) ?? levelOfPods(evidence);
  if (shown !== null) return { level: shown, isAssumed: false };
  if (!mayHaveData) return { level: ofNewClusters, isAssumed: false };
  return brokers === null ? null : { level: "Secure", isAssumed: true };
}

/**
 * Open if a broker admits a client that Secure would disconnect, and no broker has a protection that Open would remove.
 * Null if no pod has a known configuration.
 */
function levelOfPods({ cluster, brokers }: SecurityEvidence): SecurityLevel | null {
  const { pods = [], configMap = null } = brokers ?? {};
  if (configMap === null) return null;
  // The pods of a deleted Cluster of this name are about to be deleted too.
  if (![null, cluster.metadata.uid].includes(ownerUidOf(configMap))) return null;
  const hashes = new Set(pods.flatMap(({ configHash, isTerminating }) => (isTerminating ? [] : (configHash ?? []))));
  const running = [...hashes].flatMap((hash) => protectionAt(configMap, hash) ?? []);
  if (running.length === 0) return null;
  const [secure, open] = [
    protectionOf(securedCluster(cluster, "Secure")),
    protectionOf(securedCluster(cluster, "Open")),
  ];
  const needsOpen = running.some((after) => lostProtections({ before: secure, after }).length > 0);
  const needsSecure = running.some((before) => lostProtections({ before, after: open }).length > 0);
  return needsOpen && !needsSecure ? "Open" : "Secure";
}
