import { clientSettings } from "#contract/client-access.ts";
import { propertiesText } from "#contract/client-properties.ts";
import { ALLOW_OPEN_VARIABLE, ENFORCED_VARIABLE } from "#contract/mirror.ts";
import type { KubernetesObject, ObjectMeta } from "../ports/kubernetes.ts";
import type { MirrorSpec } from "../resources/mirror.ts";
import type { Listener } from "./broker-json.ts";
import { base64 } from "./certificates.ts";
import {
  componentAccountOf,
  componentMetadataOf,
  componentPodSpecOf,
  componentSelectorOf,
  componentUserOf,
} from "./component.ts";
import { passwordMechanismOf, serviceAddressOf } from "./component-listener.ts";
import type { ClusterResource } from "./custom-resources.ts";
import { hashOf } from "./hash.ts";
import { CONFIG_HASH_ANNOTATION, namesOf } from "./naming.ts";
import { protectionOf } from "./protection.ts";
import { httpApiUrlOf } from "./services.ts";
import { textIn } from "./user-secret.ts";

const DEFAULT_RESOURCES = { requests: { cpu: "100m", memory: "256Mi" }, limits: { memory: "1Gi" } };
const SHARD_LABEL = "tidemark.dev/mirror-shard";
const OWN_DIRECTORY = "/etc/tidemark-mirror";
export const SOURCE_DIRECTORY = "/etc/tidemark-source";
export const PROPERTIES_KEY = "client.properties";
const REGISTRY_AUTH_KEY = "registry-auth";
const REGISTRY_CA_KEY = "registry-ca.crt";

/** A mirror that can run. */
export interface DesiredMirror {
  /** With `security` written out, and with the listeners that its brokers serve. */
  readonly cluster: ClusterResource;
  readonly spec: MirrorSpec;
  readonly listener: Listener;
  /** Null if the listener has no passwords. */
  readonly password: string | null;
  /** The CA certificates of the brokers; null where the system's apply. */
  readonly authorities: string | null;
  /** Whether the spec and every running broker apply ACLs to every client. */
  readonly enforcesAcls: boolean;
  /** The Secrets that the spec names. */
  readonly sourceSecret: KubernetesObject | null;
  readonly registrySecret: KubernetesObject | null;
}

export const shardNameOf = (cluster: ClusterResource, shard: number): string =>
  `${namesOf(cluster.metadata.name).mirror}-${shard}`;

const metadataOf = (cluster: ClusterResource, owner: KubernetesObject): ObjectMeta =>
  componentMetadataOf({ cluster, component: "mirror" }, owner);

/** The mirror listens on no port. Its Service only owns the other objects. */
export const mirrorServiceOf = (cluster: ClusterResource): KubernetesObject => ({
  apiVersion: "v1",
  kind: "Service",
  metadata: metadataOf(cluster, cluster),
  spec: { clusterIP: "None" },
});

/** Admits no connection. Egress stays open, because the addresses of the source's brokers are unknown. */
export const mirrorPolicyOf = (cluster: ClusterResource, service: KubernetesObject): KubernetesObject => ({
  apiVersion: "networking.k8s.io/v1",
  kind: "NetworkPolicy",
  metadata: metadataOf(cluster, service),
  spec: {
    podSelector: { matchLabels: componentSelectorOf("mirror", cluster.metadata.name) },
    policyTypes: ["Ingress"],
  },
});

export function mirrorAccountOf({ cluster, spec }: DesiredMirror, service: KubernetesObject): KubernetesObject {
  const account = componentAccountOf({ cluster, component: "mirror" }, service);
  const annotations = spec.serviceAccountAnnotations;
  return annotations === undefined ? account : { ...account, metadata: { ...account.metadata, annotations } };
}

function targetPropertiesOf({ cluster, listener, password, authorities }: DesiredMirror): string {
  const mechanism = passwordMechanismOf(listener);
  const login = mechanism && password && { mechanism, username: componentUserOf("mirror"), password };
  const hasTls = listener.tls !== undefined;
  return propertiesText(
    clientSettings({
      bootstrap: serviceAddressOf(cluster, listener),
      securityProtocol: `${login ? "SASL_" : ""}${hasTls ? "SSL" : "PLAINTEXT"}`,
      authorities: hasTls ? authorities : null,
      login: login || null,
    }),
  );
}

/** The registry's Secret in the form that `tidemark mirror run` reads. */
function registryFilesOf({ registrySecret }: DesiredMirror): Record<string, string> {
  const text = (key: string): string | null => textIn(registrySecret, key);
  const [token, username, ca] = [text("token")?.trim(), text("username")?.trim(), text("ca.crt")];
  const authorization = token ? `Bearer ${token}` : username && `${username}:${text("password")}`;
  return { ...(authorization && { [REGISTRY_AUTH_KEY]: authorization }), ...(ca && { [REGISTRY_CA_KEY]: ca }) };
}

export function mirrorSecretOf(desired: DesiredMirror, service: KubernetesObject): KubernetesObject {
  const { cluster, password } = desired;
  const files = {
    [PROPERTIES_KEY]: targetPropertiesOf(desired),
    ...(password === null ? {} : { password }),
    ...registryFilesOf(desired),
  };
  return {
    apiVersion: "v1",
    kind: "Secret",
    metadata: metadataOf(cluster, service),
    type: "Opaque",
    data: Object.fromEntries(Object.entries(files).map(([name, text]) => [name, base64(text)])),
  };
}

function optionsOf(desired: DesiredMirror): string[] {
  const { cluster, spec, sourceSecret } = desired;
  const registry = spec.schemaRegistry;
  const files = registryFilesOf(desired);
  const own = (key: string): string | undefined => (key in files ? `${OWN_DIRECTORY}/${key}` : undefined);
  const values = {
    "command-config": `${OWN_DIRECTORY}/${PROPERTIES_KEY}`,
    from: spec.source.bootstrapServers.join(),
    "from-config": sourceSecret === null ? undefined : `${SOURCE_DIRECTORY}/${PROPERTIES_KEY}`,
    topics: spec.topics?.join(),
    groups: spec.groups?.join(),
    promote: spec.promote?.join() || undefined,
    rate: spec.megabytesPerSecond,
    "from-registry": registry?.url,
    "from-registry-auth-file": own(REGISTRY_AUTH_KEY),
    "from-registry-ca-file": registry?.url.startsWith("https:") ? own(REGISTRY_CA_KEY) : undefined,
    "to-registry": registry && httpApiUrlOf(cluster),
  };
  const options = Object.entries(values).flatMap(([name, value]) => (value === undefined ? [] : `--${name}=${value}`));
  options.push(...(spec.accept ?? []).map((id) => `--accept=${id}`));
  const copiesAcls = spec.acls === true && protectionOf(cluster).authorization !== "None";
  // The kubelet expands $(NAME) in arguments, and reads $$ as $.
  return [...options, ...(copiesAcls ? ["--acls"] : [])].map((option) => option.replaceAll("$", () => "$$"));
}

/** Only `security: Open` in the spec allows an open copy. A level that the operator chose or recorded does not. */
const protectionVariablesOf = ({ cluster, enforcesAcls }: DesiredMirror): { name: string; value: string }[] => [
  ...(cluster.spec.security === "Open" ? [{ name: ALLOW_OPEN_VARIABLE, value: "true" }] : []),
  ...(enforcesAcls ? [{ name: ENFORCED_VARIABLE, value: "true" }] : []),
];

/**
 * Changes with everything that the process reads at its start. It covers the versions of the named Secrets, not their
 * contents, so that it cannot confirm a guessed password.
 */
export function mirrorHashOf(desired: DesiredMirror): string {
  const secrets = [desired.sourceSecret, desired.registrySecret].map((secret) => secret?.metadata.resourceVersion);
  // A cloud's webhook reads the ServiceAccount's annotations only when a pod is created.
  const identity = Object.entries(desired.spec.serviceAccountAnnotations ?? {});
  const options = [...optionsOf(desired), ...protectionVariablesOf(desired)];
  return hashOf([options, desired.spec.shards ?? 1, targetPropertiesOf(desired), secrets, ...identity]);
}

export interface ShardOptions {
  readonly shard: number;
  readonly image: string;
  readonly hasPlatformUser: boolean;
}

/** Unlike a StatefulSet, a Deployment replaces the pod of a silent node. Two processes of one shard are harmless. */
export function mirrorDeploymentOf(
  desired: DesiredMirror,
  service: KubernetesObject,
  { shard, image, hasPlatformUser }: ShardOptions,
): KubernetesObject {
  const { cluster, spec } = desired;
  const { name } = cluster.metadata;
  const { shards = 1, source, resources = DEFAULT_RESOURCES } = spec;
  const secrets = [
    { name: "own", secretName: namesOf(name).mirror, mountPath: OWN_DIRECTORY },
    ...(source.secretName ? [{ name: "source", secretName: source.secretName, mountPath: SOURCE_DIRECTORY }] : []),
  ];
  const container = {
    image,
    command: ["node", "--disable-warning=ExperimentalWarning", "/app/cli/main.ts", "mirror", "run"],
    args: [...optionsOf(desired), `--shard=${shard}/${shards}`],
    // The source's client.properties names the other keys of its Secret by relative paths.
    workingDir: source.secretName ? SOURCE_DIRECTORY : "/app",
    // It must not name other files, such as the password for the target.
    env: [{ name: "TIDEMARK_SOURCE_DIRECTORY", value: SOURCE_DIRECTORY }, ...protectionVariablesOf(desired)],
    resources,
    // The condition quotes the error with which the process exits.
    terminationMessagePolicy: "FallbackToLogsOnError",
    volumeMounts: secrets.map(({ name, mountPath }) => ({ name, mountPath, readOnly: true })),
  };
  const volumes = secrets.map(({ name, secretName }) => ({ name, secret: { secretName } }));
  const labels = { ...componentSelectorOf("mirror", name), [SHARD_LABEL]: String(shard) };
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { ...metadataOf(cluster, service), name: shardNameOf(cluster, shard) },
    spec: {
      // The operator may not delete the Deployment of a removed shard.
      replicas: shard < shards ? 1 : 0,
      // A pod with an earlier `promote` must stop even if its successor cannot start.
      strategy: { type: "Recreate" },
      revisionHistoryLimit: 0,
      selector: { matchLabels: labels },
      template: {
        metadata: { labels, annotations: { [CONFIG_HASH_ANNOTATION]: mirrorHashOf(desired) } },
        spec: componentPodSpecOf({ cluster, component: "mirror" }, { hasPlatformUser, container, volumes }),
      },
    },
  };
}
