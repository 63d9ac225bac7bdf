import type { KubernetesObject } from "../ports/kubernetes.ts";
import { BROKER_HTTP_PORT, BROKER_HTTP_PORT_NAME } from "../resources/listeners.ts";
import type { NetworkPeer } from "../resources/network-peers.ts";
import { httpApiPortOf, listenersOf, OPERATOR_SERVICE } from "./broker-json.ts";
import { type Component, componentSelectorOf } from "./component.ts";
import { consoleListenerOf } from "./console-settings.ts";
import { namespaceOf } from "./context.ts";
import type { ClusterResource } from "./custom-resources.ts";
import { defaultApiPeersOf } from "./listener-peers.ts";
import { mirrorListenerOf } from "./mirror-settings.ts";
import { labelsOf, retainedLabelsOf, namesOf, ownerOf, selectorOf } from "./naming.ts";
import { commonSources, type KeptSources, type Sources } from "./policy-sources.ts";
import { serviceAccountMetadataOf } from "./object-store.ts";

const meta = (cluster: ClusterResource, name: string) => ({
  name,
  namespace: namespaceOf(cluster),
  labels: labelsOf(cluster.metadata.name),
  ownerReferences: [ownerOf(cluster)],
});

const tcp = (port: number): object => ({ port, protocol: "TCP" });

/** The listeners and the HTTP API with their peers, besides the brokers. Undefined admits all sources. */
export function clientPortsOf(cluster: ClusterResource): { port: number; peers: Sources }[] {
  const apiPort = httpApiPortOf(cluster);
  const { http, mirror, console } = cluster.spec;
  const podsOf = (component: Component, connects: boolean): NetworkPeer[] =>
    connects ? [{ podSelector: { matchLabels: componentSelectorOf(component, cluster.metadata.name) } }] : [];
  const byDefault = defaultApiPeersOf(cluster);
  const apiPeers =
    http?.networkPolicyPeers ??
    (byDefault && [...podsOf("console", console?.schemaRegistry !== undefined), ...byDefault]);
  const api = { peers: apiPeers && [...podsOf("mirror", mirror?.schemaRegistry !== undefined), ...apiPeers] };
  return [
    ...listenersOf(cluster).map(({ name: listener, port, networkPolicyPeers: peers }) => ({
      port,
      peers: peers && [
        ...podsOf("console", consoleListenerOf(cluster) === listener),
        ...podsOf("mirror", mirrorListenerOf(cluster)?.name === listener),
        ...peers,
      ],
    })),
    ...(apiPort === null ? [] : [{ port: apiPort, ...api }]),
  ];
}

/**
 * The listeners admit their `networkPolicyPeers`, or else all sources. The internal port, which replication and metrics
 * share, admits this cluster's brokers, the operator and the scrapers; all but probes and metrics also need the token.
 */
export function networkPolicyOf(
  cluster: ClusterResource,
  operatorNamespace: string,
  kept: KeptSources = () => undefined,
): KubernetesObject {
  const { name } = cluster.metadata;
  const { monitoring } = cluster.spec;
  const brokers = { podSelector: { matchLabels: selectorOf(name) } };
  const ports = clientPortsOf(cluster).map(({ port, peers }) => ({
    port,
    from: commonSources(peers && [brokers, ...peers], kept(port)),
  }));
  const open = ports.filter(({ from }) => from === undefined).map(({ port }) => tcp(port));
  const operator = {
    namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": operatorNamespace } },
    podSelector: { matchLabels: { "app.kubernetes.io/name": OPERATOR_SERVICE } },
  };
  const scrapers = {
    namespaceSelector: {},
    podSelector: { matchLabels: { "app.kubernetes.io/name": "prometheus" } },
  };
  return {
    apiVersion: "networking.k8s.io/v1",
    kind: "NetworkPolicy",
    metadata: meta(cluster, namesOf(name).networkPolicy),
    spec: {
      podSelector: { matchLabels: selectorOf(name) },
      policyTypes: ["Ingress"],
      ingress: [
        // A rule with empty `ports` would open all ports, and one with an empty `from` would admit all sources.
        ...(open.length === 0 ? [] : [{ ports: open }]),
        ...ports.flatMap(({ port, from }) => (from ? [{ from, ports: [tcp(port)] }] : [])),
        {
          from: [brokers, operator, ...(monitoring?.networkPolicyPeers ?? [scrapers])],
          ports: [tcp(BROKER_HTTP_PORT)],
        },
      ],
    },
  };
}

export const serviceAccountOf = (cluster: ClusterResource): KubernetesObject => ({
  apiVersion: "v1",
  kind: "ServiceAccount",
  metadata: { ...meta(cluster, namesOf(cluster.metadata.name).serviceAccount), ...serviceAccountMetadataOf(cluster) },
  automountServiceAccountToken: false,
});

/** The token that every internal HTTP endpoint demands. It outlives the Cluster with the data that it guards. */
export const secretOf = (cluster: ClusterResource, token: string, isOwned: boolean): KubernetesObject => {
  const { ownerReferences, ...others } = meta(cluster, namesOf(cluster.metadata.name).secret);
  const rest = { ...others, labels: retainedLabelsOf(cluster.metadata.name) };
  return {
    apiVersion: "v1",
    kind: "Secret",
    metadata: isOwned ? { ...rest, ownerReferences } : rest,
    type: "Opaque",
    stringData: { current: token, previous: token },
  };
};

function monitorMeta(cluster: ClusterResource): KubernetesObject["metadata"] {
  const { labels, annotations } = cluster.spec.monitoring?.podMonitor ?? {};
  const ours = meta(cluster, namesOf(cluster.metadata.name).podMonitor);
  return {
    ...ours,
    labels: { ...labels, ...ours.labels },
    ...(annotations === undefined ? {} : { annotations }),
  };
}

/** The Cluster's name, under a name that nothing else uses: alerts and dashboards group by it. */
export const CLUSTER_RELABELING = {
  sourceLabels: ["__meta_kubernetes_pod_label_tidemark_dev_cluster"],
  targetLabel: "tidemark_cluster",
} as const;

export const podMonitorOf = (cluster: ClusterResource): KubernetesObject => ({
  apiVersion: "monitoring.coreos.com/v1",
  kind: "PodMonitor",
  metadata: monitorMeta(cluster),
  spec: {
    selector: { matchLabels: selectorOf(cluster.metadata.name) },
    podMetricsEndpoints: [{ port: BROKER_HTTP_PORT_NAME, path: "/metrics", relabelings: [CLUSTER_RELABELING] }],
  },
});
