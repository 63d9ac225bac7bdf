import { writeFileSync } from "node:fs";
import path from "node:path";
import { propertiesOf } from "#testing/kafka.ts";
import type { Access } from "../protocol/access.ts";
import { loopbackCertificate } from "./loopback-certificate.ts";

export interface KafkaTls {
  /** Settings of every node. */
  readonly settings: Readonly<Record<string, string>>;
  readonly access: Access;
}

/** Writes what Kafka needs for TLS into `folder`. */
export function kafkaTls(folder: string): KafkaTls {
  const { key, cert, ca } = loopbackCertificate("kafka");
  const [keyStore, trustStore] = [path.join(folder, "keystore.pem"), path.join(folder, "truststore.pem")];
  writeFileSync(keyStore, key + cert);
  writeFileSync(trustStore, ca);
  const trust = { "ssl.truststore.type": "PEM", "ssl.truststore.location": trustStore };
  const propertiesFile = path.join(folder, "client.properties");
  writeFileSync(propertiesFile, propertiesOf({ "security.protocol": "SSL", ...trust }));
  return {
    settings: { ...trust, "ssl.keystore.type": "PEM", "ssl.keystore.location": keyStore },
    access: { propertiesFile, ca },
  };
}
