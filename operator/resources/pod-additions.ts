import Type, { type Static } from "typebox";
import { celText, matching, type Rule, rules } from "./cel.ts";
import { breaches } from "./check.ts";
import { amountsSchema, envSchema, keyedBy, mountsSchema, volumeSchema } from "./container-fields.ts";
import { closed, namespaceName, onKubernetes } from "./fields.ts";
import { HTTP_API_PORT, HTTP_API_PORT_NAME } from "./http-api.ts";
import { BROKER_HTTP_PORT, BROKER_HTTP_PORT_NAME, DEFAULT_LISTENERS } from "./listeners.ts";
import { areRequestsWithinLimits } from "./pod-fields.ts";
import type { Schema } from "./schema.ts";

/* What a Cluster may add to its broker pods (ADR 62). */

/** Variables that the operator sets, that relocate the broker's files, or that change what Node loads or verifies. */
const RESERVED_VARIABLE = /^(PATH$|(POD|NODE|TIDEMARK|LD|OPENSSL|NAPI)_)/;
const EXTRA_CAS = "NODE_EXTRA_CA_CERTS";

const brokerVariableRules: readonly Rule[] = [
  {
    rule: `self == '${EXTRA_CAS}' || !self.matches(${celText(RESERVED_VARIABLE.source)})`,
    message:
      `must not be PATH or begin with POD_, NODE_ (except ${EXTRA_CAS}), TIDEMARK_, LD_, OPENSSL_ or NAPI_, ` +
      "which are reserved for the operator; remove the variable",
    holds: (name: string) => name === EXTRA_CAS || !RESERVED_VARIABLE.test(name),
  },
  {
    rule: "!self.startsWith('KAFKA_')",
    message: "must not begin with KAFKA_, because broker pods do not read these variables; use spec.config",
    holds: (name: string) => !name.startsWith("KAFKA_"),
  },
];

const words = (description: string) =>
  Type.Optional(Type.Array(Type.String({ maxLength: 4096 }), { maxItems: 32, description }));

const portSchema = closed({
  name: Type.Optional(Type.String({ ...namespaceName("Name of the port."), maxLength: 15 })),
  containerPort: Type.Integer({ minimum: 1024, maximum: 65_535, description: "Port number." }),
  protocol: Type.Optional(Type.Enum(["TCP", "UDP"], { type: "string", description: "If omitted, TCP." })),
});

const sidecarSchema = closed({
  name: Type.String({
    ...namespaceName("Name of the container."),
    ...rules({
      rule: "self != 'broker'",
      message: "must not be broker, which is the operator's container; choose another name",
      holds: (name: string) => name !== "broker",
    }),
  }),
  image: Type.String({
    maxLength: 512,
    description: "Image of the container.",
    ...matching("^\\S+$", "be an image name without spaces"),
  }),
  imagePullPolicy: Type.Optional(
    Type.Enum(["Always", "IfNotPresent", "Never"], { type: "string", description: "Pull policy of the image." }),
  ),
  command: words("Replaces the image's entry point."),
  args: words("Arguments of the entry point."),
  env: Type.Optional(envSchema("Environment variables of the container.")),
  ports: Type.Optional(
    Type.Array(portSchema, {
      maxItems: 8,
      description: "Ports of the container. The operator's NetworkPolicy does not open them.",
      ...keyedBy("containerPort"),
    }),
  ),
  resources: Type.Optional(
    closed(
      {
        requests: Type.Optional(amountsSchema("Resources reserved for the container.")),
        limits: Type.Optional(amountsSchema("Resource limits of the container.")),
      },
      { description: "Resources of the container. There are no defaults." },
    ),
  ),
  volumeMounts: Type.Optional(mountsSchema({ description: "Volume mounts of the container.", root: "/" })),
});

export const podAdditionFields = {
  logLevel: Type.Optional(
    Type.Enum(["debug", "info", "warn", "error"], {
      type: "string",
      "x-tidemark-default": "info",
      description: "Log level of the brokers. Changing it restarts them.",
      ...onKubernetes,
    }),
  ),
  env: Type.Optional({
    ...envSchema("Additional environment variables of the broker container.", ...brokerVariableRules),
    ...onKubernetes,
  }),
  volumes: Type.Optional(
    Type.Array(volumeSchema, {
      maxItems: 16,
      description: "Additional volumes of broker pods.",
      ...keyedBy("name"),
      ...onKubernetes,
    }),
  ),
  volumeMounts: Type.Optional({
    ...mountsSchema({ description: "Additional volume mounts of the broker container.", root: "/mnt/" }),
    ...onKubernetes,
  }),
  sidecars: Type.Optional(
    Type.Array(sidecarSchema, {
      maxItems: 4,
      description:
        "Additional containers of broker pods. They run as the pod's user, without capabilities and with a " +
        "read-only root file system.",
      ...keyedBy("name"),
      ...onKubernetes,
    }),
  ),
};

export type PodAdditions = Static<Type.TObject<typeof podAdditionFields>>;

interface Spec extends PodAdditions {
  readonly listeners?: readonly { readonly name?: string; readonly port: number }[];
  readonly http?: { readonly port?: number };
}

const mountsAreDeclared = (container: string): string =>
  `(!has(${container}.volumeMounts) || ` +
  `${container}.volumeMounts.all(m, has(self.volumes) && self.volumes.exists(v, v.name == m.name)))`;

const everySidecarPort = (test: string): string =>
  `!has(self.sidecars) || self.sidecars.all(s, !has(s.ports) || s.ports.all(p, ${test}))`;

const sidecarPortsOf = ({ sidecars = [] }: Spec): Static<typeof portSchema>[] =>
  sidecars.flatMap(({ ports = [] }) => ports);

const [DEFAULT_LISTENER] = DEFAULT_LISTENERS;
const RESERVED_PORT_NAMES: readonly string[] = [BROKER_HTTP_PORT_NAME, HTTP_API_PORT_NAME, DEFAULT_LISTENER.name];

/** Rules of a Cluster's spec. */
export const podAdditionRules: readonly Rule[] = [
  {
    rule: `${mountsAreDeclared("self")} && (!has(self.sidecars) || self.sidecars.all(s, ${mountsAreDeclared("s")}))`,
    message: "must list the volume of every volume mount in volumes; the operator's volumes cannot be mounted",
    holds: (spec: Spec) =>
      [spec, ...(spec.sidecars ?? [])]
        .flatMap(({ volumeMounts = [] }) => volumeMounts)
        .every((mount) => spec.volumes?.some(({ name }) => name === mount.name) === true),
  },
  {
    rule: everySidecarPort(
      `p.containerPort != ${BROKER_HTTP_PORT} && ` +
        `(!has(self.http) || p.containerPort != (has(self.http.port) ? self.http.port : ${HTTP_API_PORT})) && ` +
        "(has(self.listeners) ? self.listeners.all(l, l.port != p.containerPort) : " +
        `p.containerPort != ${DEFAULT_LISTENER.port})`,
    ),
    message: `must not give a sidecar port ${BROKER_HTTP_PORT} or the port of a listener or of http; choose another`,
    holds: (spec: Spec) => {
      const { listeners = DEFAULT_LISTENERS, http } = spec;
      const used = [BROKER_HTTP_PORT, http && (http.port ?? HTTP_API_PORT), ...listeners.map(({ port }) => port)];
      return sidecarPortsOf(spec).every(({ containerPort }) => !used.includes(containerPort));
    },
  },
  {
    // Services and PodMonitors select a pod's ports by name.
    rule: everySidecarPort(
      `!has(p.name) || (!(p.name in [${RESERVED_PORT_NAMES.map(celText).join(", ")}]) && ` +
        "(!has(self.listeners) || self.listeners.all(l, !has(l.name) || l.name != p.name)))",
    ),
    message: `must not name a sidecar's port ${RESERVED_PORT_NAMES.join(", ")} or like a listener; choose another name`,
    holds: (spec: Spec) => {
      const used = [...RESERVED_PORT_NAMES, ...(spec.listeners ?? []).map(({ name }) => name)];
      return sidecarPortsOf(spec).every(({ name }) => name === undefined || !used.includes(name));
    },
  },
];

/** The previous pod template is stored in an annotation, and an object's annotations may have 256 KiB. */
const SIZE_MAX_KIB = 64;

const POD_FIELDS = [
  ...["name", "namespace", "uid", "labels['KEY']", "annotations['KEY']"].map((field) => `metadata.${field}`),
  ...["nodeName", "serviceAccountName"].map((field) => `spec.${field}`),
  ...["hostIP", "hostIPs", "podIP", "podIPs"].map((field) => `status.${field}`),
];

/**
 * Kubernetes may check these only when it creates a pod, after the roll has deleted the previous pod. They are not in
 * the CRD, because CEL is too expensive in nested lists.
 */
const podRules: readonly Rule[] = [
  {
    rule: null,
    message: `must have one of these in every fieldRef.fieldPath: ${POD_FIELDS.join(", ")}`,
    holds: (spec: Spec) =>
      [spec, ...(spec.sidecars ?? [])]
        .flatMap(({ env = [] }) => env.flatMap(({ valueFrom }) => valueFrom?.fieldRef ?? []))
        .every(({ fieldPath }) => POD_FIELDS.includes(fieldPath.replace(/'[-./\w]+'/, "'KEY'"))),
  },
  {
    rule: null,
    message: "must not have a sidecar whose requests exceed its limits; lower the request or raise the limit",
    holds: ({ sidecars = [] }: Spec) => sidecars.every(({ resources = {} }) => areRequestsWithinLimits(resources)),
  },
  {
    rule: null,
    message: "must give the sidecars' ports unique names that contain a letter and no '--'",
    holds: (spec: Spec) => {
      const names = sidecarPortsOf(spec).flatMap(({ name }) => name ?? []);
      return new Set(names).size === names.length && names.every((name) => /[a-z]/.test(name) && !name.includes("--"));
    },
  },
];

const additionsSchema = Type.Object(
  podAdditionFields,
  rules(...podAdditionRules, ...podRules, {
    rule: null,
    message: `must have at most ${SIZE_MAX_KIB} KiB of env, volumes and sidecars; move long values to a ConfigMap`,
    holds: ({ env, volumes, volumeMounts, sidecars }: Spec) =>
      Buffer.byteLength(JSON.stringify([env, volumes, volumeMounts, sidecars])) <= SIZE_MAX_KIB * 1024,
  }),
) as unknown as Schema;

/** Null, or what is invalid. The operator checks too, because an older CRD stores these fields without validation. */
export function podAdditionsProblem(spec: Spec): string | null {
  const [first] = breaches(additionsSchema, spec, "spec");
  return first === undefined ? null : `${first.path} ${first.says}`;
}
