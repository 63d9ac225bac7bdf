import type { ClusterResource } from "./custom-resources.ts";

type Listeners = NonNullable<ClusterResource["spec"]["listeners"]>;

/** Clients of the listener show certificates, and nobody is named who signs them. */
const isUnsigned = ({ authentication }: Listeners[number]): boolean =>
  authentication?.certificates !== undefined && authentication.certificates.authorities === undefined;

export const signsClients = ({ spec: { listeners = [] } }: ClusterResource): boolean => listeners.some(isUnsigned);

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----\n?/g;

/**
 * The Cluster with its own authorities where its listeners name none.
 * @param authorities  as PEM. Brokers are not told the private keys.
 */
export function withClientCa(cluster: ClusterResource, authorities: string): ClusterResource {
  const trusted = (authorities.match(CERTIFICATE) ?? []).join("");
  const listeners = (cluster.spec.listeners ?? []).map((listener): Listeners[number] => {
    const { authentication = {} } = listener;
    if (!isUnsigned(listener)) return listener;
    const certificates = { ...authentication.certificates, authorities: trusted };
    return { ...listener, authentication: { ...authentication, certificates } };
  });
  return { ...cluster, spec: { ...cluster.spec, listeners } };
}
