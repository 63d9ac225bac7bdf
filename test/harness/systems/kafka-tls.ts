import { randomUUID } from "node:crypto";
import { appendFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { propertiesOf } from "#testing/kafka.ts";
import type { Access } from "../protocol/access.ts";
import { ScramUser } from "../protocol/scram-login.ts";
import { loopbackCertificate } from "./loopback-certificate.ts";

export interface KafkaTls {
  /** Settings of every node. */
  readonly settings: Readonly<Record<string, string>>;
  readonly access: Access;
  /** Both the name of the clients' listener and its security protocol. */
  readonly listener: "SSL" | "SASL_SSL";
  readonly formatArguments: readonly string[];
}

const MECHANISM = "SCRAM-SHA-256";
const LOGIN_MODULE = "org.apache.kafka.common.security.scram.ScramLoginModule required";

/** Clients authenticate on a second listener. Brokers still replicate over the first, with TLS alone. */
export function withScram({ settings, access }: KafkaTls): KafkaTls {
  const user = new ScramUser("admin", randomUUID());
  const login = {
    "security.protocol": "SASL_SSL",
    "sasl.mechanism": MECHANISM,
    "sasl.jaas.config": `${LOGIN_MODULE} username="${user.name}" password="${user.password}";`,
  };
  // Of two lines with the same key, the later one applies.
  appendFileSync(access.propertiesFile, propertiesOf(login));
  return {
    settings: {
      ...settings,
      "sasl.enabled.mechanisms": MECHANISM,
      "listener.name.sasl_ssl.scram-sha-256.sasl.jaas.config": `${LOGIN_MODULE};`,
    },
    access: { ...access, user },
    listener: "SASL_SSL",
    formatArguments: ["--add-scram", `${MECHANISM}=[name=${user.name},password=${user.password}]`],
  };
}

/** Writes what Kafka needs for TLS into `folder`. */
export async function kafkaTls(folder: string): Promise<KafkaTls> {
  const { key, cert, ca } = await loopbackCertificate("kafka");
  const [keyStore, trustStore] = [path.join(folder, "keystore.pem"), path.join(folder, "truststore.pem")];
  writeFileSync(keyStore, key + cert);
  writeFileSync(trustStore, ca);
  const trust = { "ssl.truststore.type": "PEM", "ssl.truststore.location": trustStore };
  const propertiesFile = path.join(folder, "client.properties");
  writeFileSync(propertiesFile, propertiesOf({ "security.protocol": "SSL", ...trust }));
  return {
    settings: { ...trust, "ssl.keystore.type": "PEM", "ssl.keystore.location": keyStore },
    access: { propertiesFile, ca },
    listener: "SSL",
    formatArguments: [],
  };
}
