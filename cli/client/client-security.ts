import { isUtf8 } from "node:buffer";
import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import { decodeText, markedEncoding } from "#base/bom-decoder.ts";
import { withoutSecrets } from "#base/redaction.ts";
import { propertiesIn } from "#contract/properties-parser.ts";
import { readBytes } from "../local/files.ts";
import { loginIn } from "./config/sasl-settings.ts";
import { shownValue } from "./config/quoting.ts";
import { type PropertiesFile, Settings } from "./config/settings.ts";
import { tlsIn } from "./config/tls-settings.ts";
import type { ClientSecurity } from "../../client/security.ts";

/** What a file of `--command-config` says. */
export interface ClientConfig {
  /** Null when the file names no brokers. */
  readonly bootstrap: string | null;
  readonly security: ClientSecurity;
  /** The same with the file read as UTF-8, where that gives other credentials than Java's ISO 8859-1. */
  readonly asUtf8: ClientSecurity | null;
  /** Settings that have no effect on a command. */
  readonly unused: readonly string[];
}

export const PLAIN: ClientSecurity = {};

const PROTOCOLS = ["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"];
/** Settings of brokers, of Kerberos and of token refresh: they do not change how a command connects. */
const INERT = [
  /^ssl\.(client\.auth|principal\.|allow\.)/,
  /^sasl\.(kerberos|enabled|mechanism|server|oauthbearer|login\.(refresh|retry|connect|read))\./,
];

/**
 * Reads a file that Kafka's tools take with `--command-config`, once: it may be a pipe.
 * @throws TidemarkError BAD_INPUT that names the setting which is not supported.
 */
export function clientConfigIn(file: string, limits: Pick<PropertiesFile, "directory"> = {}): ClientConfig {
  const origin = { file, ...limits };
  const bytes = readBytes(file);
  if (bytes === null) throw new TidemarkError("BAD_INPUT", `${withoutSecrets(file)}: no such file`);
  const [java, unicode] = [bytes.toString("latin1"), decodeText(bytes)];
  // Java would misread a byte order mark; what it stands for is not in doubt.
  const text = markedEncoding(bytes) === null ? java : unicode;
  if (text.includes("\0")) throw new TidemarkError("BAD_INPUT", `${file}: is not a properties file; save it as UTF-8`);
  if (text === unicode || !isUtf8(bytes)) return configOf(origin, text);
  // Editors write UTF-8, and so did version 0.1.0.
  const [asJava, asUtf8] = [attempt(origin, java), attempt(origin, unicode)];
  if (asJava === null) return asUtf8 ?? configOf(origin, unicode);
  const credentials = ({ security }: ClientConfig): string => JSON.stringify(security.sasl ?? null);
  return asUtf8 === null || credentials(asUtf8) === credentials(asJava)
    ? asJava
    : { ...asJava, asUtf8: asUtf8.security };
}

function attempt(origin: PropertiesFile, text: string): ClientConfig | null {
  try {
    return configOf(origin, text);
  } catch (error) {
    if (isTidemarkError(error)) return null;
    throw error;
  }
}

function configOf(origin: PropertiesFile, text: string): ClientConfig {
  const settings = new Settings(origin, propertiesOf(origin.file, text));
  if (settings.get("config.providers")) {
    settings.reject("config.providers", "is not supported; write the values into the file");
  }
  const protocol = (settings.get("security.protocol") ?? "PLAINTEXT").toUpperCase();
  if (!PROTOCOLS.includes(protocol)) {
    settings.reject("security.protocol", `must be ${PROTOCOLS.join(", ")}, not ${shownValue(protocol)}`);
  }
  const [hasTls, hasSasl] = [protocol.endsWith("SSL"), protocol.startsWith("SASL")];
  const clientId = settings.get("client.id");
  // Brokers log the client id, and show it to other clients.
  if (/(sasl\.jaas\.config|ssl\.keystore\.key|\.password|\.secret|\.user\.info)\s*[=:]/.test(clientId ?? "")) {
    settings.reject("client.id", "contains another setting; put each setting on its own line");
  }
  const security = {
    ...(hasTls ? { tls: tlsIn(settings) } : {}),
    ...(hasSasl ? { sasl: loginIn(settings) } : {}),
    ...(clientId ? { clientId } : {}),
  };
  const bootstrap = settings.get("bootstrap.servers") || null;
  // A password that this kind of store does not need changes nothing either.
  const isSecurity = (key: string): boolean =>
    (key === "security.providers" || (hasTls && key.startsWith("ssl.")) || (hasSasl && key.startsWith("sasl."))) &&
    !INERT.some((pattern) => pattern.test(key)) &&
    !/^ssl\.(key|keystore|truststore)\.password$/.test(key);
  const { unread } = settings;
  const unsupported = unread.find((key) => isSecurity(key) && settings.get(key) !== "");
  if (unsupported !== undefined) settings.reject(settings.shown(unsupported), "is not supported; remove it");
  return { bootstrap, security, asUtf8: null, unused: unread.map((key) => settings.shown(key)) };
}

function propertiesOf(file: string, text: string): Map<string, string> {
  try {
    return propertiesIn(text);
  } catch (cause) {
    throw isTidemarkError(cause) ? new TidemarkError("BAD_INPUT", `${file}: ${cause.message}`, { cause }) : cause;
  }
}
