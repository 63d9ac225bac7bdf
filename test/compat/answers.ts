import { writeFileSync } from "node:fs";
import path from "node:path";
import { Run } from "#testing/tidemark.ts";
import { until } from "#testing/until.ts";
import { requestJson } from "../../cli/local/json-request.ts";
import { Site } from "../../cli/up/testing/site.ts";
import { readText } from "../../cli/local/files.ts";
import { operatorAnswers } from "./operator-answers.ts";
import { plainClusterOption, unpack } from "./stored/archive.ts";
import { CUTOVER_OPTIONS, TOPICS } from "./stored/cutover.ts";
import { DEMOTED, DEMOTED_OPTIONS } from "./stored/demoted.ts";
import { ENCODED, LEVEL, MIRRORED, SOFT_DELETED, UP_OPTIONS } from "./stored/migrated.ts";
import type { Surface } from "./surface.ts";

type Facts = Record<string, string>;

/** Fields whose own fields have names that users choose. */
const MAPS = new Set(["config", "copiedConfig", "headers"]);
/** Fields that are null or not depending on the elapsed time, so only their names are compared. */
const TIMED = new Set(["silentSeconds"]);

/** What stands in the place of `value`, field by field. Of a null only the field's name is known. */
function shapeOf(name: string, value: unknown): Facts {
  if (value === null) return { [name]: "" };
  if (Array.isArray(value)) {
    const parts = value.map((one) => shapeOf(`${name}[]`, one));
    return { [name]: "list", ...Object.fromEntries(parts.flatMap(known)) };
  }
  if (typeof value !== "object") return { [name]: typeof value };
  const parts = Object.entries(value).map(([key, part]) =>
    shapeOf(`${name}.${key}`, MAPS.has(key) ? {} : TIMED.has(key) ? null : part),
  );
  return { [name]: "fields", ...Object.fromEntries(parts.flatMap(known)) };
}

/** What is known of a field comes last, and so wins over the null of another element. */
const known = (facts: Facts): [string, string][] =>
  Object.entries(facts).sort(([, a], [, b]) => Number(a !== "") - Number(b !== ""));

/** So much that a copy at one byte a second does not end before it was looked at. */
const LINES = Array.from({ length: 4000 }, (_, n) => `${n} ${"x".repeat(1000)}`).join("\n");

/** `tidemark status --json` shows this one's answer. */
const STATUS_PAGE = "/v1/status";

/** Two brokers, a topic with records, a group with a member; every command is asked for its JSON. */
class Asked {
  readonly facts: Facts = {};
  readonly #site = new Site();

  async ask(...args: string[]): Promise<void> {
    const out = await this.#run(...args, "--output", "json").success();
    this.#learn(`JSON of tidemark ${args.slice(0, 2).join(" ")}`, JSON.parse(out));
  }

  #learn(name: string, value: unknown): void {
    for (const [field, what] of Object.entries(shapeOf(name, value)))
      this.facts[field] = what || this.facts[field] || "";
  }

  #run(...args: string[]): Run {
    return this.#site.run([...args, "--data", this.#site.folder]);
  }

  async all(): Promise<Facts> {
    try {
      await this.#site.up("--brokers", "2", "--http-port", "0").ready();
      await this.#topics();
      await this.#groups();
      await this.#moves();
      await this.#pages();
      await this.ask("topics", "delete", "orders");
      return this.facts;
    } finally {
      await this.#site.dispose();
    }
  }

  /** Runs commands against a stored cluster that has what they show. */
  async ofFixture(name: string, commands: readonly string[], options: readonly string[] = []): Promise<Facts> {
    try {
      await this.#open(name, options);
      for (const command of commands) await this.ask(...command.split(" "));
      return this.facts;
    } finally {
      await this.#site.dispose();
    }
  }

  /** Runs the commands of the schema registry and of mirroring against a stored cluster that has both. */
  async ofMigration(): Promise<Facts> {
    try {
      await this.#open("dcda1dd/migrated", UP_OPTIONS);
      await this.#mirroring();
      await this.#schemas();
      return this.facts;
    } finally {
      await this.#site.dispose();
    }
  }

  /** Runs the commands that compare a mirror with its source, against two stored clusters. */
  async ofCutover(): Promise<Facts> {
    const source = new Asked();
    try {
      await source.#open("4fb9bcd/cutover-source", CUTOVER_OPTIONS);
      await this.#open("4fb9bcd/cutover", CUTOVER_OPTIONS);
      const from = ["--from", source.#site.clusterFile().bootstrap, "--topics", TOPICS.copying];
      await this.ask("mirror", "wait-group", "followed", ...from);
      await this.ask("mirror", "verify", ...from);
      await this.ask("mirror", "return-group", "moved", ...from);
      return this.facts;
    } finally {
      await Promise.all([source.#site.dispose(), this.#site.dispose()]);
    }
  }

  /** Runs the commands of demotion against a stored cluster with an automatic and a requested demotion. */
  async ofDemotion(): Promise<Facts> {
    try {
      await this.#open("4770da8/demoted", DEMOTED_OPTIONS);
      const { brokers } = JSON.parse((await this.#run("status", "--json").told()).out) as { brokers: unknown };
      this.#learn("JSON of tidemark status", { brokers });
      await this.ask("brokers", "reinstate", String(DEMOTED.onRequest));
      await this.ask("brokers", "demote", String(DEMOTED.onRequest));
      return this.facts;
    } finally {
      await this.#site.dispose();
    }
  }

  async ofProfiles(): Promise<Facts> {
    const env = { XDG_CONFIG_HOME: this.#site.folder };
    try {
      for (const command of ["set prod --bootstrap 127.0.0.1:9092", "list", "delete prod"]) {
        const args = ["profiles", ...command.split(" ")];
        const { out } = await new Run([...args, "--output", "json"], { env }).told();
        this.#learn(`JSON of tidemark ${args.slice(0, 2).join(" ")}`, JSON.parse(out));
      }
      return this.facts;
    } finally {
      await this.#site.dispose();
    }
  }

  async ofStoreCheck(): Promise<Facts> {
    try {
      const check = this.#site.run(["store", "check", `file://${this.#site.folder}`, "--quick", "--json"]);
      this.#learn("JSON of tidemark store check", JSON.parse((await check.told()).out));
      return this.facts;
    } finally {
      await this.#site.dispose();
    }
  }

  async #open(fixture: string, options: readonly string[] = []): Promise<void> {
    unpack(path.join(import.meta.dirname, "stored", `${fixture}.tar.gz`), this.#site);
    // A fixture has no settings, so its first start needs a Cluster.
    const cluster = options.includes("-f") ? [] : plainClusterOption(this.#site);
    await this.#site.up(...options, ...cluster).ready();
  }

  async #mirroring(): Promise<void> {
    // This command needs no target, so the cluster can be its source.
    const check = this.#site.run(["mirror", "check", "--from", this.#site.clusterFile().bootstrap, "--json"]);
    this.#learn("JSON of tidemark mirror check", JSON.parse((await check.told()).out));
    await this.ask("mirror", "status");
    await this.ask("topics", "show", MIRRORED.topic);
    await this.ask("mirror", "promote", MIRRORED.topic, "--force", "--yes");
  }

  async #schemas(): Promise<void> {
    const clusterFile = this.#site.clusterFile();
    const url = clusterFile.schemaRegistry ?? "";
    this.#learn("cluster.json", clusterFile);
    const file = path.join(this.#site.folder, "count.avsc");
    writeFileSync(file, '"double"');
    await Promise.all([
      this.ask("schemas", "list"),
      this.ask("schemas", "usage"),
      this.ask("schemas", "show", `${ENCODED.topic}-value`),
      this.ask("schemas", "show", "--id", "1"),
      this.ask("schemas", "check", SOFT_DELETED.subject, file),
      this.ask("schemas", "compatibility", LEVEL.subject),
      this.ask("consume", ENCODED.topic),
      // The table of endpoints has neither this route nor the prefix of a context.
      ...["/schemas/types", "/contexts/.copy/subjects"].map((page) =>
        this.#page("schema registry", url, { page, token: "" }),
      ),
    ]);
    await this.ask("schemas", "register", SOFT_DELETED.subject, file);
    await this.ask("schemas", "delete", SOFT_DELETED.subject, "--yes");
    await this.ask("schemas", "copy", "--to", `${url}/contexts/.copy`, "--subject", LEVEL.subject);
    await this.ask("schemas", "reset-settings", LEVEL.subject);
    await this.ask("schemas", "delete-context", ".unused");
    await this.ask("schemas", "accept-loss", "--yes");
  }

  async #topics(): Promise<void> {
    await this.ask("topics", "create", "orders", "--replication-factor", "1");
    await this.ask("topics", "grow", "orders", "--partitions", "2");
    await this.#site.command(["produce", "orders", "--partition", "0"], `${LINES}\n`);
    await this.ask("topics", "list");
    await this.ask("topics", "show", "orders");
    await this.ask("configs", "set", "retention.ms=1000000000", "--topic", "orders");
    await this.ask("configs", "show", "--topic", "orders");
    await this.ask("configs", "unset", "retention.ms", "--topic", "orders", "--yes");
    const { out } = await this.#run("consume", "orders", "--json", "--max", "1").told();
    this.#learn("JSON of tidemark consume", JSON.parse(out));
  }

  async #groups(): Promise<void> {
    const member = this.#run("consume", "orders", "--group", "shop", "--format", "%o\\n");
    await member.says("3999");
    await this.ask("groups", "list");
    await this.ask("groups", "show", "shop");
    await this.#site.stop(member);
    await this.ask("groups", "show", "shop");
    await this.ask("groups", "reset", "shop", "--topic", "orders", "--to", "beginning");
    await this.ask("groups", "delete", "shop");
  }

  async #moves(): Promise<void> {
    const where = ["--topic", "orders", "--partition", "0"];
    await this.ask("reassign", "plan", "--topic", "orders", "--remove-broker", "1");
    // Status lists `brokerConfigs` only while a key is set.
    await this.ask("configs", "set", "--broker", "all", "leader.replication.throttled.rate=1");
    await this.ask("reassign", "start", ...where, "--replicas", "0,1", "--throttle", "1");
    await this.ask("reassign", "status");
    await this.#status();
    await this.ask("reassign", "cancel", ...where);
    await this.ask("reassign", "elect", "--topic", "orders");
  }

  async #status(): Promise<void> {
    let status: { readonly reassignments?: readonly { readonly missingBytes: number | null }[] } = {};
    // How much is left to copy is known once the new replica has asked for the first records.
    await until(async () => {
      status = JSON.parse((await this.#run("status", "--json").told()).out) as typeof status;
      return status.reassignments?.some(({ missingBytes }) => missingBytes !== null) === true;
    });
    this.#learn("JSON of tidemark status", status);
    this.#learn("cluster.json", this.#site.clusterFile());
  }

  /** What programs ask of brokers and of the controller without Kafka's protocol. */
  async #pages(): Promise<void> {
    const { brokers, controller } = this.#site.clusterFile();
    const token = (readText(path.join(this.#site.folder, "token")) ?? "").trim();
    const broker = brokers[0]?.http ?? "";
    await until(async () => (await requestJson(`${broker}/readyz`, { timeoutMs: 5000 }))?.status === 200);
    for (const page of ["/healthz", "/readyz", "/v1/incarnation"]) await this.#page("broker", broker, { page, token });
    for (const page of ["/v1/incarnation", STATUS_PAGE]) {
      await this.#page("controller", controller.url, { page, token });
    }
    const body = { kind: "listReassignments", partitions: null };
    await this.#page("controller", controller.url, { page: "/v1/admin", token, body });
    const metrics = await fetch(`${broker}/metrics`);
    this.facts["GET /metrics of a broker"] = `${metrics.status} ${metrics.headers.get("content-type")}`;
  }

  async #page(who: string, url: string, { page, ...how }: { page: string; token: string; body?: object }) {
    const answer = await requestJson(url + page, { ...how, timeoutMs: 5000 });
    if (answer === null || answer.status === 404) return;
    const name = `${how.body === undefined ? "GET" : "POST"} ${page} of a ${who}`;
    this.facts[name] = String(answer.status);
    if (page !== STATUS_PAGE) this.#learn(`${name} answer`, answer.body);
  }
}

const SECURITY_COMMANDS = [
  "users create bob",
  "users renew bob",
  "users list",
  "users delete bob",
  "acls add alice write --topic orders",
  "acls list",
  "acls remove alice write --topic orders",
  "quotas set --user alice consumer_byte_rate=1000",
  "quotas list",
  "quotas remove --user alice",
];
const TRANSACTION_COMMANDS = ["transactions list", "transactions show done-1", "transactions hanging"];

/** What running processes answer to programs. */
export async function answerSurface(): Promise<Surface> {
  const facts = {
    // First, so that a field which is null only in these clusters keeps its type from the next one.
    ...(await new Asked().ofDemotion()),
    ...(await new Asked().ofMigration()),
    ...(await new Asked().all()),
    ...(await new Asked().ofFixture("secured", SECURITY_COMMANDS, [
      "-f",
      path.join(import.meta.dirname, "stored/secured.yaml"),
    ])),
    ...(await new Asked().ofFixture("transactional", TRANSACTION_COMMANDS)),
    ...(await new Asked().ofCutover()),
    ...(await new Asked().ofStoreCheck()),
    ...(await new Asked().ofProfiles()),
    ...(await operatorAnswers()),
  };
  return { facts, demands: {} };
}
