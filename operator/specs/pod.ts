import type { V1PodTemplateSpec } from "@kubernetes/client-node";
import { NODE_FLAGS } from "#contract/node-flags.ts";
import { type Json } from "../ports/kubernetes.ts";
import type { ClusterSpec } from "../resources/cluster.ts";
import { HTTP_API_PORT_NAME } from "../resources/http-api.ts";
import { BROKER_HTTP_PORT, BROKER_HTTP_PORT_NAME } from "../resources/listeners.ts";
import { quantityOf } from "../resources/quantity.ts";
import { configHash, configKeyOf, httpApiPortOf, listenersOf } from "./broker-json.ts";
import type { SpecContext } from "./context.ts";
import type { ClusterResource } from "./custom-resources.ts";
import { listenerVolumeOf } from "./listener-endpoints.ts";
import { objectStoreMounts, objectStorePodLabels, objectStoreVolumes } from "./object-store.ts";
import { type TemplateAdditions, templateAdditionsOf } from "./pod-additions.ts";
import { schedulingOf } from "./scheduling.ts";
import { acceptsServiceAccounts, accountKeysMount, accountKeysVolume } from "./service-accounts.ts";
import { CONFIG_HASH_ANNOTATION, KUBECTL_RESTART_ANNOTATION, labelsOf, namesOf, RESTART_ANNOTATION } from "./naming.ts";

const MEBIBYTE = 2 ** 20;
export const USER_ID = 65532;
export const FIXED_USER = { runAsUser: USER_ID, runAsGroup: USER_ID, fsGroup: USER_ID };
/** A container's security context for the `restricted` Pod Security profile. */
export const RESTRICTED_CONTAINER = {
  allowPrivilegeEscalation: false,
  readOnlyRootFilesystem: true,
  capabilities: { drop: ["ALL"] },
};
/** A controlled shutdown moves every leader away and syncs the logs. */
const GRACE_SECONDS = 60;
/** Of the memory limit: the rest is for buffers of sockets and files, and for Node itself. */
const HEAP_SHARE = 0.5;
/** Less than this Node cannot run in, whatever the limit. */
const HEAP_LEAST_BYTES = 32 * MEBIBYTE;

const CERTIFICATE_VOLUME = "tls";
const LISTENER_VOLUME = "listener-tls";

/** The brokers of that template get a certificate. */
export function hasCertificateVolume(template: Json<V1PodTemplateSpec> | null): boolean {
  return template?.spec?.volumes?.some(({ name }) => name === CERTIFICATE_VOLUME) ?? false;
}

type Resources = NonNullable<ClusterSpec["resources"]>;

const DEFAULT_RESOURCES: Resources = {
  requests: { cpu: "100m", memory: "192Mi" },
  limits: { memory: "512Mi" },
};

const resourcesOf = (cluster: ClusterResource): Resources => cluster.spec.resources ?? DEFAULT_RESOURCES;

/** Without a memory limit Node's own bound holds. */
export function heapFlags(resources: Resources): string[] {
  const limit = resources.limits?.memory;
  const bytes = limit === undefined ? null : quantityOf(limit);
  if (bytes === null) return [];
  return [`--max-old-space-size=${Math.floor(Math.max(HEAP_LEAST_BYTES, bytes * HEAP_SHARE) / MEBIBYTE)}`];
}

const UNPRIVILEGED_PORT_MIN = 1024;

/** Brokers run without capabilities. Some container runtimes then deny low ports unless this safe sysctl is set. */
function lowPortsOf(cluster: ClusterResource): { readonly sysctls?: readonly object[] } {
  const lowest = Math.min(...listenersOf(cluster).map(({ port }) => port), httpApiPortOf(cluster) ?? BROKER_HTTP_PORT);
  if (lowest >= UNPRIVILEGED_PORT_MIN) return {};
  return { sysctls: [{ name: "net.ipv4.ip_unprivileged_port_start", value: String(lowest) }] };
}

/** The pod template of brokers: fits the `restricted` Pod Security profile, and has no token of the API server. */
export function podTemplateOf(context: SpecContext): Record<string, unknown> {
  const { cluster } = context;
  const { metadata, spec } = cluster;
  const restartedAt = metadata.annotations?.[RESTART_ANNOTATION];
  const additions = templateAdditionsOf(spec);
  return {
    metadata: {
      labels: { ...spec.podLabels, ...objectStorePodLabels(cluster), ...labelsOf(metadata.name) },
      annotations: {
        ...spec.podAnnotations,
        [CONFIG_HASH_ANNOTATION]: configHash(context),
        ...(restartedAt === undefined ? {} : { [RESTART_ANNOTATION]: restartedAt }),
        ...(context.kubectlRestart === null ? {} : { [KUBECTL_RESTART_ANNOTATION]: context.kubectlRestart }),
      },
    },
    spec: {
      serviceAccountName: namesOf(metadata.name).serviceAccount,
      automountServiceAccountToken: false,
      enableServiceLinks: false,
      terminationGracePeriodSeconds: GRACE_SECONDS,
      securityContext: {
        runAsNonRoot: true,
        ...(spec.podSecurityContext ?? (context.hasPlatformUser ? {} : FIXED_USER)),
        fsGroupChangePolicy: "OnRootMismatch",
        seccompProfile: { type: "RuntimeDefault" },
        ...lowPortsOf(cluster),
      },
      ...schedulingOf(cluster),
      ...(spec.imagePullSecrets === undefined ? {} : { imagePullSecrets: spec.imagePullSecrets }),
      // The broker is first: kubectl and released operators read the first container.
      containers: [
        container(context, additions),
        ...additions.sidecars.map((sidecar) => ({ ...sidecar, securityContext: RESTRICTED_CONTAINER })),
      ],
      volumes: [...volumes(context), ...additions.volumes],
    },
  };
}

function container(context: SpecContext, additions: TemplateAdditions): Record<string, unknown> {
  const { cluster, brokerImage } = context;
  const { image, imagePullPolicy } = cluster.spec;
  const resources = resourcesOf(cluster);
  const apiPort = httpApiPortOf(cluster);
  return {
    name: "broker",
    image: image === undefined || image === "" ? brokerImage : image,
    ...(imagePullPolicy === undefined ? {} : { imagePullPolicy }),
    command: ["node", ...NODE_FLAGS, ...heapFlags(resources), "broker/pod-main.ts"],
    workingDir: "/app",
    env: [...environment(), ...additions.env],
    ports: [
      ...listenersOf(cluster).map(({ name, port }) => ({ name, containerPort: port, protocol: "TCP" })),
      { name: BROKER_HTTP_PORT_NAME, containerPort: BROKER_HTTP_PORT, protocol: "TCP" },
      ...(apiPort === null ? [] : [{ name: HTTP_API_PORT_NAME, containerPort: apiPort, protocol: "TCP" }]),
    ],
    resources,
    securityContext: RESTRICTED_CONTAINER,
    // Alive = the event loop answers. Neither recovery nor the ISR count: a restart would mend neither.
    livenessProbe: probe("/healthz", { periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6 }),
    readinessProbe: probe("/readyz", { periodSeconds: 1, timeoutSeconds: 2, failureThreshold: 3 }),
    volumeMounts: [
      { name: "config", mountPath: "/etc/tidemark", readOnly: true },
      { name: "token", mountPath: "/etc/tidemark-token", readOnly: true },
      ...(context.hasCertificate ? [{ name: CERTIFICATE_VOLUME, mountPath: "/etc/tidemark-tls", readOnly: true }] : []),
      ...listenerVolumeOf(cluster, LISTENER_VOLUME).map(() => ({
        name: LISTENER_VOLUME,
        mountPath: "/etc/tidemark-listener-tls",
        readOnly: true,
      })),
      ...(acceptsServiceAccounts(cluster) ? [accountKeysMount] : []),
      ...objectStoreMounts(cluster),
      { name: "data", mountPath: "/var/lib/tidemark" },
      { name: "tmp", mountPath: "/tmp" },
      ...additions.volumeMounts,
    ],
  };
}

const probe = (path: string, timing: object): object => ({ httpGet: { path, port: BROKER_HTTP_PORT_NAME }, ...timing });

function environment(): object[] {
  const fields = {
    POD_NAME: "metadata.name",
    POD_NAMESPACE: "metadata.namespace",
    POD_UID: "metadata.uid",
    POD_IP: "status.podIP",
    NODE_NAME: "spec.nodeName",
    NODE_IP: "status.hostIP",
  };
  // The version of the path is written out, because the API server writes it in and would seem to differ.
  return Object.entries(fields).map(([name, fieldPath]) => ({
    name,
    valueFrom: { fieldRef: { apiVersion: "v1", fieldPath } },
  }));
}

function volumes(context: SpecContext): object[] {
  const { metadata, spec } = context.cluster;
  const names = namesOf(metadata.name);
  const { ephemeral = false, size } = spec.storage ?? {};
  return [
    {
      name: "config",
      configMap: {
        name: names.configMap,
        items: [{ key: configKeyOf(configHash(context)), path: "broker.json" }],
      },
    },
    { name: "token", secret: { secretName: names.secret } },
    ...(context.hasCertificate ? [{ name: CERTIFICATE_VOLUME, secret: { secretName: names.certificate } }] : []),
    ...listenerVolumeOf(context.cluster, LISTENER_VOLUME),
    ...(acceptsServiceAccounts(context.cluster) ? [accountKeysVolume(context.cluster)] : []),
    ...objectStoreVolumes(context.cluster),
    { name: "tmp", emptyDir: { sizeLimit: "64Mi" } },
    ...(ephemeral ? [{ name: "data", emptyDir: size === undefined ? {} : { sizeLimit: String(size) } }] : []),
  ];
}
