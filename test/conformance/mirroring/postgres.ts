import { chownSync, globSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { freePorts } from "#adapters/free-port.ts";
import { requirePrograms } from "#testing/system-packages.ts";
import { type Command, Program, run } from "../../harness/program.ts";

const HOST = "127.0.0.1";
const LIMIT_MS = 1_200_000;
const UNPRIVILEGED_ID = 65_534;
const SETTINGS = [`listen_addresses=${HOST}`, "unix_socket_directories=", "wal_level=logical", "fsync=off"];

/** PostgreSQL does not run as root. */
const isRoot = (): boolean => process.getuid?.() === 0;

function commandOf(name: string, args: readonly string[] = []): Command {
  // Debian keeps the server's programs off the PATH.
  const [server] = globSync("/usr/lib/postgresql/*/bin/initdb");
  const file = server === undefined ? name : path.join(path.dirname(server), name);
  const user = [`--reuid=${UNPRIVILEGED_ID}`, `--regid=${UNPRIVILEGED_ID}`, "--clear-groups"];
  return { ...(isRoot() ? { file: "setpriv", args: [...user, file, ...args] } : { file, args }), cwd: tmpdir() };
}

/** A temporary PostgreSQL with logical replication. It accepts any password. */
export class Postgres {
  readonly host = HOST;
  readonly user = "test";
  readonly database = "postgres";
  readonly port: number;
  readonly #directory = mkdtempSync(path.join(tmpdir(), "tidemark-postgres-"));
  #server: Program | undefined;

  private constructor(port: number) {
    this.port = port;
  }

  static async start(): Promise<Postgres> {
    requirePrograms(["postgresql"]);
    const [port] = await freePorts(HOST, 1);
    const postgres = new Postgres(port!);
    const data = ["-D", postgres.#directory];
    if (isRoot()) chownSync(postgres.#directory, UNPRIVILEGED_ID, UNPRIVILEGED_ID);
    const options = ["-U", postgres.user, "--auth=trust", "--encoding=UTF8", "--no-locale", "--no-sync"];
    await run(commandOf("initdb", data), options, LIMIT_MS);
    const settings = [...SETTINGS, `port=${port}`].map((setting) => `--${setting}`);
    const server = new Program(commandOf("postgres", data), settings, LIMIT_MS);
    postgres.#server = server;
    await server.until("PostgreSQL was ready", () => server.err.includes("ready to accept connections"));
    return postgres;
  }

  /** Returns one line for each row. */
  async query(statements: string): Promise<string[]> {
    const address = `postgresql://${this.user}@${HOST}:${this.port}/${this.database}`;
    const { out } = await run(commandOf("psql"), ["-XqAt", "-c", statements, address], LIMIT_MS);
    return out.split("\n").slice(0, -1);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // Unlike SIGKILL, this also frees the shared memory.
    this.#server?.kill("SIGQUIT");
    await this.#server?.end();
    rmSync(this.#directory, { recursive: true, force: true });
  }
}
