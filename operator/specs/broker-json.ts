import { brokerConfigKeys } from "#contract/config-keys.ts";
import { storeLocation } from "#contract/object-store-settings.ts";
import { processHostOf } from "#contract/process-host.ts";
import { ADMIN_PRINCIPAL } from "#contract/users.ts";
import { controllerConfigOf, sizeDefaults } from "#contract/size-defaults.ts";
import { dataOf, type KubernetesObject } from "../ports/kubernetes.ts";
import type { ClusterSpec } from "../resources/cluster.ts";
import { HTTP_API_PORT } from "../resources/http-api.ts";
import { httpConfigOf } from "../resources/http-config.ts";
import { advertisedHostOf, TLS_ROUTE_PORT } from "../resources/listener-expose.ts";
import { BROKER_HTTP_PORT, DEFAULT_LISTENERS } from "../resources/listeners.ts";
import { namespaceOf, type SpecContext } from "./context.ts";
import { loginsOf } from "../resources/security.ts";
import type { ClusterResource } from "./custom-resources.ts";
import { KEYS_FILE } from "./service-accounts.ts";
import { canonical, hashOf } from "./hash.ts";
import {
  ACCEPTED_HTTP_ANNOTATION,
  ACCEPTED_CONFIG_ANNOTATION,
  ACCEPTED_LISTENERS_ANNOTATION,
  ACCEPTED_RESTORE_ANNOTATION,
  DYNAMIC_CONFIG_ANNOTATION,
  labelsOf,
  namesOf,
  ownerOf,
} from "./naming.ts";
import { objectStoreJson, type StoresJson, serviceAccountMetadataOf } from "./object-store.ts";

const OPERATOR_PORT = 8080;
export const OPERATOR_SERVICE = "tidemark-operator";

type Config = Readonly<Record<string, string>>;

type Written = NonNullable<ClusterSpec["listeners"]>[number];
/** A listener of a Cluster with what counts where its author was silent. */
export type Listener = Written & Required<Pick<Written, "name" | "type">>;

/** The listeners there are: the schema's default when the Cluster names none. */
export function listenersOf({ spec: { listeners = [] } }: ClusterResource): readonly Listener[] {
  const [byDefault] = DEFAULT_LISTENERS;
  if (listeners.length === 0) return [byDefault];
  return listeners.map((one) =>
    withExposedAddress({ ...one, name: one.name ?? byDefault.name, type: one.type ?? byDefault.type }),
  );
}

/** `type` stays internal, because older operators read these listeners from the ConfigMap (ADR 61). */
function withExposedAddress(listener: Listener): Listener {
  if (listener.expose === undefined) return listener;
  const { type, hostTemplate = `{pod}-${listener.name}.{namespace}.svc` } = listener.expose;
  const defaults = type === "tlsroute" ? { advertisedPort: TLS_ROUTE_PORT } : {};
  return { ...defaults, ...listener, advertisedHost: advertisedHostOf(hostTemplate) };
}

const isDynamic = (key: string): boolean => (brokerConfigKeys.get(key)?.update ?? "readOnly") !== "readOnly";

/** Read by brokers at their start only: a change needs a roll. */
export const startConfig = (config: Config): Record<string, string> =>
  Object.fromEntries(Object.entries(config).filter(([key]) => !isDynamic(key)));

/** Set on running brokers through their controller. */
export const dynamicConfig = (config: Config): Record<string, string> =>
  Object.fromEntries(Object.entries(config).filter(([key]) => isDynamic(key)));

/**
 * The brokers' static config. The size defaults are not part of the hash that rolls brokers: the controller applies
 * them, and learns of a new size at once.
 */
export const staticConfig = (config: Config, replicas: number): Record<string, string> => ({
  ...sizeDefaults(config, replicas),
  ...startConfig(config),
});

export const controllerConfig = (config: Config, replicas: number): Config =>
  controllerConfigOf(staticConfig(config, replicas), { own: startConfig(config) });

/** Port of the HTTP API for applications; null: it is not served. */
export const httpApiPortOf = ({ spec: { http } }: ClusterResource): number | null =>
  http === undefined ? null : (http.port ?? HTTP_API_PORT);

const httpApiOf = (cluster: ClusterResource): { readonly api?: object } => {
  const port = httpApiPortOf(cluster);
  const { tls, security } = cluster.spec.http ?? {};
  const api = { port, ...(tls && { tls: {} }), ...(security === "Secure" ? { mustLogIn: true } : {}) };
  return port === null ? {} : { api };
};

/** The operator puts the broker's address into the certificate, unless another issuer signs it. */
const tlsJson = ({ tls }: Listener) => {
  const isGiven = tls?.secretName !== undefined && tls.issuerRef === undefined;
  return tls && { tls: isGiven ? {} : { awaitsHost: true } };
};

/** For whom tokens of service accounts must be made, so that those for other services are of no use here. */
export const accountAudienceOf = (cluster: ClusterResource): string =>
  processHostOf(`${cluster.metadata.name}.${namespaceOf(cluster)}`);

/** What a listener demands of its clients, as brokers are told: nothing where everybody is let in. */
function authenticationJson({ authentication }: Listener, cluster: ClusterResource) {
  if (authentication === undefined) return {};
  return { authentication: loginsOf(authentication, { audience: accountAudienceOf(cluster), keysFile: KEYS_FILE }) };
}

const authorizationJson = ({ spec: { authorization } }: ClusterResource) =>
  authorization === undefined
    ? {}
    : {
        authorization: {
          superUsers: [ADMIN_PRINCIPAL, ...(authorization.superUsers ?? [])],
          mode: authorization.mode ?? "Enforce",
        },
      };

/** The parts of `brokerJson` that say what brokers require of clients. */
export const securitySettingsOf = (cluster: ClusterResource) => ({
  listeners: listenersOf(cluster).map((listener) => ({
    name: listener.name,
    port: listener.port,
    ...authenticationJson(listener, cluster),
    ...tlsJson(listener),
  })),
  ...httpApiOf(cluster),
  ...authorizationJson(cluster),
});

const DEFAULT_LOG_LEVEL = "info";
const logLevelOf = ({ spec }: ClusterResource): string => spec.logLevel ?? DEFAULT_LOG_LEVEL;

/** Changes with whatever makes a running broker's settings old. */
export const configHash = (context: SpecContext): string =>
  hashOf({
    config: { ...startConfig(context.config), ...httpConfigOf(context.cluster.spec.http) },
    // Nothing where there is none of the rest: what brokers were told before it existed has not changed.
    listeners: listenersOf(context.cluster).map((listener) => {
      const { name, port, type, advertisedHost, advertisedPort } = listener;
      const tls = listener.tls && { tls: true };
      const logins = authenticationJson(listener, context.cluster);
      return { name, port, type, advertisedHost, advertisedPort, ...logins, ...tls };
    }),
    ...httpApiOf(context.cluster),
    ...authorizationJson(context.cluster),
    ...objectStoreJson(context.cluster),
    ...(logLevelOf(context.cluster) === DEFAULT_LOG_LEVEL ? {} : { logLevel: logLevelOf(context.cluster) }),
    // The platform reads these annotations when it creates a pod.
    ...serviceAccountMetadataOf(context.cluster),
  });

/**
 * A broker with a new volume has no metadata yet, and would send its token in plaintext to a peer that declines TLS.
 * The setting is not part of the hash, and a dynamic value takes precedence.
 */
const TLS_ONLY: Config = { "security.inter.broker.protocol": "SSL" };

export function brokerJson(context: SpecContext, { isTlsOnly = false } = {}): Record<string, unknown> {
  const { cluster } = context;
  const { name } = cluster.metadata;
  const namespace = namespaceOf(cluster);
  return {
    clusterId: context.clusterId,
    controller: {
      host: `${OPERATOR_SERVICE}.${context.operatorNamespace}.svc`,
      port: OPERATOR_PORT,
      path: `/clusters/${namespace}/${name}`,
    },
    listeners: listenersOf(cluster).map((listener) => listenerJson(listener, context)),
    http: { port: BROKER_HTTP_PORT },
    ...httpApiOf(cluster),
    config: {
      ...(isTlsOnly && TLS_ONLY),
      ...staticConfig(context.config, cluster.spec.replicas),
      ...httpConfigOf(cluster.spec.http),
    },
    ...authorizationJson(cluster),
    ...objectStoreJson(cluster),
    logLevel: logLevelOf(cluster),
  };
}

function listenerJson(listener: Listener, { advertised, cluster }: SpecContext): Record<string, unknown> {
  const { name, port, type, advertisedHost, advertisedPort } = listener;
  const inside = `{pod}.${namesOf(cluster.metadata.name).headless}.${namespaceOf(cluster)}.svc`;
  const host = advertisedHost ?? { internal: inside, nodeport: "{nodeIp}", loadbalancer: undefined }[type];
  const addresses = advertised.get(name) ?? [];
  return {
    name,
    port,
    ...(host === undefined ? {} : { advertisedHost: host }),
    ...(advertisedPort === undefined ? {} : { advertisedPort }),
    ...(addresses.length === 0 ? {} : { brokers: addresses }),
    ...authenticationJson(listener, cluster),
    ...tlsJson(listener),
  };
}

/** Each version of the settings has a key of its own: a pod of an old template keeps what it was started with. */
export const configKeyOf = (hash: string): string => `broker-${hash}.json`;

/** The object store of brokers that start with this version of the configuration; null: none, or unknown. */
export const storeLocationAt = (configMap: KubernetesObject | null, hash: string | null): string | null =>
  storesAt(configMap, hash)?.location ?? null;

/** Like `storeLocationAt`, with the option `restore`. */
export function storesAt(
  configMap: KubernetesObject | null,
  hash: string | null,
): { readonly location: string | null; readonly restore: StoresJson["restore"] } | null {
  const text = hash === null ? undefined : dataOf(configMap)[configKeyOf(hash)];
  try {
    const { objectStore, restore } = JSON.parse(text ?? "{}") as StoresJson;
    return { location: objectStore === undefined ? null : storeLocation(objectStore), restore };
  } catch {
    // Edited by hand: a broker cannot start with it either.
    return null;
  }
}

export interface ConfigMapOptions {
  /** Settings of running brokers that this Cluster set, those included that are about to be taken back. */
  readonly ownedKeys: readonly string[];
  /** Versions that pods or templates still name, as they are. */
  readonly kept: Readonly<Record<string, string>>;
  /** Every broker has an internal certificate, so none needs plaintext. */
  readonly isTlsOnly?: boolean;
}

export function configMapOf(context: SpecContext, { ownedKeys, kept, isTlsOnly }: ConfigMapOptions): KubernetesObject {
  const { cluster } = context;
  const names = namesOf(cluster.metadata.name);
  return {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: {
      name: names.configMap,
      namespace: namespaceOf(cluster),
      labels: labelsOf(cluster.metadata.name),
      annotations: {
        [DYNAMIC_CONFIG_ANNOTATION]: [...ownedKeys].sort().join(","),
        [ACCEPTED_CONFIG_ANNOTATION]: canonical(context.config),
        [ACCEPTED_LISTENERS_ANNOTATION]: canonical(listenersOf(cluster)),
        ...(cluster.spec.http === undefined ? {} : { [ACCEPTED_HTTP_ANNOTATION]: canonical(cluster.spec.http) }),
        ...(cluster.spec.restore && { [ACCEPTED_RESTORE_ANNOTATION]: canonical(cluster.spec.restore) }),
      },
      ownerReferences: [ownerOf(cluster)],
    },
    data: { ...kept, [configKeyOf(configHash(context))]: canonical(brokerJson(context, { isTlsOnly })) },
  };
}
