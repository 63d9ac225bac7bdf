import { isSecurityLevel, type SecurityLevel, withSecurityDefaults } from "../resources/cluster-security.ts";
import { DEFAULT_LISTENERS } from "../resources/listeners.ts";
import type { ClusterResource } from "./custom-resources.ts";

/** What was chosen for a Cluster that does not say `spec.security`, as its status tells it. */
export function chosenSecurityOf({ status }: Pick<ClusterResource, "status">): SecurityLevel | null {
  const chosen = status?.["security"];
  return isSecurityLevel(chosen) ? chosen : null;
}

/** False until the operator has written the status of a Cluster that omits `spec.security`. */
export const isSecurityKnown = (cluster: ClusterResource): boolean =>
  cluster.spec.security !== undefined || chosenSecurityOf(cluster) !== null;

/**
 * The Cluster with everything that `security` stands for written into its listeners. All that is made of a Cluster is
 * made of this one.
 */
export const securedCluster = (
  cluster: ClusterResource,
  chosen: SecurityLevel = chosenSecurityOf(cluster) ?? "Secure",
): ClusterResource => {
  const spec = withSecurityDefaults(cluster.spec, { chosen, byDefault: [...DEFAULT_LISTENERS] });
  return spec === cluster.spec ? cluster : { ...cluster, spec };
};
