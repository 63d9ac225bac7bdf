import { existsSync, readdirSync, readFileSync } from "node:fs";
import path from "node:path";
import type { Credentials, TestCluster } from "./index.d.cts";

type Access = Pick<TestCluster, "commandConfig" | "ca" | "admin" | "users">;

const textOf = (...parts: string[]): string | null =>
  existsSync(path.join(...parts)) ? readFileSync(path.join(...parts), "utf8") : null;

/** Reads the files that `tidemark up` writes beside `commandConfig`, which an open cluster does not have. */
export function accessOf(commandConfig: string | null): Access {
  if (commandConfig === null) return { commandConfig, ca: null, admin: null, users: {} };
  const data = path.dirname(commandConfig);
  const ca = textOf(data, "tls", "ca.crt");
  const mechanism = /^sasl\.mechanism=(\S+)/m.exec(textOf(commandConfig) ?? "")?.[1] as
    | Credentials["mechanism"]
    | undefined;
  if (mechanism === undefined) return { commandConfig, ca, admin: null, users: {} };
  const admin = { mechanism, username: "admin", password: (textOf(data, "admin-password") ?? "").trim() };
  const secrets = path.join(data, "secrets");
  const users = (existsSync(secrets) ? readdirSync(secrets) : []).flatMap((secret): [string, Credentials][] => {
    const [username, password] = [textOf(secrets, secret, "username"), textOf(secrets, secret, "password")];
    return username === null || password === null ? [] : [[username, { mechanism, username, password }]];
  });
  return { commandConfig, ca, admin, users: Object.fromEntries(users) };
}
