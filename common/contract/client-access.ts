import { propertiesText } from "./client-properties.ts";
import type { PasswordMechanism } from "./users.ts";

/** What a client needs to connect and to log in. */
export interface ClientAccess {
  readonly bootstrap: string;
  /** Kafka's `security.protocol`. */
  readonly securityProtocol: string;
  /** Certificates as PEM that the client must trust; null where it needs none. */
  readonly authorities: string | null;
  readonly login: Login | null;
  /** Absent if the cluster has no schema registry. */
  readonly schemaRegistry?: RegistryAddress | undefined;
}

export interface RegistryAddress {
  readonly url: string;
  /** The cluster's one bundle of CA certificates, which a plaintext listener does not need; null if none is needed. */
  readonly authorities: string | null;
}

type Login = PasswordLogin | TokenLogin | CertificateLogin;

export interface PasswordLogin {
  readonly mechanism: PasswordMechanism;
  readonly username: string;
  readonly password: string;
}

interface TokenLogin {
  readonly mechanism: "OAUTHBEARER";
  readonly username: string;
  /** Absolute path of the file that has the token. */
  readonly tokenFile: string;
}

interface CertificateLogin {
  readonly mechanism: "certificate";
  readonly username: string;
  /** As PEM; the key in the form of PKCS#8. */
  readonly chain: string;
  readonly key: string;
}

const octal = (character: string): string => `\\${character.charCodeAt(0).toString(8).padStart(3, "0")}`;

/**
 * A string of JAAS. Java ends one at a line break, and config providers and frameworks replace `${…}`: both are written
 * as octal escapes.
 */
const quoted = (text: string): string => `"${text.replace(/["\\]/g, "\\$&").replace(/\p{Cc}|\$(?=\{)/gu, octal)}"`;

const SECURITY = "org.apache.kafka.common.security";

function loginSettings(login: Login): Record<string, string> {
  if (login.mechanism === "certificate") {
    return {
      "ssl.keystore.type": "PEM",
      "ssl.keystore.certificate.chain": login.chain,
      "ssl.keystore.key": login.key,
    };
  }
  if (login.mechanism === "OAUTHBEARER") {
    return {
      "sasl.mechanism": login.mechanism,
      "sasl.jaas.config": `${SECURITY}.oauthbearer.OAuthBearerLoginModule required;`,
      "sasl.login.callback.handler.class": `${SECURITY}.oauthbearer.OAuthBearerLoginCallbackHandler`,
      "sasl.oauthbearer.token.endpoint.url": `file://${login.tokenFile}`,
    };
  }
  const { mechanism, username, password } = login;
  const module = mechanism === "PLAIN" ? "plain.PlainLoginModule" : "scram.ScramLoginModule";
  const options = `required username=${quoted(username)} password=${quoted(password)};`;
  return { "sasl.mechanism": mechanism, "sasl.jaas.config": `${SECURITY}.${module} ${options}` };
}

/** The same as settings of Kafka's clients and tools. */
export const clientSettings = (access: ClientAccess): Record<string, string> => ({
  "bootstrap.servers": access.bootstrap,
  "security.protocol": access.securityProtocol,
  ...(access.authorities === null
    ? {}
    : { "ssl.truststore.type": "PEM", "ssl.truststore.certificates": access.authorities }),
  ...(access.login === null ? {} : loginSettings(access.login)),
});

/**
 * The same as the small files of a Service Binding, one for each key of a Secret: with the names that Kafka, Quarkus
 * and Spring look for, and all of it once more as a file that Kafka's tools take with `--command-config`.
 * Source: Service Binding for Kubernetes 1.0; Strimzi's Access Operator for the names.
 */
export function bindingFiles(access: ClientAccess): Record<string, string> {
  const { bootstrap, securityProtocol, login, schemaRegistry } = access;
  const authorities = access.authorities ?? schemaRegistry?.authorities ?? null;
  const names = login === null ? {} : { username: login.username, user: login.username, ...secretsOf(login) };
  const settings = clientSettings(access);
  const [mechanism, jaas] = [settings["sasl.mechanism"], settings["sasl.jaas.config"]];
  return {
    type: "kafka",
    provider: "tidemark",
    "bootstrap.servers": bootstrap,
    bootstrapServers: bootstrap,
    "bootstrap-servers": bootstrap,
    "security.protocol": securityProtocol,
    securityProtocol,
    ...names,
    ...(mechanism === undefined || jaas === undefined
      ? {}
      : { "sasl.mechanism": mechanism, saslMechanism: mechanism, "sasl.jaas.config": jaas }),
    ...(authorities === null ? {} : { "ca.crt": authorities }),
    ...(schemaRegistry && registryFiles(schemaRegistry, login)),
    "client.properties": propertiesText(settings),
  };
}

/** Named after the settings of Confluent's serializers. `client.properties` is only for Kafka's clients. */
const registryFiles = ({ url }: RegistryAddress, login: Login | null): Record<string, string> => ({
  "schema.registry.url": url,
  ...(login !== null && "password" in login && { "basic.auth.user.info": `${login.username}:${login.password}` }),
});

/** What proves who the client is. Java takes key and certificates as one file. */
function secretsOf(login: Login): Record<string, string> {
  if (login.mechanism === "OAUTHBEARER") return {};
  if (login.mechanism !== "certificate") return { password: login.password };
  return { "tls.crt": login.chain, "tls.key": login.key, "keystore.pem": login.key + login.chain };
}

/** Every name that `bindingFiles` may give: one that is there and not given has to go. */
export const BINDING_FILES = [
  "type",
  "provider",
  "bootstrap.servers",
  "bootstrapServers",
  "bootstrap-servers",
  "security.protocol",
  "securityProtocol",
  "username",
  "user",
  "password",
  "sasl.mechanism",
  "saslMechanism",
  "sasl.jaas.config",
  "ca.crt",
  "tls.crt",
  "tls.key",
  "keystore.pem",
  "schema.registry.url",
  "basic.auth.user.info",
  "client.properties",
] as const;
