import type { ConfigKeyDrafts } from "../config-key.ts";

/** The broker keys for auditing, re-authentication and inter-broker TLS. */
export const securityKeys: ConfigKeyDrafts = {
  "audit.log.enable": {
    type: "boolean",
    defaultValue: "false",
    update: "clusterWide",
    doc:
      "Whether brokers log authentications and administrative changes, with user and address " +
      "(docs/how-to/security.md).",
  },
  "connections.max.reauth.ms": {
    type: "long",
    defaultValue: "0",
    least: 0,
    doc:
      "Maximum session lifetime. After it, a client must re-authenticate on the same connection, or is " +
      "disconnected. 0: no limit.",
  },
  "security.inter.broker.protocol": {
    type: "string",
    defaultValue: "PLAINTEXT",
    oneOf: ["PLAINTEXT", "SSL"],
    update: "clusterWide",
    doc:
      "PLAINTEXT: brokers and controllers without TLS may join the cluster. SSL: they are rejected. Unless the " +
      "key is set, the controller sets SSL once all processes use TLS.",
  },
};
