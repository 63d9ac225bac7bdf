import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";
import { connect as connectTls, createSecureContext } from "node:tls";
import { Run } from "#testing/tidemark.ts";
import { Connection } from "../protocol/connection.ts";
import { root } from "./jars.ts";
import { createTopic, produce, recordBatch } from "../protocol/requests.ts";
import { ScramUser } from "../protocol/scram-login.ts";
import { anyOf, end, remember, until } from "./system.ts";

let clusters = 0;

/** What another thread needs to log in. */
export interface Entry {
  readonly at: { readonly host: string; readonly port: number };
  /** The authority's certificate; null without TLS. */
  readonly ca: string | null;
  readonly password: string;
}

interface Door {
  readonly admin: ScramUser;
  connect(): Connection;
}

export function doorOf({ at, ca, password }: Entry): Door {
  // Made once: a client does not read its certificates again for each connection. Java clients agree by X25519.
  const tls = ca === null ? null : { ...at, secureContext: createSecureContext({ ca, ecdhCurve: "X25519:P-256" }) };
  const connect = (): Connection => new Connection(at, tls === null ? undefined : () => connectTls(tls));
  return { admin: new ScramUser("admin", password), connect };
}

/** On a connection of its own, as clients come back after an outage. */
export async function logInOnce({ admin, connect }: Door): Promise<void> {
  const connection = connect();
  await admin.logIn(connection).finally(() => connection.close());
}

/** A connection of the administrator, who has made `topic` with one partition and written to it. */
export async function connectionWithTopic({ admin, connect }: Door, topic: string): Promise<Connection> {
  const connection = connect();
  await admin.logIn(connection);
  await createTopic(connection, { name: topic, partitions: 1, replicas: 1 });
  const batch = recordBatch({ count: 1, valueBytes: 1, timestampMs: Date.now() });
  return until(
    "a leader",
    async () => ((await produce(connection, { topic, partition: 0, batch })) === 0 ? connection : undefined),
    { limitMs: 30_000 },
  );
}

/** One broker of Tidemark on which clients log in, with or without TLS. */
export interface ClosedCluster extends Door {
  readonly pid: number;
  readonly entry: Entry;
  /** Makes a user who may write to a topic. */
  writerOf(topic: string): ScramUser;
}

interface ClusterFile {
  readonly controller: { readonly pid: number };
  readonly brokers: readonly { readonly pid: number; readonly kafka: string }[];
}

/** Starts one as a user does, uses it, and stops it whatever happens. */
export async function withClosedCluster<T>(
  { hasTls }: { hasTls: boolean },
  use: (cluster: ClosedCluster) => Promise<T>,
): Promise<T> {
  const folder = path.join(root, ".cache", "bench", `closed-${++clusters}`);
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  const [data, file] = [path.join(folder, "data"), path.join(folder, "cluster.yaml")];
  const listener = { port: 9092, authentication: {}, ...(hasTls ? { tls: {} } : {}) };
  const spec = { replicas: 1, listeners: [listener], authorization: {} };
  const cluster = { apiVersion: "tidemark.dev/v1alpha1", kind: "Cluster", metadata: { name: "closed" }, spec };
  writeFileSync(file, JSON.stringify(cluster));
  const command = path.join(root, "node_modules", ".bin", "tidemark");
  const flags = ["up", "--data", data, "--port", "0", "--file", file];
  const supervisor = new Run(flags, { command: { file: command, args: [] }, cwd: folder, isDetached: true }).process
    .pid!;
  remember(supervisor);
  const read = (name: string): string => readFileSync(path.join(data, name), "utf8");
  const processes: number[] = [];
  const tidemark = (...args: string[]): string =>
    execFileSync(command, [...args, "--data", data, "--output", "json"], { encoding: "utf8" });
  const writerOf = (topic: string): ScramUser => {
    const { password } = JSON.parse(tidemark("users", "create", "writer")) as { password: string };
    tidemark("acls", "add", "writer", "write", "--topic", topic);
    return new ScramUser("writer", password);
  };
  try {
    const running = await until(
      "a closed cluster",
      async () => {
        if (!existsSync(path.join(data, "cluster.json"))) return undefined;
        const { controller, brokers } = JSON.parse(read("cluster.json")) as ClusterFile;
        const [host = "", port = ""] = brokers[0]?.kafka.split(":") ?? [];
        const at = { host, port: Number(port) };
        const entry = { at, ca: hasTls ? read("tls/ca.crt") : null, password: read("admin-password").trim() };
        const door = doorOf(entry);
        await logInOnce(door);
        processes.push(controller.pid, brokers[0]?.pid ?? 0);
        return { pid: brokers[0]?.pid ?? 0, ...door, entry, writerOf };
      },
      { limitMs: 60_000, hasExited: anyOf([supervisor]) },
    );
    return await use(running);
  } finally {
    await end([supervisor], 20_000);
    await end(processes, 0);
    rmSync(folder, { recursive: true, force: true });
  }
}
