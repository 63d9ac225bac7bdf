import { readFileSync } from "node:fs";
import http from "node:http";
import https from "node:https";
import { json } from "node:stream/consumers";
import { freePorts } from "#adapters/free-port.ts";
import { until } from "#testing/until.ts";
import { type Access, javaSettings } from "../../harness/clients/access.ts";
import { mustBe } from "../../harness/must-be.ts";
import { type Command, Program } from "../../harness/program.ts";
import { type Bench, type Feature } from "./feature.ts";
import { type Registration, type SchemaRegistry, writeRecords } from "./schema-records.ts";

const LIMIT_MS = 300_000;
const SCHEMAS = "_schemas";
const SUBJECT = "tide-value";

const schemaOf = (...fields: readonly string[]): string =>
  JSON.stringify({ type: "record", name: "Tide", fields: fields.map((name) => ({ name, type: "long", default: 0 })) });

/** What is registered, version by version. */
const versions = [schemaOf("at"), schemaOf("at", "height"), schemaOf("at", "height", "place")] as const;

/** A running registry, asked in the REST dialect of Confluent's. */
class Registry implements SchemaRegistry {
  readonly #program: Program;
  readonly url: string;

  private constructor(program: Program, port: number) {
    this.#program = program;
    this.url = `http://127.0.0.1:${port}/apis/ccompat/v7`;
  }

  /** A process that knows nothing but where the cluster is and what its topic is called. */
  static async start({ cluster, command, logins }: Bench): Promise<Registry> {
    const [port] = (await freePorts("127.0.0.1", 1)) as [number];
    const security = Object.entries(javaSettings(logins?.user));
    const settings = {
      "apicurio.storage.kind": "kafkasql",
      "apicurio.kafkasql.bootstrap.servers": cluster.bootstrap,
      "apicurio.kafkasql.topic": SCHEMAS,
      "quarkus.http.host": "127.0.0.1",
      "quarkus.http.port": `${port}`,
      ...Object.fromEntries(security.map(([name, value]) => [`apicurio.kafka.common.${name}`, value])),
    };
    return new Registry(new Program(withSettings(command, settings), [], LIMIT_MS), port);
  }

  /** What it answers; null while it cannot, or answers with an error. */
  async #ask(page: string, body?: object): Promise<unknown> {
    if (this.#program.hasEnded) throw new Error(this.#program.complaint());
    const how = body === undefined ? {} : { method: "POST", body: JSON.stringify(body) };
    const headers = { "content-type": "application/json" };
    try {
      const response = await fetch(`${this.url}${page}`, { ...how, headers, signal: AbortSignal.timeout(20_000) });
      return response.ok ? await response.json() : null;
    } catch {
      // It is not up yet, or waits for a broker: whoever asks looks again.
      return null;
    }
  }

  /** Registers a schema; the same one again is the same version. */
  async register(subject: string, registration: Registration): Promise<number> {
    let response: unknown;
    await until(`a schema of ${subject} is registered`, async () => {
      response = await this.#ask(versionsOf(subject), registration);
      return response !== null;
    });
    return (response as { readonly id: number }).id;
  }

  /** Resolves once exactly the first `count` of `versions` are there, each as it was registered. */
  async has(count: number): Promise<void> {
    const wanted = JSON.stringify([counted(count), versions.slice(0, count)]);
    await until(`the registry has ${wanted}`, async () => JSON.stringify(await this.#listed()) === wanted);
  }

  /** The numbers of the versions, and the schema of each. */
  async #listed(): Promise<readonly [unknown, readonly unknown[]]> {
    const numbers = (await this.#ask(versionsOf(SUBJECT))) as readonly number[] | null;
    const schemas: unknown[] = [];
    for (const number of numbers ?? []) {
      const answer = (await this.#ask(`${versionsOf(SUBJECT)}/${number}`)) as { readonly schema?: string } | null;
      schemas.push(answer?.schema);
    }
    return [numbers, schemas];
  }

  /** kill -9, to its end. */
  async kill(): Promise<void> {
    this.#program.kill();
    await this.#program.end();
  }
}

const versionsOf = (subject: string): string => `/subjects/${encodeURIComponent(subject)}/versions`;

const counted = (count: number): number[] => Array.from({ length: count }, (_, n) => n + 1);

/** Settings are properties of the virtual machine, in front of the program. */
const withSettings = (command: Command, settings: Readonly<Record<string, string>>): Command => ({
  ...command,
  args: [...Object.entries(settings).map(([name, value]) => `-D${name}=${value}`), ...command.args],
});

async function keepSchemas(bench: Bench): Promise<void> {
  const { cluster } = bench;
  const first = await Registry.start(bench);
  await first.register(SUBJECT, { schema: versions[0] });
  await until(`${SCHEMAS} is fully replicated`, () => cluster.isWhole(SCHEMAS));
  await cluster.killLeader(SCHEMAS);
  await first.register(SUBJECT, { schema: versions[1] });
  await first.has(2);
  await first.kill();
  await until("the killed broker is back", () => cluster.isWhole(SCHEMAS));
  await cluster.killLeader(SCHEMAS);
  const second = await Registry.start(bench);
  await second.has(2);
  await second.register(SUBJECT, { schema: versions[2] });
  await second.has(3);
  const written = await writeRecords(bench, second);
  mustBe("decoded records", await cluster.values(bench.topic, "--schema-registry", second.url), written);
  await second.kill();
  await until("the killed broker is back", () => cluster.isWhole(SCHEMAS));
}

type Request = (method: string, page: string, body?: object) => Promise<unknown>;

/** Requests that must succeed at once. */
function requestsTo(url: string, access?: Access): Request {
  const security = access && { auth: `${access.username}:${access.password}`, ca: readFileSync(access.authorities) };
  const headers = { "content-type": "application/json" };
  return async (method, page, body) => {
    const response = await new Promise<http.IncomingMessage>((resolve, reject) => {
      const request = (access ? https : http).request(`${url}${page}`, { method, headers, ...security }, resolve);
      request.on("error", reject).end(body && JSON.stringify(body));
    });
    const result = await json(response);
    if (response.statusCode !== 200) throw new Error(`${method} ${url}${page}: ${JSON.stringify(result)}`);
    return result;
  };
}

/** The id of every version that is not deleted, by `SUBJECT/VERSION`. */
async function idsIn(request: Request): Promise<Map<string, number>> {
  const ids = new Map<string, number>();
  for (const subject of ((await request("GET", "/subjects")) as string[]).toSorted()) {
    for (const version of (await request("GET", versionsOf(subject))) as number[]) {
      const { id } = (await request("GET", `${versionsOf(subject)}/${version}`)) as { id: number };
      ids.set(`${subject}/${version}`, id);
    }
  }
  return ids;
}

/** Leaves gaps among the ids and versions. Returns the id of a soft-deleted schema. */
async function registerAndDelete(source: Registry): Promise<number> {
  const [subject, request] = ["deleted-value", requestsTo(source.url)];
  const ids: number[] = [];
  for (const field of ["hard", "soft", "live"]) ids.push(await source.register(subject, { schema: schemaOf(field) }));
  for (const version of ["1", "1?permanent=true", "2"]) await request("DELETE", `${versionsOf(subject)}/${version}`);
  return ids[1]!;
}

async function copySchemas(bench: Bench): Promise<void> {
  const { cluster, topic, logins } = bench;
  const source = await Registry.start(bench);
  const deletedId = await registerAndDelete(source);
  const written = await writeRecords(bench, source);
  const ids = await idsIn(requestsTo(source.url));
  await cluster.copySchemasFrom(source.url);
  await source.kill();
  const request = requestsTo(cluster.registryUrl(1), logins?.admin);
  mustBe("ids", [...(await idsIn(request))].map(String), [...ids].map(String));
  const { schema } = (await request("GET", `/schemas/ids/${deletedId}`)) as Registration;
  mustBe("the soft-deleted schema", [schema], [schemaOf("soft")]);
  mustBe("decoded records", await cluster.values(topic), written);
  const { id } = (await request("POST", versionsOf(`${topic}-key`), { schema: schemaOf("new") })) as { id: number };
  if (id <= Math.max(...ids.values())) throw new Error(`a new schema got the id ${id}, among the copied ids`);
  // The copy has set Apicurio's default level NONE, with which later tests would check no compatibility.
  await request("PUT", "/config", { compatibility: "BACKWARD" });
}

export const schemaRegistry: readonly Feature[] = [
  {
    name: "schema storage with failover",
    what:
      `The registry stores schemas in the topic ${SCHEMAS}. One version is registered before and one after the ` +
      "topic's leader is killed. Then the registry and the next leader are killed. A new registry restores both " +
      "versions from the topic, and accepts a third. `tidemark consume` then decodes Avro, Protobuf and JSON Schema " +
      "records with schemas from the registry.",
    run: keepSchemas,
  },
  {
    name: "tidemark schemas copy",
    what:
      "The running registry is copied to the built-in one, with references and deleted versions, and then killed. " +
      "Every version keeps its id, `tidemark consume` decodes the old records, and a new schema gets a higher id.",
    run: copySchemas,
  },
];
