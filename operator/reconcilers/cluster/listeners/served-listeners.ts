import type { KubernetesObject } from "../../../ports/kubernetes.ts";
import { type Listener, listenersOf } from "../../../specs/broker-json.ts";
import type { ClusterResource } from "../../../specs/custom-resources.ts";
import { canonical } from "../../../specs/hash.ts";
import { ACCEPTED_HTTP_ANNOTATION, ACCEPTED_LISTENERS_ANNOTATION } from "../../../specs/naming.ts";
import { noted } from "../cluster-config.ts";

/** The listeners of the configuration that the operator wrote last; null without the ConfigMap. */
export function acceptedListenersOf(configMap: KubernetesObject | null): readonly Listener[] | null {
  const before = noted(configMap, ACCEPTED_LISTENERS_ANNOTATION);
  return Array.isArray(before) ? (before as Listener[]) : null;
}

/** The HTTP API in force; that of the Cluster where none was. */
function httpBefore(cluster: ClusterResource, configMap: KubernetesObject | null): ClusterResource["spec"]["http"] {
  const before = noted(configMap, ACCEPTED_HTTP_ANNOTATION);
  return typeof before === "object" && before !== null ? before : cluster.spec.http;
}

/**
 * The Cluster with the listeners that its brokers have. Others are taken on once every broker that there is has its
 * addresses of them, and a certificate where one is needed: a broker reads these at its start, and would be started
 * twice.
 */
export function servedCluster(
  cluster: ClusterResource,
  at: { readonly configMap: KubernetesObject | null; readonly isReady: boolean },
): ClusterResource {
  const before = acceptedListenersOf(at.configMap);
  if (at.isReady || before === null) return cluster;
  const http = httpBefore(cluster, at.configMap);
  const isSame = canonical([before, http]) === canonical([listenersOf(cluster), cluster.spec.http]);
  if (isSame) return cluster;
  const desired = new Map(listenersOf(cluster).map((one) => [one.name, one]));
  const listeners = before.map((one) => ({ ...one, ...peersOf(desired.get(one.name)) }));
  const api = http && { http: { ...http, ...peersOf(cluster.spec.http) } };
  return { ...cluster, spec: { ...cluster.spec, listeners, ...api } };
}

type Peers = Pick<Listener, "networkPolicyPeers">;

/** Peers need no restart, so they do not wait for the other changes. */
const peersOf = ({ networkPolicyPeers }: Peers = {}): Peers => (networkPolicyPeers ? { networkPolicyPeers } : {});
