import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { get } from "node:https";
import path from "node:path";
import { afterAll, beforeAll, describe, expect, jest, test } from "@jest/globals";
import type { CommandResult } from "#testing/tidemark.ts";
import { registryAccess } from "../../cli/client/registry-access.ts";
import { type CopyReport, copySchemas } from "../../client/schemas/registry/copy.ts";
import { RegistryApi, type Schema } from "../../client/schemas/registry/registry-api.ts";
import { RegistrySession } from "../../client/schemas/registry/registry-session.ts";
import { readSnapshot } from "../../client/schemas/registry/snapshot.ts";
import { FakeApiServer } from "../../operator/adapters/kubernetes/testing/fake-api-server.ts";
import { namesOf } from "../../operator/specs/naming.ts";
import { LiveSite } from "../harness/live-site.ts";

jest.setTimeout(120_000);

/* The tests share two clusters, and build on each other. */
const [open, secure] = [new LiveSite(), new LiveSite()];
const sessions: RegistrySession[] = [];
let source: RegistryApi;
let target: RegistryApi;

async function registryOf(site: LiveSite, ...args: string[]): Promise<RegistryApi> {
  const up = await site.started("--brokers", "1", "--http-port", "0", ...args);
  expect(up.out).toContain(`  schemas ${site.clusterFile().schemaRegistry}`);
  const session = new RegistrySession(await registryAccess({ data: site.folder, isDataNamed: true }, "--url"));
  sessions.push(session);
  return new RegistryApi(session);
}

beforeAll(async () => {
  [source, target] = await Promise.all([
    registryOf(open, "--schemas"),
    registryOf(secure, "-f", "examples/schema-registry.yaml"),
  ]);
});

afterAll(async () => {
  for (const session of sessions) session.close();
  await Promise.all([open.dispose(), secure.dispose()]);
});

const record = (name: string, ...fields: object[]): string => JSON.stringify({ type: "record", name, fields });
const avro = (schema: string, ...references: Schema["references"]): Schema => ({
  schema,
  schemaType: "AVRO",
  references,
});
const schemas = (...args: string[]): Promise<CommandResult> => open.told("schemas", ...args);

const inSecure = (file: string): string => readFileSync(path.join(secure.folder, file), "utf8");
const adminPassword = (): string => /password="(.*)"/.exec(inSecure("client.properties"))![1]!;

function fileWith(name: string, content: string | Buffer): string {
  writeFileSync(path.join(open.folder, name), content);
  return path.join(open.folder, name);
}

async function contentOf(registry: RegistryApi): Promise<object> {
  return Object.fromEntries(await readSnapshot(registry, await registry.subjects({ deleted: true })));
}

test("a User's files are enough to reach the registry", async () => {
  const mounted = (name: string): string => inSecure(`secrets/checkout-kafka/${name}`);
  const options = { auth: mounted("basic.auth.user.info"), ca: mounted("ca.crt"), agent: false };
  const [response] = await once(get(`${mounted("schema.registry.url")}/subjects`, options), "response");
  expect((response as IncomingMessage).resume().statusCode).toBe(200);
});

describe("the commands", () => {
  const money = { name: "total", type: "Money" };
  const reference = ["--reference", "Money=z/money"];

  test("register a file once, however it was saved, and show it", async () => {
    const text = record("Money", { name: "cents", type: "long" }).replaceAll(",", ",\n");
    const first = await schemas("register", "z/money", fileWith("money.avsc", text));
    expect(first).toEqual({ code: 0, out: "registered as z/money version 1, id 1\n", err: "" });
    const saved = fileWith("saved.avsc", Buffer.from(`\ufeff${text.replaceAll("\n", "\r\n")}`, "utf16le"));
    expect(await open.json("schemas", "register", "z/money", saved)).toMatchObject({ id: 1, created: false });
    await open.json("schemas", "register", "orders-value", fileWith("1.avsc", record("Order", money)), ...reference);
    const { out } = await schemas("show", "orders-value");
    expect(out).toMatch(
      /^compatibility +BACKWARD\nid +2\n.*^reference +Money=z\/money:1\n\n\{\n {2}"type": "record"/ms,
    );
  });

  test("check exits with 3 only for an incompatible schema, and says why", async () => {
    const file = fileWith("2.avsc", record("Order", money, { name: "note", type: "string" }));
    const incompatible = await schemas("check", "orders-value", file, ...reference);
    expect(incompatible).toMatchObject({ code: 3, out: expect.stringMatching(/not compatible.*\n- .*note/) });
    expect(await schemas("register", "orders-value", file, ...reference)).toMatchObject({ code: 3, out: "" });
    expect(await open.json("schemas", "check", "new", file, ...reference)).toMatchObject({ newSubject: true });
    // Without its reference, the schema is invalid.
    expect(await schemas("check", "new", file)).toMatchObject({ code: 1, err: expect.stringContaining("Money") });
    expect((await schemas("compatibility", "orders-value", "--set", "none")).out).toBe("NONE\n");
    expect((await schemas("compatibility", "FULL")).err).toContain("use --set FULL");
    await source.register("orders-value", avro('"string"'));
  });

  test("delete softly, or permanently in one step", async () => {
    for (const subject of ["old", "gone"]) await source.register(subject, avro(record(subject)));
    expect((await schemas("delete", "old")).out).toBe("soft-deleted version 1 of old\n");
    expect((await schemas("delete", "gone", "1", "--permanent")).out).toBe("permanently deleted version 1 of gone\n");
    const listed = await open.run(["schemas", "list", "--deleted", "--url", source.name]).told();
    expect(listed.out.split("\n").map((line) => line.split(/ {2,}/).join())).toEqual([
      "SUBJECT,VERSION,ID,TYPE",
      "old,1 (deleted),4,AVRO",
      "orders-value,2,3,AVRO",
      "z/money,1,1,AVRO",
      "",
    ]);
  });
});

describe("a copy", () => {
  test("that is interrupted restores the target's mode", async () => {
    await source.register(":.eu:money", avro(record("Money")));
    const inContext = { name: "Money", subject: "money", version: 1 };
    await source.register(":.eu:bills", avro(record("Bill", { name: "sum", type: "Money" }), inContext));
    await source.setLevel(null, "FULL");
    await source.setLevel(":.eu:", "FORWARD");
    await source.setMode("z/money", "READONLY");
    const stop = new AbortController();
    const copy = copySchemas({ source, target, signal: stop.signal, onProgress: () => stop.abort() });
    await expect(copy).rejects.toThrow("interrupted");
    expect(await target.subjects()).toEqual([":.eu:money"]);
    expect([await target.mode(null), await target.mode(":.eu:")]).toEqual(["READWRITE", null]);
  });

  test("continues after it was killed, and keeps ids, GUIDs, deletions and settings", async () => {
    await target.setMode(null, "IMPORT");
    const report = await secure.json<CopyReport>("schemas", "copy", "--from", source.name);
    expect(report).toMatchObject({ importedCount: 5, deletedCount: 1, verifiedIdCount: 6, problems: [], warnings: [] });
    expect(await contentOf(target)).toEqual(await contentOf(source));
    const levels = [null, "orders-value", ":.eu:"].map((scope) => target.effectiveLevel(scope));
    expect(await Promise.all(levels)).toEqual(["FULL", "NONE", "FORWARD"]);
    expect([await target.mode(null), await target.mode("z/money")]).toEqual(["READWRITE", "READONLY"]);
  });

  test("of one subject follows its changes, and blocks only that subject until the last call", async () => {
    const options = { source, target, subjects: ["orders-value"] };
    await source.delete("orders-value", 2);
    await source.register("orders-value", avro('"bytes"'));
    expect(await copySchemas({ ...options, keepsImportMode: true })).toMatchObject({
      subjects: ["orders-value", "z/money"],
      importedCount: 1,
      problems: [],
    });
    expect(await contentOf(target)).toEqual(await contentOf(source));
    await expect(target.register("orders-value", avro('"int"'))).rejects.toMatchObject({ errorCode: 42205 });
    await target.register("local", avro('"int"'));
    expect(await copySchemas(options)).toMatchObject({ importedCount: 0, problems: [] });
    expect([await target.mode("orders-value"), await target.mode("z/money")]).toEqual([null, "READONLY"]);
  });

  test("changes nothing if an id names another schema in the target", async () => {
    const { id } = await target.version("local", 1);
    await source.register("harmless", avro('"string"'));
    await source.setMode("clash", "IMPORT");
    await source.register("clash", { ...avro('"long"'), id, version: 1 });
    const login = ["--to-auth-file", fileWith("login", `admin:${adminPassword()}`)];
    const to = ["--to", target.name, "--to-ca-file", path.join(secure.folder, "tls/ca.crt"), ...login];
    const { code, err } = await open.run(["schemas", "copy", "--from", source.name, ...to]).told();
    expect(err).toContain(`clash version 1: id ${id} names another schema in the target, in subject local\n`);
    expect([code, await target.versions("harmless")]).toEqual([1, []]);
    const limited = await copySchemas({ source, target, subjects: ["clash", "harmless"] });
    expect(limited).toMatchObject({ importedCount: 1, problems: [{ subject: "clash", isConflict: true }] });
  });

  test("skips a subject whose reference names another schema in the target", async () => {
    await source.register("unit", avro(record("Unit", { name: "size", type: "int" })));
    await target.register("unit", avro(record("Unit", { name: "size", type: "string" })));
    const reference = { name: "Unit", subject: "unit", version: 1 };
    const parcel = avro(record("Parcel", { name: "unit", type: "Unit" }), reference);
    await source.setMode("parcel", "IMPORT");
    await source.register("parcel", { ...parcel, id: 4000, version: 1 });
    const { importedCount, problems } = await copySchemas({ source, target, subjects: ["parcel"] });
    expect([importedCount, problems.at(-1)?.message]).toEqual([0, "it references unit version 1, which conflicts"]);
  });

  test("serves a context's ids to consumers that name no context, or reports a conflict", async () => {
    expect(await target.schemaById(1, "money")).toEqual(await source.schemaById(1, ":.eu:"));
    expect(await target.lookUp("money", avro(record("Money")))).toBeNull();
    for (const [registry, subject, text] of [
      [source, ":.eu:fees", '"int"'],
      [target, "fees", '"float"'],
    ] as const) {
      await registry.setMode(subject, "IMPORT");
      await registry.register(subject, { ...avro(text), id: 4500, version: 1 });
    }
    const { problems } = await copySchemas({ source, target, subjects: [":.eu:fees"] });
    expect(problems).toMatchObject([{ isConflict: true, message: expect.stringContaining("name no context") }]);
  });

  test("warns if the target has a version without its rules", async () => {
    const version = { ...avro(record("Card")), id: 5000, version: 1 };
    for (const registry of [source, target]) await registry.setMode("card", "IMPORT");
    await source.register("card", { ...version, ruleSet: { domainRules: [{ name: "hide", type: "ENCRYPT" }] } });
    await target.register("card", version);
    const { warnings } = await copySchemas({ source, target, subjects: ["card"] });
    expect(warnings).toContainEqual(expect.stringContaining("lacks the ruleSet of 1 of the versions, such as card"));
  });
});

test("an administrator lists and removes settings without schemas, and finds no loss to accept", async () => {
  const subject = ":.unused:a";
  await source.setLevel(subject, "NONE");
  await source.setMode(subject, "READONLY");
  expect((await schemas("usage")).out).toMatch(/^ *\d+ +0 +2 +:\.unused:a$/m);
  expect((await schemas("reset-settings", subject)).err).toBe("");
  expect((await schemas("reset-settings", subject)).err).toContain("has no versions");
  expect((await source.usage(0)).scopes.map(({ scope }) => scope)).not.toContain(subject);
  await source.setLevel(subject, "NONE");
  expect(await open.json("schemas", "delete-context", ".unused", ":.absent:")).toEqual({ deleted: [".unused"] });
  expect(await open.json("schemas", "accept-loss")).toEqual({ accepted: false });
});

test("--cluster reaches the registry through the API server, with the Cluster's CA and admin user", async () => {
  const api = new FakeApiServer();
  const clusters = [{ name: "c", cluster: { server: await api.listen(), "insecure-skip-tls-verify": true } }];
  const contexts = [{ name: "c", context: { cluster: "c", user: "u" } }];
  const config = { "current-context": "c", clusters, contexts, users: [{ name: "u", user: { token: "t" } }] };
  const kubeconfig = fileWith("kubeconfig", JSON.stringify(config));
  const list = (): Promise<CommandResult> =>
    open.run(["schemas", "list", "--cluster", "shop/orders", "--kubeconfig", kubeconfig]).told();
  const names = namesOf("orders");
  const spec = { replicas: 2, security: "Secure", http: { schemaRegistry: {} } };
  const objects = {
    "/apis/tidemark.dev/v1alpha1/namespaces/shop/clusters/orders": { metadata: { name: "orders" }, spec },
    [`/api/v1/namespaces/shop/configmaps/${names.trust}`]: { data: { "ca.crt": inSecure("tls/ca.crt") } },
    [`/api/v1/namespaces/shop/secrets/${names.adminSecret}`]: { data: { password: btoa(adminPassword()) } },
  };
  for (const [route, body] of Object.entries(objects)) api.answers.set(route, { status: 200, body });
  // The first broker's pod is missing.
  api.pods.set(names.pod(1), Number(new URL(target.name).port));
  try {
    expect(await list()).toMatchObject({ code: 0, out: expect.stringContaining("orders-value") });
    api.refusal = 403;
    expect(await list()).toMatchObject({ code: 1, err: expect.stringContaining("pods/portforward") });
  } finally {
    await api.close();
  }
});
