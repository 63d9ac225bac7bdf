import type { KubernetesObject } from "../ports/kubernetes.ts";
import { HTTP_API_PORT_NAME } from "../resources/http-api.ts";
import { advertisedPortOf, BROKER_HTTP_PORT, BROKER_HTTP_PORT_NAME } from "../resources/listeners.ts";
import { httpApiPortOf, type Listener, listenersOf } from "./broker-json.ts";
import { namespaceOf } from "./context.ts";
import type { ClusterResource } from "./custom-resources.ts";
import { BALANCER_CLASS_ANNOTATION, BROKER_LABEL, labelsOf, namesOf, ownerOf, selectorOf } from "./naming.ts";

export const LISTENER_LABEL = "tidemark.dev/listener";

interface ServiceOptions {
  readonly name: string;
  readonly spec: Record<string, unknown>;
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
}

const service = (cluster: ClusterResource, { name, spec, labels, annotations }: ServiceOptions): KubernetesObject => ({
  apiVersion: "v1",
  kind: "Service",
  metadata: {
    name,
    namespace: namespaceOf(cluster),
    labels: { ...labelsOf(cluster.metadata.name), ...labels },
    ...(annotations === undefined || Object.keys(annotations).length === 0 ? {} : { annotations }),
    ownerReferences: [ownerOf(cluster)],
  },
  spec,
});

const portOf = ({ name, port }: Listener): object => ({ name, port, targetPort: name, protocol: "TCP" });

/** By its name alone, a service mesh would parse this port as HTTP. It also carries TLS and upgraded connections. */
const INTER_BROKER_PORT = {
  name: BROKER_HTTP_PORT_NAME,
  port: BROKER_HTTP_PORT,
  targetPort: BROKER_HTTP_PORT_NAME,
  protocol: "TCP",
  appProtocol: "tcp",
};

/** Names of the pods. Not-ready ones too: a broker that catches up must be found by those it copies from. */
export const headlessServiceOf = (cluster: ClusterResource): KubernetesObject =>
  service(cluster, {
    name: namesOf(cluster.metadata.name).headless,
    spec: {
      clusterIP: "None",
      publishNotReadyAddresses: true,
      selector: selectorOf(cluster.metadata.name),
      ports: [...listenersOf(cluster).map(portOf), INTER_BROKER_PORT],
    },
  });

/** Where clients inside begin: any broker that is ready. */
export const bootstrapServiceOf = (cluster: ClusterResource): KubernetesObject =>
  service(cluster, {
    name: namesOf(cluster.metadata.name).bootstrap,
    spec: {
      type: "ClusterIP",
      selector: selectorOf(cluster.metadata.name),
      ports: listenersOf(cluster)
        .filter((listener) => !isExternal(listener))
        .map(portOf),
    },
  });

/** Where applications begin that speak HTTP: any broker that is ready, since each serves every partition. */
export const httpServiceOf = (cluster: ClusterResource, port: number): KubernetesObject =>
  service(cluster, {
    name: namesOf(cluster.metadata.name).http,
    spec: {
      type: "ClusterIP",
      selector: selectorOf(cluster.metadata.name),
      ports: [
        {
          name: HTTP_API_PORT_NAME,
          port,
          targetPort: HTTP_API_PORT_NAME,
          protocol: "TCP",
          // The port's name already declares plain HTTP, and some Gateways reject a backend with the value "http".
          ...(cluster.spec.http?.tls !== undefined && { appProtocol: "https" }),
        },
      ],
    },
  });

/** The URL of that Service. `cluster` must have an HTTP API, and the defaults of its security level. */
export function httpApiUrlOf(cluster: ClusterResource): string {
  const scheme = cluster.spec.http?.tls === undefined ? "http" : "https";
  return `${scheme}://${namesOf(cluster.metadata.name).http}.${namespaceOf(cluster)}.svc:${httpApiPortOf(cluster)}`;
}

/** Whether the listener has its own Services. */
export const isExternal = ({ type, expose }: Listener): boolean => type !== "internal" || expose !== undefined;

export const SERVICE_TYPES = { internal: "ClusterIP", nodeport: "NodePort", loadbalancer: "LoadBalancer" } as const;
/** The API server rejects the field on a ClusterIP Service. */
const TRAFFIC_POLICIES = {
  internal: {},
  nodeport: { externalTrafficPolicy: "Cluster" },
  loadbalancer: { externalTrafficPolicy: "Local" },
} as const;

/** The node port that a broker's Service must have; null where Kubernetes chooses it. */
export const wantedNodePort = ({ type, advertisedPort }: Listener, broker: number): number | null =>
  type === "nodeport" && advertisedPort !== undefined ? advertisedPortOf(advertisedPort, broker) : null;

const portOutside = (listener: Listener, nodePort: number | null): object => ({
  ...portOf(listener),
  ...(nodePort === null ? {} : { nodePort }),
});

/** Of one broker's Service, or of that at which clients begin. */
function annotationsOf(listener: Listener, broker: number | null): Record<string, string> {
  const { serviceAnnotations, brokerServiceAnnotations = {}, loadBalancerClass } = listener;
  const ofBroker = broker === null ? [] : Object.entries(brokerServiceAnnotations);
  return {
    ...serviceAnnotations,
    ...Object.fromEntries(ofBroker.map(([key, value]) => [key, value.replaceAll("{ordinal}", String(broker))])),
    ...(loadBalancerClass === undefined ? {} : { [BALANCER_CLASS_ANNOTATION]: loadBalancerClass }),
  };
}

/** Of each listener for outside: one Service to begin at, and one for each broker, ready or not. */
export function externalServicesOf(cluster: ClusterResource, brokers: readonly number[]): KubernetesObject[] {
  const { name } = cluster.metadata;
  const names = namesOf(name);
  return listenersOf(cluster)
    .filter(isExternal)
    .flatMap((listener) => {
      const { loadBalancerClass, loadBalancerSourceRanges = [], nodePort = null } = listener;
      const type = {
        type: SERVICE_TYPES[listener.type],
        ...(loadBalancerSourceRanges.length === 0 ? {} : { loadBalancerSourceRanges }),
        ...(loadBalancerClass === undefined ? {} : { loadBalancerClass }),
      };
      const labels = { [LISTENER_LABEL]: listener.name };
      const bootstrap = service(cluster, {
        name: names.listener(listener.name),
        labels,
        annotations: annotationsOf(listener, null),
        spec: { ...type, ports: [portOutside(listener, nodePort)], selector: selectorOf(name) },
      });
      const each = brokers.map((broker) =>
        service(cluster, {
          name: names.brokerListener(listener.name, broker),
          labels: { ...labels, [BROKER_LABEL]: String(broker) },
          annotations: annotationsOf(listener, broker),
          spec: {
            ...type,
            ports: [portOutside(listener, wantedNodePort(listener, broker))],
            publishNotReadyAddresses: true,
            ...TRAFFIC_POLICIES[listener.type],
            selector: { ...selectorOf(name), "statefulset.kubernetes.io/pod-name": names.pod(broker) },
          },
        }),
      );
      return [bootstrap, ...each];
    });
}
