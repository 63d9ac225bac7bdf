import type { CertificateFiles } from "../ports/certificate-issuer.ts";
import { dataOf, type KubernetesObject } from "../ports/kubernetes.ts";
import { ISSUER_GROUP, ISSUER_KIND } from "../resources/listener-tls.ts";
import { base64, retainedMetadata, secretText } from "./certificates.ts";
import { namespaceOf } from "./context.ts";
import type { ClusterResource } from "./custom-resources.ts";
import { type Endpoint, MOUNTED_FILES } from "./listener-endpoints.ts";
import { CLUSTER_LABEL, labelsOf, MANAGED_LABELS, namesOf, ownerOf } from "./naming.ts";

/** A certificate as the operator keeps it for brokers. */
export interface KeptCertificate extends CertificateFiles {
  /** Authorities of earlier certificates, after a line with the time until which clients are to trust them. */
  readonly earlier: string;
}

const [CHAIN, KEY, AUTHORITIES] = MOUNTED_FILES;
const EARLIER = "earlier-ca.crt";

/** By endpoint. */
export function keptCertificates(secret: KubernetesObject | null): ReadonlyMap<string, KeptCertificate> {
  const keys = Object.keys(dataOf(secret)).filter((key) => key.endsWith(`.${KEY}`));
  return new Map(
    keys.map((key) => {
      const name = key.slice(0, -KEY.length - 1);
      const read = (file: string): string => secretText(secret, `${name}.${file}`) ?? "";
      return [name, { chain: read(CHAIN), key: read(KEY), authorities: read(AUTHORITIES), earlier: read(EARLIER) }];
    }),
  );
}

/** One Secret for all listeners, wherever their certificates come from: brokers get all changes at one moment. */
export const listenerSecretOf = (
  cluster: ClusterResource,
  kept: ReadonlyMap<string, KeptCertificate>,
): KubernetesObject => ({
  apiVersion: "v1",
  kind: "Secret",
  metadata: retainedMetadata(cluster, namesOf(cluster.metadata.name).listenerCertificates),
  type: "Opaque",
  data: Object.fromEntries(
    [...kept].flatMap(([name, { chain, key, authorities, earlier }]) => [
      [`${name}.${CHAIN}`, base64(chain)],
      [`${name}.${KEY}`, base64(key)],
      [`${name}.${AUTHORITIES}`, base64(authorities)],
      [`${name}.${EARLIER}`, base64(earlier)],
    ]),
  ),
});

/** What clients mount to trust the brokers. */
export const trustOf = (cluster: ClusterResource, authorities: string): KubernetesObject => ({
  apiVersion: "v1",
  kind: "ConfigMap",
  metadata: {
    name: namesOf(cluster.metadata.name).trust,
    namespace: namespaceOf(cluster),
    labels: labelsOf(cluster.metadata.name),
    ownerReferences: [ownerOf(cluster)],
  },
  data: { "ca.crt": authorities },
});

const isAddress = (host: string): boolean => /^[\d.]+$|:/.test(host);

/** cert-manager's object that has an issuer sign a certificate, and writes it into a Secret. */
export function certificateOf(
  cluster: ClusterResource,
  { name: endpoint, tls: { issuerRef, secretName } }: Endpoint,
  hosts: readonly string[],
): KubernetesObject {
  const name = namesOf(cluster.metadata.name).issued(endpoint);
  const addresses = hosts.filter(isAddress);
  return {
    apiVersion: "cert-manager.io/v1",
    kind: "Certificate",
    metadata: {
      name,
      namespace: namespaceOf(cluster),
      labels: labelsOf(cluster.metadata.name),
      ownerReferences: [ownerOf(cluster)],
    },
    spec: {
      secretName: secretName ?? name,
      // By these the operator's watch shows the Secret as soon as it changes.
      secretTemplate: { labels: { ...MANAGED_LABELS, [CLUSTER_LABEL]: cluster.metadata.name } },
      issuerRef: {
        name: issuerRef?.name,
        kind: issuerRef?.kind ?? ISSUER_KIND,
        group: issuerRef?.group ?? ISSUER_GROUP,
      },
      dnsNames: hosts.filter((host) => !isAddress(host)),
      ...(addresses.length === 0 ? {} : { ipAddresses: addresses }),
      usages: ["digital signature", "key encipherment", "server auth"],
    },
  };
}
