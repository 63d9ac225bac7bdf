import { readFileSync } from "node:fs";
import path from "node:path";
import { customResource } from "../custom-resource.ts";
import { nameOf } from "./cell.ts";

type Mechanism = "SCRAM-SHA-256" | "SCRAM-SHA-512";

/** How a client is told to log in: by the file that the product writes, or by settings of its own. */
export type Login = "client.properties" | "HTTP Basic" | Mechanism;

/** Rights on topics and groups, as a User has them. */
export interface Rights {
  readonly topics?: readonly string[];
  readonly groups?: readonly string[];
  readonly transactionalIds?: readonly string[];
  readonly roles?: readonly ("Producer" | "Consumer")[];
  readonly allow?: readonly string[];
}

/** Who a program is where it has to log in. */
export interface Subject {
  readonly name: string;
  readonly login: Login;
  /**
   * What its user may do besides the roles Producer and Consumer for topics, groups and transactional ids that begin
   * with the program's name. `all`: it logs in as the administrator.
   */
  readonly rights?: readonly Rights[] | "all";
}

/** What one user connects with. Drivers get it as JSON. */
export interface Access {
  readonly username: string;
  readonly password: string;
  readonly mechanism: Mechanism;
  /** Path of the certificates to trust, as PEM. */
  readonly authorities: string;
  /** Path of the settings for Java clients, as `tidemark up` writes them. */
  readonly properties: string;
}

/** Who there is for one program. */
export interface Logins {
  /** Has the rights of its roles and no others. */
  readonly user: Access;
  /** May do everything. */
  readonly admin: Access;
}

/** Begins the names of everything that a program's cells make. */
const prefixOf = ({ name }: Subject): string => nameOf(name, "");
const userOf = (subject: Subject): string => prefixOf(subject).replace(/\.$/, "");

export const CLUSTER = "conformance";
const ROLES = ["Producer", "Consumer"] as const;

/** What `tidemark up -f` takes: a cluster of three brokers, and a User for each program. */
export function resourcesFor(subjects: readonly Subject[], config: Readonly<Record<string, string>>): string {
  const resource = (kind: string, name: string, spec: object): string =>
    JSON.stringify(customResource(kind, { name }, spec));
  const users = subjects.flatMap((subject) => {
    if (subject.rights === "all") return [];
    const own = [`${prefixOf(subject)}*`];
    const access: Rights[] = [{ topics: own, groups: own, transactionalIds: own, roles: ROLES }];
    const spec = { clusterRef: { name: CLUSTER }, access: [...access, ...(subject.rights ?? [])] };
    return [resource("User", userOf(subject), spec)];
  });
  return [resource("Cluster", CLUSTER, { replicas: 3, config }), ...users].join("\n---\n");
}

/** What `tidemark up --secure` has written for a program of `resourcesFor`, and for the administrator. */
export function loginsIn(data: string, subject: Subject): Logins {
  const mechanism: Mechanism = subject.login === "SCRAM-SHA-512" ? subject.login : "SCRAM-SHA-256";
  const textOf = (file: string): string => readFileSync(file, "utf8").trim();
  const admin = {
    username: "admin",
    password: textOf(path.join(data, "admin-password")),
    mechanism,
    authorities: path.join(data, "tls", "ca.crt"),
    properties: path.join(data, "client.properties"),
  };
  if (subject.rights === "all") return { user: admin, admin };
  const inSecret = (file: string): string => path.join(data, "secrets", `${userOf(subject)}-kafka`, file);
  const user = {
    username: textOf(inSecret("username")),
    password: textOf(inSecret("password")),
    mechanism,
    authorities: inSecret("ca.crt"),
    properties: inSecret("client.properties"),
  };
  return { user, admin };
}

/** The same one by one, for programs on Java that know each setting under a name of their own. None without a login. */
export function javaSettings(access: Access | undefined): Readonly<Record<string, string>> {
  if (access === undefined) return {};
  const { mechanism, username, password, authorities } = access;
  const login = "org.apache.kafka.common.security.scram.ScramLoginModule required";
  return {
    "security.protocol": "SASL_SSL",
    "ssl.truststore.type": "PEM",
    "ssl.truststore.location": authorities,
    "sasl.mechanism": mechanism,
    "sasl.jaas.config": `${login} username="${username}" password="${password}";`,
  };
}
