import { connect as connectTls } from "node:tls";
import { Connection } from "./connection.ts";
import type { ScramUser } from "./scram-login.ts";

/** What a client needs to use brokers that speak TLS. */
export interface Access {
  /** Settings of Kafka's own clients and tools. */
  readonly propertiesFile: string;
  /** Certificate of the authority, as PEM. Null: the port is plaintext. */
  readonly ca: string | null;
  /** Undefined: the brokers ask for no login. */
  readonly user?: ScramUser;
  /** The user's credentials as the value of an HTTP Authorization header. */
  readonly authorization?: string;
}

/** Where a broker listens, and how clients get in. */
export interface Place {
  readonly host: string;
  readonly port: number;
  /** Undefined: a plaintext port that is open to all. */
  readonly access?: Access | undefined;
}

/** How Java clients agree on keys. With ML-KEM, which Node offers too, a broker needs more memory for a connection. */
const KEY_EXCHANGE = "X25519:P-256";

/** A connection over which the broker serves requests. @throws Error when the broker refuses the login. */
export async function openConnection({ host, port, access }: Place): Promise<Connection> {
  if (access === undefined) return new Connection({ host, port });
  const { ca } = access;
  const open = ca === null ? undefined : () => connectTls({ host, port, ca, ecdhCurve: KEY_EXCHANGE });
  const connection = new Connection({ host, port }, open);
  try {
    await access.user?.logIn(connection);
    return connection;
  } catch (error) {
    connection.close();
    throw error;
  }
}
