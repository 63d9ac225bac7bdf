import { listenersOf } from "../../../specs/broker-json.ts";
import type { ClusterResource } from "../../../specs/custom-resources.ts";
import { defaultApiPeersOf } from "../../../specs/listener-peers.ts";
import { admitsAllOf } from "../../../specs/policy-sources.ts";
import { protectionOf } from "../../../specs/protection.ts";
import type { DefaultSecurity } from "./default-security.ts";

/* The messages of Warning Events about security settings that a Cluster omits; null where none applies. */

export function assumedSecurityWarning({ spec }: ClusterResource, security: DefaultSecurity | null): string | null {
  if (spec.security !== undefined || security?.isAssumed !== true) return null;
  return (
    "The Cluster is Secure: it has earlier data, and no Secret, status or broker pod shows which level that had. " +
    "Set spec.security: Open only if this cluster never had authentication."
  );
}

/** @param cluster  with `security` written out. */
export function noAuthenticationWarning(cluster: ClusterResource): string | null {
  const authenticates = listenersOf(cluster).some(({ authentication }) => authentication !== undefined);
  if (cluster.spec.security === "Open" || authenticates) return null;
  if (protectionOf(cluster).authorization === "Enforce") {
    return (
      "No listener authenticates, but the Cluster is Secure by default, so clients are denied everything that no ACL " +
      "allows User:ANONYMOUS. Add a listener without security: Open, or set spec.security: Open to turn ACLs off."
    );
  }
  return (
    "No listener authenticates: every client that can connect may read and delete every topic. Secure the Cluster " +
    "(docs/how-to/security.md#securing-a-live-cluster), or set spec.security: Open if this is intended."
  );
}

/** @param cluster  with `security` written out. */
export function apiSourcesWarning(cluster: ClusterResource): string | null {
  if (cluster.spec.http?.networkPolicyPeers !== undefined) return null;
  const peers = defaultApiPeersOf(cluster);
  const excluded = listenersOf(cluster).find(({ networkPolicyPeers }) => !admitsAllOf(peers, networkPolicyPeers));
  if (excluded === undefined) return null;
  return (
    `Some sources of listener ${excluded.name} cannot reach the HTTP API or the schema registry, which also accept ` +
    "the credentials of a listener that excludes them. Choose their sources in spec.http.networkPolicyPeers."
  );
}
