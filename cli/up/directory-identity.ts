import { existsSync, readdirSync } from "node:fs";
import path from "node:path";
import { TidemarkError } from "#base/errors.ts";
import { PASSWORD_FILE } from "../local/client-file.ts";
import { CLIENT_FILE, IDENTITY_FILE, type Identity, isIdentityDamaged, readIdentity } from "../local/cluster-file.ts";
import { readText } from "../local/files.ts";

export const CLUSTER_NAME_DEFAULT = "local";

interface Start {
  readonly folder: string;
  /** Of the Cluster resource; undefined without one. */
  readonly name: string | undefined;
  readonly recovers: boolean;
  /** The command line of this start, with `--recover`. */
  readonly recoverCommand: string;
  say(line: string): void;
}

/**
 * The identity of the cluster in a data directory; null if the directory is new. With `--recover`, a lost identity is
 * rebuilt from the brokers' directories.
 * @throws TidemarkError BAD_INPUT, FOLDER_OF_ANOTHER_CLUSTER
 */
export function identityOf(start: Start): Identity | null {
  const { folder, name } = start;
  const file = path.join(folder, IDENTITY_FILE);
  const identity = readIdentity(file);
  if (identity === null || identity === "unreadable") {
    const rebuilt = rebuiltIdentity(start);
    if (rebuilt === null && identity === null) return null;
    if (rebuilt !== null && start.recovers) return rebuilt;
    const remedy =
      rebuilt === null
        ? `restore it, or move ${folder} away to start a new cluster`
        : `to rebuild it, run \`${start.recoverCommand}\``;
    const problem = identity === null ? `${file} is missing; ` : `${file} is unreadable; `;
    throw new TidemarkError("BAD_INPUT", problem + remedy);
  }
  if (name !== undefined && name !== identity.name) {
    const says = `${folder} has the data of Cluster ${identity.name}, not of ${name}; use another --data`;
    throw new TidemarkError("FOLDER_OF_ANOTHER_CLUSTER", says);
  }
  if (!isIdentityDamaged(file)) return identity;
  start.say(`warning: ${file} is missing, damaged or out of date; restoring its copy`);
  // Version 0.1.0 does not update the copy, and may have secured the cluster after a rollback.
  return identity.security === undefined && hadAuthentication(folder) ? { ...identity, isSecure: true } : identity;
}

/** Whether clients had to authenticate when the cluster last ran. Every version rewrites this file at its start. */
const hadAuthentication = (folder: string): boolean => /^sasl\./m.test(readText(path.join(folder, CLIENT_FILE)) ?? "");

/** Null if no broker has stored a cluster id. The ports are chosen again. */
function rebuiltIdentity({ folder, name }: Start): Identity | null {
  const brokers = readdirSync(folder).flatMap((entry) => /^broker-(\d{1,3})$/.exec(entry)?.[1] ?? []);
  const ids = brokers.flatMap((id) => {
    const properties = readText(path.join(folder, `broker-${id}`, "meta.properties")) ?? "";
    return /^cluster\.id=(\S+)$/m.exec(properties)?.[1] ?? [];
  });
  const [commonest] = [...Map.groupBy(ids, (id) => id).values()].sort((a, b) => b.length - a.length);
  if (commonest?.[0] === undefined) return null;
  return {
    clusterId: commonest[0],
    name: name ?? CLUSTER_NAME_DEFAULT,
    ports: { controller: 0, kafka: new Array<number>(Math.max(...brokers.map(Number)) + 1).fill(0), http: [], api: [] },
    // A cluster that has had an admin user must not come back open.
    ...(existsSync(path.join(folder, PASSWORD_FILE)) || hadAuthentication(folder) ? { isSecure: true } : {}),
  };
}
