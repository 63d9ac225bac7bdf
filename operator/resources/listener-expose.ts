import Type, { type Static } from "typebox";
import { matching, rules } from "./cel.ts";
import { closed, namespaceName, objectName, onKubernetes } from "./fields.ts";

/*
 * The listener types behind a proxy. They are not values of a listener's `type`, because released operators create
 * load balancers for every value that they do not know (ADR 61).
 */

export const GATEWAY_GROUP = "gateway.networking.k8s.io";
export const TLS_ROUTE_PORT = 443;

export const BROKER_PLACEHOLDER = "[{](ordinal|pod|nodeId|nodePodName)[}]";
const WORD = "([a-z0-9]|[{](ordinal|pod|nodeId|nodePodName|namespace)[}])+";

const port = (description: string) => Type.Optional(Type.Integer({ minimum: 1, maximum: 65_535, description }));

const parentRefSchema = closed({
  name: objectName("Name of the Gateway."),
  namespace: Type.Optional(namespaceName("Namespace of the Gateway. If omitted, the Cluster's namespace.")),
  sectionName: Type.Optional(objectName("Name of the Gateway's listener. If omitted, all that match.")),
  port: port("Port of the Gateway's listener. It does not change advertisedPort."),
  kind: Type.Optional(
    Type.String({
      minLength: 1,
      maxLength: 63,
      "x-tidemark-default": "Gateway",
      description: "Kind of the parent, such as ListenerSet.",
      ...matching("^[A-Za-z][A-Za-z0-9]*$", "be a kind such as Gateway"),
    }),
  ),
  group: Type.Optional({ ...objectName("API group of the parent."), "x-tidemark-default": GATEWAY_GROUP }),
});
export type ParentRef = Static<typeof parentRefSchema>;

interface Exposed {
  readonly type: string;
  readonly hostTemplate?: string;
  readonly bootstrap?: object;
  readonly parentRefs?: object;
  readonly routeAnnotations?: object;
}

export const exposeSchema = closed(
  {
    type: Type.Enum(["cluster-ip", "tlsroute"], {
      type: "string",
      description:
        "cluster-ip: a ClusterIP Service for each broker and one for the bootstrap address, for your own proxy. " +
        `tlsroute: also a Gateway API TLSRoute for each Service; advertisedPort defaults to ${TLS_ROUTE_PORT}.`,
    }),
    hostTemplate: Type.Optional(
      Type.String({
        minLength: 1,
        maxLength: 253,
        description:
          "Host of each broker at the proxy; may contain {ordinal} (or {nodeId}), {pod} (or {nodePodName}) and " +
          "{namespace}. With cluster-ip, defaults to the DNS name of the broker's Service.",
        ...matching(
          `^${WORD}(([.]|-+)${WORD})*$`,
          "be a lower-case host name, which may contain the placeholders {ordinal}, {pod} and {namespace}",
        ),
      }),
    ),
    bootstrap: Type.Optional(
      closed(
        {
          host: objectName("Bootstrap host. The listener's certificate covers it."),
          port: port("Bootstrap port. Defaults to the port that broker 0 advertises."),
        },
        { description: "Bootstrap address at the proxy. With cluster-ip, defaults to the bootstrap Service." },
      ),
    ),
    parentRefs: Type.Optional(
      Type.Array(parentRefSchema, { minItems: 1, maxItems: 8, description: "Gateways that the TLSRoutes attach to." }),
    ),
    routeAnnotations: Type.Optional(
      Type.Record(Type.String(), Type.String({ maxLength: 4096 }), {
        maxProperties: 32,
        description: "Annotations of the TLSRoutes, for example for ExternalDNS.",
      }),
    ),
  },
  {
    description: "Exposes the listener through one proxy or Gateway. The listener's type must be internal or omitted.",
    ...onKubernetes,
    ...rules(
      {
        rule:
          "self.type != 'tlsroute' || (has(self.parentRefs) && has(self.bootstrap) && has(self.hostTemplate) && " +
          `self.hostTemplate.matches(r'${BROKER_PLACEHOLDER}'))`,
        message:
          "must have parentRefs, bootstrap.host and a hostTemplate that contains {ordinal} or {pod} with type " +
          "tlsroute: the Gateway selects the broker by its host name",
        holds: ({ type, parentRefs, bootstrap, hostTemplate = "" }: Exposed) =>
          type !== "tlsroute" ||
          (parentRefs !== undefined && bootstrap !== undefined && new RegExp(BROKER_PLACEHOLDER).test(hostTemplate)),
      },
      {
        rule: "self.type == 'tlsroute' || !(has(self.parentRefs) || has(self.routeAnnotations))",
        message: "must have parentRefs and routeAnnotations only with type tlsroute; remove them, or set the type",
        holds: ({ type, parentRefs, routeAnnotations }: Exposed) =>
          type === "tlsroute" || (parentRefs ?? routeAnnotations) === undefined,
      },
    ),
  },
);

/** Replaces Strimzi's placeholders with those that brokers fill in. */
export const advertisedHostOf = (hostTemplate: string): string =>
  hostTemplate.replaceAll("{nodeId}", "{ordinal}").replaceAll("{nodePodName}", "{pod}");
