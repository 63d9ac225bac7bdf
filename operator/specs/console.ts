import type { V1Deployment } from "@kubernetes/client-node";
import {
  CONSOLE_DIRECTORIES,
  CONSOLE_SETTINGS_VARIABLE,
  type ConsoleSettings,
  parseConsoleSettings,
} from "#contract/console-settings.ts";
import type { CertificateFiles } from "../ports/certificate-issuer.ts";
import { fieldsOf, type KubernetesObject, type ObjectMeta } from "../ports/kubernetes.ts";
import { base64 } from "./certificates.ts";
import { componentMetadataOf, componentPodSpecOf, componentSelectorOf } from "./component.ts";
import type { DesiredConsole } from "./console-settings.ts";
import { canonical } from "./hash.ts";
import { defaultConsolePeersOf } from "./listener-peers.ts";
import { namesOf, selectorOf } from "./naming.ts";
import { commonSources, type Sources } from "./policy-sources.ts";
import { isExternal } from "./services.ts";
import { textIn } from "./user-secret.ts";

const PORT_NAME = "console";
const DEFAULT_RESOURCES = { requests: { cpu: "50m", memory: "128Mi" }, limits: { memory: "1Gi" } };
/** OpenShift's DNS pods listen on 5353. */
const DNS_PORTS = [53, 5353].flatMap((port) => ["UDP", "TCP"].map((protocol) => ({ port, protocol })));
const CLIENT_SECRET_KEY = "clientSecret";
const REGISTRY_KEYS = ["username", "password", "token", "ca.crt"] as const;

export function hasRegistryKeys(secret: KubernetesObject): boolean {
  const keys = new Set(REGISTRY_KEYS.filter((key) => textIn(secret, key) !== null));
  return keys.size > 0 && keys.has("username") === keys.has("password");
}

export const hasClientSecret = (secret: KubernetesObject): boolean => textIn(secret, CLIENT_SECRET_KEY) !== null;

export const consoleSelectorOf = (cluster: string): Record<string, string> => componentSelectorOf("console", cluster);

const metadataOf = ({ cluster }: DesiredConsole, owner: KubernetesObject): ObjectMeta =>
  componentMetadataOf({ cluster, component: "console" }, owner);

export function consoleServiceOf(desired: DesiredConsole): KubernetesObject {
  const { cluster, settings } = desired;
  const scheme = settings.hasTls ? "https" : "http";
  return {
    apiVersion: "v1",
    kind: "Service",
    metadata: metadataOf(desired, cluster),
    spec: {
      type: "ClusterIP",
      selector: consoleSelectorOf(cluster.metadata.name),
      ports: [{ name: scheme, port: settings.port, targetPort: PORT_NAME, protocol: "TCP", appProtocol: scheme }],
    },
  };
}

export function consoleSecretOf(
  desired: DesiredConsole,
  service: KubernetesObject,
  { certificate, password }: { readonly certificate: CertificateFiles | null; readonly password: string | null },
): KubernetesObject {
  const files = {
    ...(certificate && { "tls.crt": certificate.chain, "tls.key": certificate.key, "ca.crt": certificate.authorities }),
    ...(password === null ? {} : { password }),
  };
  return {
    apiVersion: "v1",
    kind: "Secret",
    metadata: metadataOf(desired, service),
    type: "Opaque",
    data: Object.fromEntries(Object.entries(files).map(([name, text]) => [name, base64(text)])),
  };
}

/**
 * Null if the Cluster turns NetworkPolicies off and the console names no peers.
 * @param kept  the sources beyond which none is admitted yet.
 */
export function consolePolicyOf(
  desired: DesiredConsole,
  service: KubernetesObject,
  kept?: Sources,
): KubernetesObject | null {
  const { cluster, spec, listener, settings } = desired;
  const from = commonSources(spec.networkPolicyPeers ?? defaultConsolePeersOf(cluster, listener), kept);
  if (from === undefined && cluster.spec.networkPolicy?.enabled === false) return null;
  const rule = { ports: [{ port: settings.port, protocol: "TCP" }], ...(from === undefined ? {} : { from }) };
  const egress = egressOf(desired);
  return {
    apiVersion: "networking.k8s.io/v1",
    kind: "NetworkPolicy",
    metadata: metadataOf(desired, service),
    spec: {
      podSelector: { matchLabels: consoleSelectorOf(cluster.metadata.name) },
      policyTypes: egress === null ? ["Ingress"] : ["Ingress", "Egress"],
      // A rule with an empty `from` would admit all sources.
      ...(from?.length === 0 ? {} : { ingress: [rule] }),
      ...(egress === null ? {} : { egress }),
    },
  };
}

/** Null where the destinations are unknown: a policy sees the pods and ports behind an address, not the address. */
function egressOf({ cluster, listener, settings }: DesiredConsole): object[] | null {
  const isAdvertisedElsewhere =
    isExternal(listener) || (listener.advertisedHost ?? listener.advertisedPort) !== undefined;
  if (isAdvertisedElsewhere || settings.registryUrl !== null || settings.login?.oidc !== undefined) return null;
  const brokers = { podSelector: { matchLabels: selectorOf(cluster.metadata.name) } };
  return [{ to: [brokers], ports: [{ port: listener.port, protocol: "TCP" }] }, { ports: DNS_PORTS }];
}

export interface ConsoleDeploymentOptions {
  readonly image: string;
  /** The platform chooses the pod's user, unless the Cluster does. */
  readonly hasPlatformUser: boolean;
  /** Sessions are in the pod's memory, so there is at most one pod. */
  readonly replicas: 0 | 1;
}

export function consoleDeploymentOf(
  desired: DesiredConsole,
  service: KubernetesObject,
  { image, hasPlatformUser, replicas }: ConsoleDeploymentOptions,
): KubernetesObject {
  const { cluster } = desired;
  const labels = consoleSelectorOf(cluster.metadata.name);
  const volumes = volumesOf(desired);
  const pod = {
    hasPlatformUser,
    container: containerOf(desired, image, volumes),
    volumes: volumes.map(({ name, source }) => ({ name, ...source })),
  };
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: metadataOf(desired, service),
    spec: {
      replicas,
      // A pod with weaker settings must stop even if its successor cannot start.
      strategy: { type: "Recreate" },
      revisionHistoryLimit: 0,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: componentPodSpecOf({ cluster, component: "console" }, pod) },
    },
  };
}

interface Volume {
  readonly name: keyof typeof CONSOLE_DIRECTORIES;
  readonly source: object;
}

/** The pod starts without the optional volumes, and reads their files once they exist. */
function volumesOf({ cluster, spec, settings }: DesiredConsole): Volume[] {
  const names = namesOf(cluster.metadata.name);
  const volumes: Volume[] = [{ name: "own", source: { secret: { secretName: names.console } } }];
  if (settings.hasBrokerTls) {
    volumes.push({ name: "brokers", source: { configMap: { name: names.trust, optional: true } } });
  }
  const secretName = spec.schemaRegistry?.secretName;
  if (secretName !== undefined) {
    const items = REGISTRY_KEYS.map((key) => ({ key, path: key }));
    volumes.push({ name: "registry", source: { secret: { secretName, items, optional: true } } });
  }
  if (spec.oidc?.secretName !== undefined) {
    const items = [{ key: CLIENT_SECRET_KEY, path: CLIENT_SECRET_KEY }];
    volumes.push({ name: "oidc", source: { secret: { secretName: spec.oidc.secretName, items, optional: true } } });
  }
  return volumes;
}

function containerOf({ spec, settings }: DesiredConsole, image: string, volumes: readonly Volume[]): object {
  const httpGet = { path: "/healthz", port: PORT_NAME, scheme: settings.hasTls ? "HTTPS" : "HTTP" };
  return {
    image,
    // No --max-old-space-size: it would override the heap limits of the search workers.
    command: ["node", "--disable-warning=ExperimentalWarning", "console/pod-main.ts"],
    workingDir: "/app",
    env: [{ name: CONSOLE_SETTINGS_VARIABLE, value: canonical(settings) }],
    ports: [{ name: PORT_NAME, containerPort: settings.port, protocol: "TCP" }],
    resources: spec.resources ?? DEFAULT_RESOURCES,
    // Neither probe depends on the brokers: the console must stay reachable while they are down.
    livenessProbe: { httpGet, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6 },
    readinessProbe: { httpGet, periodSeconds: 3, timeoutSeconds: 3, failureThreshold: 5 },
    volumeMounts: volumes.map(({ name }) => ({ name, mountPath: CONSOLE_DIRECTORIES[name], readOnly: true })),
  };
}

/** The settings with which the Deployment starts its pod; null if they were removed by hand. */
export function consoleSettingsIn(deployment: KubernetesObject): ConsoleSettings | null {
  const { containers = [] } = fieldsOf<V1Deployment>(deployment).spec?.template?.spec ?? {};
  const variable = containers.flatMap(({ env = [] }) => env).find(({ name }) => name === CONSOLE_SETTINGS_VARIABLE);
  return parseConsoleSettings(variable?.value ?? "");
}
