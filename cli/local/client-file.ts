import path from "node:path";
import { type ClientAccess, clientSettings } from "#contract/client-access.ts";
import { propertiesText } from "#contract/client-properties.ts";
import { ADMIN_USER, isPasswordMechanism, type PasswordMechanism } from "#contract/users.ts";
import { CLIENT_FILE, IDENTITY_FILE, readIdentity } from "./cluster-file.ts";
import { readText, removeFile, writeSecretFile } from "./files.ts";
import { caCertificatesOf } from "./tls-files.ts";

/** The first user's password, for the owner's eyes only. Another one written into it counts from the next start on. */
export const PASSWORD_FILE = "admin-password";

/** What a user of the cluster in a data folder connects with; `mechanism` undefined: nobody has to log in. */
interface LocalClientAccess extends Omit<ClientAccess, "login"> {
  readonly mechanism: PasswordMechanism | undefined;
}

export function localClientAccess(data: string, bootstrap: string): LocalClientAccess {
  const identity = readIdentity(path.join(data, IDENTITY_FILE));
  const mechanisms = (identity !== "unreadable" && identity?.security?.mechanisms) || [];
  const mechanism = mechanisms.find(isPasswordMechanism);
  const authorities = caCertificatesOf(data);
  const transport = authorities === null ? "PLAINTEXT" : "SSL";
  const securityProtocol = mechanism === undefined ? transport : `SASL_${transport}`;
  return { bootstrap, securityProtocol, authorities, mechanism };
}

/**
 * Keeps the file by which Kafka's clients, Kafka's tools and `tidemark` itself connect to the cluster of a data folder
 * that speaks TLS, or on which clients log in. Other clusters have none: null.
 * @throws TidemarkError DISK_FULL, DISK_FAILED
 */
export function writeClientFile(data: string, bootstrap: string): string | null {
  const file = path.join(data, CLIENT_FILE);
  const { mechanism, ...access } = localClientAccess(data, bootstrap);
  if (mechanism === undefined && access.authorities === null) {
    removeFile(file);
    return null;
  }
  const password = (readText(path.join(data, PASSWORD_FILE)) ?? "").trim();
  const login = mechanism === undefined ? null : { mechanism, username: ADMIN_USER, password };
  const text = propertiesText(clientSettings({ ...access, login })).trimEnd();
  if (readText(file)?.trimEnd() !== text) writeSecretFile(file, text);
  return file;
}
