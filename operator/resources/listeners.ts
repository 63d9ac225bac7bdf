import Type from "typebox";
import { matching, rules } from "./cel.ts";
import { closed, onKubernetes } from "./fields.ts";
import { labelKey } from "./label-fields.ts";
import { securitySchema } from "./cluster-security.ts";
import { BROKER_PLACEHOLDER, exposeSchema } from "./listener-expose.ts";
import { tlsSchema } from "./listener-tls.ts";
import { cidrSchema, peersSchema } from "./network-peers.ts";
import { authenticationSchema } from "./security.ts";

/** Kubernetes 1.31 ignores `maxLength` in the cost of `string()`, and would reject the CRD as too expensive. */
const IS_SUM = "type(one.advertisedPort) == string && one.advertisedPort.endsWith('{ordinal}')";

/** What brokers, operator and Prometheus talk to: a port of every broker pod that no listener may take. */
export const BROKER_HTTP_PORT = 8081;
/** Its name in the pod. */
export const BROKER_HTTP_PORT_NAME = "http";
export const DEFAULT_LISTENERS = [{ name: "internal", port: 9092, type: "internal" }] as const;
const PORT_MAX = 65_535;

/** With it the longest name of a Service is 63 characters: see CLUSTER_NAME_LENGTH_MAX. */
const NAME_LENGTH_MAX = 12;
const PLACEHOLDERS = ["{pod}", "{ordinal}", "{podIp}", "{nodeName}", "{nodeIp}", "{namespace}"] as const;

/**
 * What counts where nothing is said. Not written into the object: `kubectl apply` and Argo CD compare lists as a whole,
 * and would find one changed for ever.
 */
const byDefault = (value: string) => ({ "x-tidemark-default": value });

const annotations = (description: string) =>
  Type.Optional(
    Type.Record(Type.String(), Type.String({ maxLength: 4096 }), { description, maxProperties: 32, ...onKubernetes }),
  );

const listenerSchema = closed({
  name: Type.Optional(
    Type.String({
      minLength: 1,
      maxLength: NAME_LENGTH_MAX,
      ...byDefault("internal"),
      description: "Name of the listener, used for the pods' port and in the names of its Services.",
      ...matching(
        "^[a-z](-?[a-z0-9])*$",
        "be lower-case letters, digits and single '-', beginning with a letter and ending with a letter or digit",
      ),
      ...rules({
        rule: `self != '${BROKER_HTTP_PORT_NAME}'`,
        message: `must not be ${BROKER_HTTP_PORT_NAME}, the name of the inter-broker port; choose another name`,
        holds: (name: string) => name !== BROKER_HTTP_PORT_NAME,
      }),
    }),
  ),
  port: Type.Integer({
    minimum: 1,
    maximum: PORT_MAX,
    description:
      "Port for Kafka clients. On Kubernetes, every broker uses it. Locally, the first broker uses it and the " +
      "other brokers use the following ports.",
    ...rules({
      rule: `self != ${BROKER_HTTP_PORT}`,
      message: `must not be ${BROKER_HTTP_PORT}, the inter-broker port; choose another port`,
      holds: (port: number) => port !== BROKER_HTTP_PORT,
    }),
  }),
  type: Type.Optional(
    Type.Enum(["internal", "nodeport", "loadbalancer"], {
      type: "string",
      ...byDefault("internal"),
      description:
        "internal: reachable inside Kubernetes. nodeport: a node port for each broker. loadbalancer: a load " +
        "balancer for each broker and one for the bootstrap address. For cluster-ip and tlsroute, see expose.",
      "x-tidemark-kubernetes-only": ["nodeport", "loadbalancer"],
    }),
  ),
  expose: Type.Optional(exposeSchema),
  tls: Type.Optional(
    tlsSchema(
      "Turns on TLS. With {}, the Cluster's own CA signs the certificate; clients find the CA certificate in the " +
        "ConfigMap NAME-ca. If omitted, plaintext unless the listener is Secure.",
    ),
  ),
  authentication: Type.Optional(authenticationSchema),
  security: Type.Optional(
    securitySchema(
      "Secure: tls and authentication default to {}. Open: only explicit settings apply. Defaults to the Cluster's " +
        "security.",
    ),
  ),
  advertisedHost: Type.Optional(
    Type.String({
      minLength: 1,
      maxLength: 253,
      description:
        `Host that a broker advertises to clients; may contain ${PLACEHOLDERS.join(", ")}. The default depends on ` +
        "the listener's type.",
      ...matching(
        "^([a-zA-Z0-9.-]|[{](pod|ordinal|podIp|nodeName|nodeIp|namespace)[}])+$",
        `be a host name, which may contain the placeholders ${PLACEHOLDERS.join(", ")}`,
      ),
      ...onKubernetes,
    }),
  ),
  advertisedPort: Type.Optional(
    Type.Unsafe<string | number>({
      type: ["string", "integer"],
      minimum: 1,
      maximum: PORT_MAX,
      maxLength: 16,
      description:
        "Port that a broker advertises to clients: a number, or a sum such as 31000+{ordinal} for one port per " +
        "broker. With type nodeport it must be a sum, and sets the node port. The default depends on the " +
        "listener's type.",
      "x-kubernetes-int-or-string": true,
      ...matching(
        "^[1-9][0-9]{0,4}([+][{]ordinal[}])?$",
        "be a port, or a port plus {ordinal}, such as 31000 or 31000+{ordinal}",
      ),
      ...onKubernetes,
    }),
  ),
  nodePort: Type.Optional(
    Type.Integer({
      minimum: 1,
      maximum: PORT_MAX,
      description:
        "Node port of the bootstrap Service NAME-bootstrap-LISTENER. If omitted, Kubernetes chooses a port, which " +
        "changes when the Cluster is recreated. For the brokers' ports, see advertisedPort.",
      ...onKubernetes,
    }),
  ),
  serviceAnnotations: annotations("Annotations of all Services of the listener, for example for cloud load balancers."),
  brokerServiceAnnotations: annotations(
    "Additional annotations of the per-broker Services; {ordinal} in a value is replaced by the broker id.",
  ),
  loadBalancerClass: Type.Optional({
    ...labelKey(
      "Load balancer class of the listener's Services. If omitted, the platform's default. Changing it recreates " +
        "the Services.",
    ),
    ...onKubernetes,
  }),
  loadBalancerSourceRanges: Type.Optional(
    Type.Array(cidrSchema, {
      maxItems: 64,
      description: "Client address ranges that the load balancers admit. If omitted or [], all addresses.",
      ...onKubernetes,
    }),
  ),
  networkPolicyPeers: peersSchema(
    "Sources that may connect to the listener, besides the Cluster's brokers, console and mirror; " +
      "[] admits no others. " +
      "If omitted, all sources.",
  ),
});

type Listener = Type.Static<typeof listenerSchema>;

const nameOf = (one: string): string => `(has(${one}.name) ? ${one}.name : '${DEFAULT_LISTENERS[0].name}')`;
const isOutside = "has(one.type) && one.type != 'internal'";

export const listenersSchema = Type.Array(listenerSchema, {
  minItems: 1,
  maxItems: 8,
  default: DEFAULT_LISTENERS,
  description: "Listeners for Kafka clients.",
  "x-tidemark-local-items-max": 1,
  ...rules(
    {
      rule: `self.all(one, self.exists_one(other, ${nameOf("other")} == ${nameOf("one")}))`,
      message: "must have unique names; a listener without a name is named internal",
      holds: (listeners: readonly Listener[]) =>
        new Set(listeners.map(({ name = DEFAULT_LISTENERS[0].name }) => name)).size === listeners.length,
    },
    {
      rule:
        `self.all(one, (${isOutside}) || !(has(one.nodePort) || (!has(one.expose) && ` +
        "(has(one.serviceAnnotations) || has(one.brokerServiceAnnotations)))))",
      message:
        "must have nodePort, serviceAnnotations and brokerServiceAnnotations only with type nodeport or " +
        "loadbalancer (annotations also with expose); remove them, or set the type",
      holds: (listeners: readonly Listener[]) =>
        listeners.every(
          ({ type = "internal", expose, nodePort, serviceAnnotations, brokerServiceAnnotations }) =>
            type !== "internal" ||
            (nodePort === undefined &&
              (expose !== undefined || (serviceAnnotations ?? brokerServiceAnnotations) === undefined)),
        ),
    },
    {
      rule: `self.all(one, !has(one.expose) || !((${isOutside}) || has(one.advertisedHost)))`,
      message:
        "must not have expose together with advertisedHost or with type nodeport or loadbalancer; use " +
        "expose.hostTemplate and expose.type",
      holds: (listeners: readonly Listener[]) =>
        listeners.every(
          ({ expose, type = "internal", advertisedHost }) =>
            expose === undefined || (type === "internal" && advertisedHost === undefined),
        ),
    },
    {
      rule:
        "self.all(one, !has(one.expose) || !has(one.expose.hostTemplate) || " +
        `one.expose.hostTemplate.matches(r'${BROKER_PLACEHOLDER}') || ` +
        `(has(one.advertisedPort) && ${IS_SUM}))`,
      message: "must have {ordinal} in expose.hostTemplate or in advertisedPort: each broker needs its own address",
      holds: (listeners: readonly Listener[]) =>
        listeners.every(
          ({ expose, advertisedPort = "" }) =>
            expose?.hostTemplate === undefined ||
            new RegExp(BROKER_PLACEHOLDER).test(`${expose.hostTemplate}:${advertisedPort}`),
        ),
    },
    {
      rule: "self.all(one, !has(one.loadBalancerClass) || (has(one.type) && one.type == 'loadbalancer'))",
      message: "must have a loadBalancerClass only with type loadbalancer; remove it, or set the type",
      holds: (listeners: readonly Listener[]) =>
        listeners.every(({ type, loadBalancerClass }) => type === "loadbalancer" || loadBalancerClass === undefined),
    },
    {
      rule: "self.all(one, !has(one.loadBalancerSourceRanges) || (has(one.type) && one.type == 'loadbalancer'))",
      message:
        "must have loadBalancerSourceRanges only with type loadbalancer; for other types, use networkPolicyPeers",
      holds: (listeners: readonly Listener[]) =>
        listeners.every((one) => one.type === "loadbalancer" || one.loadBalancerSourceRanges === undefined),
    },
    {
      rule: "self.all(one, self.exists_one(other, other.port == one.port))",
      message: "must have unique ports; give every listener its own port",
      holds: (listeners: readonly Listener[]) => new Set(listeners.map(({ port }) => port)).size === listeners.length,
    },
    {
      rule: "self.all(one, !has(one.type) || one.type != 'nodeport' || !has(one.advertisedPort) || " + `(${IS_SUM}))`,
      message:
        "must have an advertisedPort such as 31000+{ordinal} with type nodeport: each broker needs its own node port",
      holds: (listeners: readonly Listener[]) =>
        listeners.every(
          ({ type, advertisedPort }) =>
            type !== "nodeport" || advertisedPort === undefined || String(advertisedPort).endsWith("{ordinal}"),
        ),
    },
  ),
});

const FIRST_PORT = "int(string(one.advertisedPort).replace('+{ordinal}', ''))";
const ORDINAL = `(${IS_SUM} ? self.replicas - 1 : 0)`;

/** The port that one broker's clients are told: 31000+{ordinal} is 31002 for broker 2. */
export function advertisedPortOf(advertisedPort: string | number, ordinal: number): number {
  const first = Number(String(advertisedPort).replace("+{ordinal}", ""));
  return String(advertisedPort).endsWith("{ordinal}") ? first + ordinal : first;
}

/** A rule of spec, because only the number of brokers tells the last port. */
export const advertisedPortsFit = {
  rule:
    "!has(self.listeners) || self.listeners.all(one, !has(one.advertisedPort) || " +
    `${FIRST_PORT} + ${ORDINAL} <= ${PORT_MAX})`,
  message: `must have an advertisedPort of at most ${PORT_MAX} for every broker; start from a lower port`,
  holds: ({ replicas, listeners = [] }: { replicas: number; listeners?: readonly Listener[] }) =>
    listeners.every(({ advertisedPort = 1 }) => advertisedPortOf(advertisedPort, replicas - 1) <= PORT_MAX),
};
