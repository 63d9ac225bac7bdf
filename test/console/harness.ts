/*
 * A real cluster, with consoles in this process. Start one site and one browser (browser.ts) for each test file:
 *
 *   const site = await ConsoleSite.start({ brokers: 1 });
 *   const page = await browser.open(await site.console(), { path: "topics" });
 */
import { existsSync, rmSync, writeFileSync } from "node:fs";
import path from "node:path";
import { stringify } from "yaml";
import { type Logger, silent } from "#base/logging.ts";
import { brokerAccess } from "../../cli/client/broker-access.ts";
import type { BrokerAccess } from "../../client/access.ts";
import { AdminClient } from "../../client/admin/admin-client.ts";
import type { NewRecord } from "../../client/producer/new-record.ts";
import { TopicProducer } from "../../client/producer/topic-producer.ts";
import { type RunningConsole, startConsole } from "../../console/server/console-server.ts";
import type { ConsoleOptions } from "../../console/server/options.ts";
import { accessOf } from "../../package/cluster-credentials.ts";
import type { Credentials } from "../../package/index.d.cts";
import { customResource } from "../harness/custom-resource.ts";
import { LiveSite } from "../harness/live-site.ts";

interface SiteOptions {
  readonly brokers: number;
  /** The specs of Topic resources, by name. */
  readonly topics?: Readonly<Record<string, object>>;
  /** The specs of User resources, by name. Turns on authentication and ACLs. */
  readonly users?: Readonly<Record<string, object>>;
  /** The listener's `authentication`, with `users`. */
  readonly authentication?: object;
  /** The brokers' static settings. */
  readonly config?: Readonly<Record<string, string>>;
  /** Further options of `tidemark up`. */
  readonly args?: readonly string[];
}

export interface TestRecord {
  readonly key?: string | Buffer | null;
  readonly value: string | Buffer | null;
  readonly headers?: Readonly<Record<string, string>>;
  /** Default: 0. */
  readonly partition?: number;
  readonly timestampMs?: number;
}

const CLUSTER = "shop";

function manifestOf({ brokers, topics = {}, users, authentication = {}, config }: SiteOptions): string {
  const resource = (kind: string, name: string, spec: object): string =>
    stringify(customResource(kind, { name }, spec));
  const owned = (kind: string, specs: Readonly<Record<string, object>>): string[] =>
    Object.entries(specs).map(([name, spec]) => resource(kind, name, { clusterRef: { name: CLUSTER }, ...spec }));
  const security = users && { listeners: [{ port: 9092, authentication }], authorization: {} };
  const cluster = resource("Cluster", CLUSTER, { replicas: brokers, storage: { size: "1Gi" }, config, ...security });
  return [cluster, ...owned("Topic", topics), ...owned("User", users ?? {})].join("---\n");
}

const bytesOf = (value: string | Buffer | null): Buffer | null =>
  typeof value === "string" ? Buffer.from(value) : value;

const recordOf = ({ key = null, value, headers = {}, partition = 0, timestampMs }: TestRecord): NewRecord => ({
  key: bytesOf(key),
  value: bytesOf(value),
  headers: Object.entries(headers).map(([name, text]) => [Buffer.from(name), Buffer.from(text)] as const),
  partition,
  timestampMs: timestampMs ?? null,
});

export class ConsoleSite extends LiveSite {
  /** As the superuser. */
  access!: BrokerAccess;
  admin!: AdminClient;
  /** What the consoles have logged as errors, which are bugs. */
  readonly errors: string[] = [];
  readonly #consoles: RunningConsole[] = [];

  static async start(options: SiteOptions): Promise<ConsoleSite> {
    const site = new ConsoleSite();
    const file = path.join(site.folder, "..", `${path.basename(site.folder)}.yaml`);
    writeFileSync(file, manifestOf(options));
    try {
      await site.started("-f", file, ...(options.args ?? []));
    } finally {
      rmSync(file);
    }
    site.access = await brokerAccess({ data: site.folder, isDataNamed: true });
    site.admin = new AdminClient(site.access);
    return site;
  }

  /** The password of a User resource, or of `admin`. */
  credentials(user: string): Credentials {
    const file = path.join(this.folder, "client.properties");
    const { admin, users } = accessOf(existsSync(file) ? file : null);
    const found = user === "admin" ? admin : users[user];
    if (found === undefined || found === null) throw new Error(`${user} has no password`);
    return found;
  }

  /** A console with the superuser's credentials, as `tidemark console` starts it. */
  async console(overrides: Partial<ConsoleOptions> = {}): Promise<RunningConsole> {
    const logger: Logger = { ...silent, error: (...parts) => void this.errors.push(JSON.stringify(parts)) };
    const running = await startConsole({
      clusterName: CLUSTER,
      version: "0.0.0",
      access: this.access,
      authentication: { kind: "address", renewCommand: "tidemark console --new-address" },
      sampler: null,
      registry: null,
      isReadOnly: false,
      listen: { host: "127.0.0.1", port: 0 },
      tls: null,
      hosts: [],
      basePath: "/",
      idleTimeoutMs: 3_600_000,
      commandOptions: [],
      logger,
      ...overrides,
    });
    this.#consoles.push(running);
    return running;
  }

  /** A console with a login form, as on Kubernetes. The site needs `users`. */
  loginConsole(overrides: Partial<ConsoleOptions> = {}): Promise<RunningConsole> {
    const { mechanism } = this.credentials("admin");
    return this.console({
      access: { ...this.access, security: {} },
      authentication: { kind: "credentials", passwordMechanism: mechanism, acceptsToken: false },
      ...overrides,
    });
  }

  /** Produces from this process, which is faster than the command. Creates the topic if it is missing. */
  async write(topic: string, records: readonly TestRecord[]): Promise<void> {
    const producer = await TopicProducer.connected(this.access, { topic, acks: -1, compression: "none" });
    try {
      await producer.leaders();
      const byPartition = Map.groupBy(records.map(recordOf), ({ partition }) => partition ?? 0);
      await Promise.all(byPartition.entries().map(([partition, some]) => producer.send(partition, some)));
    } finally {
      await producer.close();
    }
  }

  override async dispose(): Promise<void> {
    await Promise.all(this.#consoles.map((running) => running.close()));
    this.admin.close();
    this.access.close();
    await super.dispose();
    if (this.errors.length > 0) throw new Error(`a console logged errors:\n${this.errors.join("\n")}`);
  }
}
