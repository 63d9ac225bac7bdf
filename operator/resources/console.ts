import Type, { type Static } from "typebox";
import { matching, rules } from "./cel.ts";
import { oidcSchema } from "./console-oidc.ts";
import { closed, objectName, onKubernetes } from "./fields.ts";
import { tlsSchema } from "./listener-tls.ts";
import { peersSchema } from "./network-peers.ts";
import { resourcesSchema } from "./pod-fields.ts";

export const IDLE_TIMEOUT_SECONDS = 1800;

/** Also for the source registry of a mirror. */
export const registrySchema = (description: string, onChange: string) =>
  closed(
    {
      url: Type.String({
        minLength: 1,
        maxLength: 1024,
        description: "Base URL of the registry, such as https://schemas.example.org/apis/ccompat/v7.",
        ...matching(
          "^https?://[A-Za-z0-9.-]+(:[0-9]{1,5})?(/[A-Za-z0-9._~%/-]*)?$",
          "be an http:// or https:// URL without credentials or a query; put credentials into the Secret",
        ),
      }),
      secretName: Type.Optional(
        objectName(
          "A Secret in the Cluster's namespace with username and password, or with a bearer token in token. Its " +
            `ca.crt, if present, replaces the system's CAs. ${onChange}`,
        ),
      ),
    },
    { description },
  );

/** The web console; absent: there is none. */
export const consoleSchema = closed(
  {
    listener: Type.Optional(
      Type.String({
        minLength: 1,
        maxLength: 12,
        description:
          "Name of the listener that the console connects to. If omitted, one that accepts passwords or tokens, " +
          "or with anonymous, one without authentication, or with oidc, one with oauth. " +
          "Internal listeners are preferred.",
      }),
    ),
    anonymous: Type.Optional(
      Type.Enum(["ReadOnly", "ReadWrite"], {
        type: "string",
        description:
          "Admits every visitor without a login, as User:ANONYMOUS; requires a listener without authentication. If " +
          "omitted, people log in with their Kafka password or token.",
      }),
    ),
    oidc: Type.Optional(oidcSchema),
    readOnly: Type.Optional(
      Type.Boolean({
        "x-tidemark-default": false,
        description: "Rejects every change, whatever the ACLs of the user allow.",
      }),
    ),
    tls: Type.Optional(
      tlsSchema(
        "The console's certificate. If omitted, the Cluster's CA signs it; the CA certificate is ca.crt in the " +
          "Secret NAME-console.",
      ),
    ),
    plaintext: Type.Optional(
      Type.Boolean({
        "x-tidemark-default": false,
        description: "Serves HTTP instead of HTTPS. Anyone who can read the traffic can read passwords and records.",
      }),
    ),
    hosts: Type.Optional(
      Type.Array(
        Type.String({
          minLength: 1,
          maxLength: 253,
          description: "A DNS name or an IPv4 address.",
          ...matching("^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$", "be a lower-case host name without a port or a wildcard"),
        }),
        {
          maxItems: 32,
          "x-kubernetes-list-type": "set",
          description:
            "Host names that browsers use, such as that of an Ingress. The console rejects every other Host header " +
            "except localhost and the names of its Service. The certificate covers them.",
        },
      ),
    ),
    basePath: Type.Optional(
      Type.String({
        minLength: 1,
        maxLength: 128,
        "x-tidemark-default": "/",
        description: "Path under which the console is served. An Ingress must pass the path on unchanged.",
        ...matching("^(/[A-Za-z0-9_~-][A-Za-z0-9._~-]*)*/?$", "be a path that starts with '/', such as /kafka"),
      }),
    ),
    idleTimeoutSeconds: Type.Optional(
      Type.Integer({
        minimum: 60,
        maximum: 604_800,
        "x-tidemark-default": IDLE_TIMEOUT_SECONDS,
        description: "A session ends when its user has not used the page for this long.",
      }),
    ),
    schemaRegistry: Type.Optional(
      registrySchema(
        "A Confluent-compatible schema registry, for decoding Avro, Protobuf and JSON Schema records.",
        "The console reloads it without a restart.",
      ),
    ),
    networkPolicyPeers: peersSchema(
      "Sources that may connect to the console, such as an Ingress controller. With [], only kubectl port-forward " +
        "reaches it. If omitted, the sources that the listeners admit with the same credentials.",
    ),
    resources: Type.Optional(
      resourcesSchema({
        description:
          "Resources of the console's container. Defaults to requests of 50m CPU and 128Mi of memory, and a limit " +
          "of 1Gi. Setting any part replaces all of these defaults.",
        requests: "Resources reserved for the console.",
        limits: "Resource limits of the console. With less than 1Gi of memory, concurrent searches can restart it.",
      }),
    ),
  },
  {
    description:
      "Web console: a Deployment and the Service NAME-console (docs/how-to/console.md). " +
      "Changing it restarts no broker. " +
      "If omitted, there is no console.",
    ...onKubernetes,
    ...rules(
      {
        rule: "!(has(self.tls) && has(self.plaintext) && self.plaintext)",
        message: "must not have both tls and plaintext: true; remove one",
        holds: ({ tls, plaintext }: { tls?: object; plaintext?: boolean }) => tls === undefined || plaintext !== true,
      },
      {
        rule: "!(has(self.anonymous) && self.anonymous == 'ReadWrite' && has(self.readOnly) && self.readOnly)",
        message: "must not have both anonymous: ReadWrite and readOnly: true; use anonymous: ReadOnly",
        holds: ({ anonymous, readOnly }: { anonymous?: string; readOnly?: boolean }) =>
          anonymous !== "ReadWrite" || readOnly !== true,
      },
      {
        rule: "!(has(self.anonymous) && has(self.oidc))",
        message: "must not have both anonymous and oidc; remove one",
        holds: ({ anonymous, oidc }: { anonymous?: string; oidc?: object }) =>
          anonymous === undefined || oidc === undefined,
      },
    ),
  },
);

export type ConsoleSpec = Static<typeof consoleSchema>;
