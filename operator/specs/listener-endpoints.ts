import { dataOf, type KubernetesObject } from "../ports/kubernetes.ts";
import { BROKER_HTTP_PORT_NAME } from "../resources/listeners.ts";
import { configKeyOf, type Listener, listenersOf } from "./broker-json.ts";
import type { ClusterResource } from "./custom-resources.ts";
import { namesOf } from "./naming.ts";

/** Files of a certificate that brokers read: the chain, its key, and the authorities. */
export const MOUNTED_FILES = ["tls.crt", "tls.key", "ca.crt"] as const;

/** Stands for the HTTP API among the listeners: none of them may be called so. */
export const HTTP_ENDPOINT = BROKER_HTTP_PORT_NAME;

/** A port at which clients are shown a certificate. */
export interface Endpoint {
  readonly name: string;
  readonly tls: NonNullable<Listener["tls"]>;
  /** Null: the HTTP API, or the console. */
  readonly listener: Listener | null;
}

export function endpointsOf(cluster: ClusterResource): readonly Endpoint[] {
  const { http } = cluster.spec;
  return [
    ...listenersOf(cluster).flatMap((listener) =>
      listener.tls === undefined ? [] : [{ name: listener.name, tls: listener.tls, listener }],
    ),
    ...(http?.tls === undefined ? [] : [{ name: HTTP_ENDPOINT, tls: http.tls, listener: null }]),
  ];
}

/** Name of the Secret that a person looks after; null: the operator or cert-manager makes the certificate. */
export const givenSecretOf = ({ secretName, issuerRef }: Endpoint["tls"]): string | null =>
  issuerRef === undefined ? (secretName ?? null) : null;

/** Brokers have the addresses of their nodes there, which are known only once the pods are placed. */
export function followsNodes({ listener }: Endpoint): boolean {
  const { type, advertisedHost = type === "nodeport" ? "{nodeIp}" : "" } = listener ?? {};
  return /[{](nodeIp|podIp)[}]/.test(advertisedHost);
}

/** Endpoints whose certificate pods have mounted, or may mount again: by the settings that pods and templates name. */
export function mountedEndpoints(configMap: KubernetesObject | null): ReadonlySet<string> {
  const names = new Set<string>();
  for (const text of Object.values(dataOf(configMap))) {
    const { listeners = [], api } = settingsIn(text);
    for (const { name, tls } of listeners) if (tls !== undefined) names.add(name);
    if (api?.tls !== undefined) names.add(HTTP_ENDPOINT);
  }
  return names;
}

/** A listener in the brokers' configuration. */
export interface ConfiguredListener {
  readonly name: string;
  readonly tls?: object;
  readonly advertisedHost?: string;
  readonly brokers?: readonly { readonly host?: string }[];
}

/** The listeners in these versions of the configuration. */
export function configuredListeners(
  configMap: KubernetesObject | null,
  hashes: readonly string[],
): ConfiguredListener[] {
  const files = dataOf(configMap);
  return [...new Set(hashes)].sort().flatMap((hash) => settingsIn(files[configKeyOf(hash)] ?? "{}").listeners ?? []);
}

interface Settings {
  readonly listeners?: readonly ConfiguredListener[];
  readonly api?: { readonly tls?: object };
}

/** What brokers are told, see `brokerJson`. */
function settingsIn(text: string): Settings {
  try {
    return JSON.parse(text) as Settings;
  } catch {
    // Edited by hand: no broker can read it either.
    return {};
  }
}

/** The Secret as a volume with a folder for each listener. A broker starts without it: other listeners may serve. */
export function listenerVolumeOf(cluster: ClusterResource, volume: string): object[] {
  const items = endpointsOf(cluster).flatMap(({ name }) =>
    MOUNTED_FILES.map((file) => ({ key: `${name}.${file}`, path: `${name}/${file}` })),
  );
  const { listenerCertificates: secretName } = namesOf(cluster.metadata.name);
  return items.length === 0 ? [] : [{ name: volume, secret: { secretName, optional: true, items } }];
}
