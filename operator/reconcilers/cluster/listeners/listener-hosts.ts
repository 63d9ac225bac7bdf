import { type AddressParts, filledAddress } from "#contract/address-template.ts";
import type { KubernetesObject } from "../../../ports/kubernetes.ts";
import type { Listener } from "../../../specs/broker-json.ts";
import { namespaceOf } from "../../../specs/context.ts";
import type { ClusterResource } from "../../../specs/custom-resources.ts";
import type { ConfiguredListener, Endpoint } from "../../../specs/listener-endpoints.ts";
import { namesOf, serviceHostsOf } from "../../../specs/naming.ts";
import { isExternal } from "../../../specs/services.ts";
import { balancerHost } from "./advertised.ts";
import type { BrokerPod } from "../observation/pods.ts";

/** What is there of a Cluster, as far as addresses depend on it. */
export interface Surroundings {
  readonly services: readonly KubernetesObject[];
  readonly pods: readonly BrokerPod[];
  /** Brokers 0 to this − 1 have addresses. */
  readonly brokers: number;
  /** The listeners that the pods were started with. */
  readonly running: readonly ConfiguredListener[];
  /** DNS domain of the Kubernetes cluster, such as cluster.local. */
  readonly domain: string;
}

/** For `kubectl port-forward`. */
export const THIS_MACHINE = ["localhost", "127.0.0.1", "::1"];

/** Hosts at which clients of the listener are told to find brokers, as far as they are known. */
export function advertisedHosts(cluster: ClusterResource, listener: Listener, at: Surroundings): string[] {
  const names = namesOf(cluster.metadata.name);
  const namespace = namespaceOf(cluster);
  const inside = `{pod}.${names.headless}.{namespace}.svc`;
  const template =
    listener.advertisedHost ?? { internal: inside, nodeport: "{nodeIp}", loadbalancer: null }[listener.type];
  const hosts = Array.from({ length: at.brokers }, (_, broker) => {
    if (template === null) {
      const service = names.brokerListener(listener.name, broker);
      return balancerHost(at.services.find(({ metadata }) => metadata.name === service));
    }
    const pod = at.pods.find((one) => one.broker === broker);
    const parts: AddressParts = {
      pod: names.pod(broker),
      ordinal: String(broker),
      namespace,
      podIp: pod?.podIp ?? "",
      nodeName: pod?.node ?? "",
      nodeIp: pod?.hostIp ?? "",
    };
    return filled(template, parts);
  });
  return [...new Set(hosts.filter((host) => host !== null))];
}

/** Null while a part of it is not known. */
function filled(template: string, parts: AddressParts): string | null {
  const values = new Map(Object.entries(parts));
  let isKnown = true;
  const host = filledAddress(template, (part, placeholder) => {
    const value = values.get(part) ?? placeholder;
    isKnown &&= value !== "";
    return value;
  });
  return isKnown ? host : null;
}

/** Host names that clients are known to verify: those of the brokers, the bootstrap address, and `tls.hosts`. */
export function verifiedHosts(cluster: ClusterResource, { listener, tls }: Endpoint, at: Surroundings): string[] {
  const names = namesOf(cluster.metadata.name);
  const inside = (service: string): string => `${service}.${namespaceOf(cluster)}.svc`;
  const named = (tls.hosts ?? []).filter((host) => !host.startsWith("*."));
  if (listener === null) return [inside(names.http), ...named];
  const brokers = advertisedHosts(cluster, listener, at);
  if (listener.expose !== undefined) {
    return [...brokers, listener.expose.bootstrap?.host ?? inside(names.listener(listener.name)), ...named];
  }
  if (listener.advertisedHost !== undefined) return [...brokers, ...named];
  const balancer = balancerHost(at.services.find(({ metadata }) => metadata.name === names.listener(listener.name)));
  const bootstrap = isExternal(listener) ? balancer : inside(names.bootstrap);
  return [...brokers, ...(bootstrap === null ? [] : [bootstrap]), ...named];
}

/** Everything that a certificate must be valid for, so that clients accept it wherever they come from. */
export function certifiedHosts(cluster: ClusterResource, { listener, tls }: Endpoint, at: Surroundings): string[] {
  const names = namesOf(cluster.metadata.name);
  const namespace = namespaceOf(cluster);
  const namesOfService = (service: string): string[] => serviceHostsOf(service, { namespace, domain: at.domain });
  const own = [...THIS_MACHINE, ...(tls.hosts ?? [])];
  const pods = namesOfService(`*.${names.headless}`);
  if (listener === null) return [...new Set([...namesOfService(names.http), ...pods, ...own])];
  if (!isExternal(listener)) {
    const told = listener.advertisedHost === undefined ? [] : advertisedHosts(cluster, listener, at);
    return [...new Set([...namesOfService(names.bootstrap), ...pods, ...told, ...own])];
  }
  const service = names.listener(listener.name);
  const outside = [
    listener.expose?.bootstrap?.host ?? [],
    balancerHost(at.services.find(({ metadata }) => metadata.name === service)) ?? [],
    advertisedHosts(cluster, listener, at),
    listener.expose === undefined ? [] : runningHosts(cluster, listener, at),
  ].flat();
  return [...new Set([...outside, ...namesOfService(service), ...own])];
}

/** Brokers advertise their previous hosts until they restart, which may have to wait for a Gateway. */
function runningHosts(cluster: ClusterResource, listener: Listener, at: Surroundings): string[] {
  return at.running
    .filter(({ name, tls }) => name === listener.name && tls !== undefined)
    .flatMap(({ advertisedHost, brokers = [] }) =>
      advertisedHost === undefined
        ? brokers.flatMap(({ host }) => host ?? [])
        : advertisedHosts(cluster, { ...listener, advertisedHost }, at),
    );
}
