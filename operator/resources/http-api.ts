import Type from "typebox";
import { rules } from "./cel.ts";
import { securitySchema } from "./cluster-security.ts";
import { closed } from "./fields.ts";
import { tlsSchema } from "./listener-tls.ts";
import { BROKER_HTTP_PORT, DEFAULT_LISTENERS } from "./listeners.ts";
import { peersSchema } from "./network-peers.ts";

/** That of REST Proxy, whose clients come here. */
export const HTTP_API_PORT = 8082;
/** Its name in the pod: longer than a listener's may be. */
export const HTTP_API_PORT_NAME = "http-api-port";
const PORT_MAX = 65_535;

/** The HTTP API for applications; absent: it is not served. */
export const httpSchema = closed(
  {
    port: Type.Optional(
      Type.Integer({
        minimum: 1,
        maximum: PORT_MAX,
        default: HTTP_API_PORT,
        description:
          "Port of the HTTP API. On Kubernetes, every broker and the Service NAME-http use it. Locally, the first " +
          "broker uses it and the other brokers use the following ports.",
        ...rules({
          rule: `self != ${BROKER_HTTP_PORT}`,
          message: `must not be ${BROKER_HTTP_PORT}, the inter-broker port; choose another port`,
          holds: (port: number) => port !== BROKER_HTTP_PORT,
        }),
      }),
    ),
    tls: Type.Optional(
      tlsSchema(
        "Serves the API over HTTPS. With {}, the Cluster's CA signs the certificate, as for listeners. If " +
          "omitted, plaintext unless the API is Secure.",
      ),
    ),
    security: Type.Optional(
      securitySchema(
        "Secure: tls defaults to {}, and clients must authenticate. Open: only explicit settings apply. Defaults " +
          "to the Cluster's security.",
      ),
    ),
    schemaRegistry: Type.Optional(
      closed(
        {},
        {
          description:
            "With {}, the API also serves a schema registry with Confluent's REST API. If omitted, the registry is " +
            "off, and its stored schemas are kept.",
        },
      ),
    ),
    records: Type.Optional(
      Type.Boolean({
        description:
          "Whether the API produces and reads records. With false, it serves only metadata and the schema " +
          "registry. Defaults to true.",
      }),
    ),
    networkPolicyPeers: peersSchema(
      "Sources that may connect to the API, besides the Cluster's brokers and mirror; [] admits no others. " +
        "If omitted, the sources that the listeners admit with the same credentials; with records: false, all.",
    ),
  },
  {
    description:
      "HTTP API for applications (docs/reference/http.md). " +
      "It requires authentication only if it is Secure or all listeners " +
      "have authentication. If omitted, the API is off.",
  },
);

interface Ports {
  readonly http?: { readonly port?: number };
  readonly listeners?: readonly { readonly port: number }[];
}

/** A rule of spec, because listeners stand beside it. */
export const httpPortIsFree = {
  rule:
    "!has(self.http) || !has(self.http.port) || !has(self.listeners) || " +
    "self.listeners.all(one, one.port != self.http.port)",
  message: "must have an http.port that no listener uses; choose another port",
  holds: ({ http, listeners = DEFAULT_LISTENERS }: Ports) =>
    http === undefined || listeners.every(({ port }) => port !== (http.port ?? HTTP_API_PORT)),
};
