import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { afterEach, expect, test } from "@jest/globals";
import { RegistryApi } from "./registry-api.ts";
import { RegistrySession } from "./registry-session.ts";
import { readSettings, readSnapshot } from "./snapshot.ts";

const AUTHORIZATION = `Basic ${btoa("alice:secret")}`;
const closers: (() => void)[] = [];
afterEach(() => {
  for (const close of closers.splice(0)) close();
});

/** A registry with one address for each listener. */
async function registryOf(...listeners: RequestListener[]): Promise<RegistryApi> {
  const servers = listeners.map((listener) => createServer(listener).listen(0, "127.0.0.1"));
  await Promise.all(servers.map((server) => once(server, "listening")));
  const urls = servers.map((server) => `http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  const endpoints = urls.map((url) => ({ url, authorization: AUTHORIZATION, ca: null }));
  const session = new RegistrySession({ name: "R", endpoints });
  closers.push(() => session.close(), ...servers.map((server) => () => void server.close()));
  return new RegistryApi(session);
}

const responds =
  (status: number, body: unknown): RequestListener =>
  (_request, response) =>
    response.writeHead(status).end(JSON.stringify(body));

test("a request moves on from a broker that drops the connection or is unavailable", async () => {
  const registry = await registryOf((request) => request.socket.destroy(), responds(503, {}), responds(200, ["a"]));
  expect(await registry.subjects()).toEqual(["a"]);
});

test("an error quotes only a registry's own message, and never the credentials", async () => {
  const echoing = await registryOf(responds(403, { error_code: 40301, message: `no\n${AUTHORIZATION}, alice:secret` }));
  await expect(echoing.subjects()).rejects.toMatchObject({ message: "R: no Basic [hidden], [hidden]" });
  const proxy = await registryOf(responds(302, AUTHORIZATION));
  await expect(proxy.subjects()).rejects.toThrow(/^R: the registry responded with a redirect.* \(HTTP 302\)$/);
});

test("an http URL of a TLS port gets the advice to use https", async () => {
  const secure = await registryOf((_request, response) => response.writeHead(400).end("this port accepts https only"));
  await expect(secure.subjects()).rejects.toThrow("R: the registry requires TLS; change its URL to https://");
  await expect((await registryOf(responds(400, "other"))).subjects()).rejects.toThrow("responded with an error");
});

test("a wrong URL is not taken for a new subject, with which every schema is compatible", async () => {
  const schema = { schema: '"int"', schemaType: "AVRO", references: [] };
  const wrong = await registryOf(responds(404, { error_code: 404, message: "no such route" }));
  await expect(wrong.check("a", schema)).rejects.toThrow("R: no such route");
  await expect((await registryOf(responds(200, "a page"))).check("a", schema)).rejects.toThrow("check the URL");
  const empty = await registryOf(responds(404, { error_code: 40401, message: "no such subject" }));
  expect(await empty.check("a", schema)).toEqual({ isCompatible: true, messages: [] });
});

test("subjects are listed page by page, and a truncated list is an error", async () => {
  const names = Array.from({ length: 2000 }, (_, n) => `s${n}`);
  const paged = await registryOf((request, response) => {
    const offset = Number(/offset=(\d+)/.exec(request.url ?? "")?.[1]);
    responds(200, names.slice(offset, offset + 1000))(request, response);
  });
  expect(await paged.subjects()).toHaveLength(2000);
  const truncating = await registryOf(responds(200, names.slice(0, 1000)));
  await expect(truncating.subjects()).rejects.toThrow("lists only 1000 subjects");
});

test("a registry that responds like Apicurio 3.0 yields its soft-deleted versions and inherited levels", async () => {
  const bodies: Record<string, unknown> = {
    "/subjects/old/versions?deleted=true": [1],
    "/schemas/ids/70/versions?deleted=true": [{ subject: "old", version: 1 }],
    "/schemas/ids/70": { schema: '"int"' },
    "/config/old": { compatibilityLevel: "NONE" },
    "/config/old?defaultToGlobal=true": { compatibilityLevel: "FULL" },
  };
  const registry = await registryOf((request, response) => {
    const body = bodies[request.url ?? ""];
    if (request.url === "/mode/old") response.writeHead(204).end();
    else responds(body === undefined ? 404 : 200, body ?? { error_code: 40401 })(request, response);
  });
  const snapshot = await readSnapshot(registry, ["old"]);
  expect(snapshot.get("old")).toMatchObject([{ version: 1, id: 70, schema: '"int"', isDeleted: true }]);
  expect((await readSettings(registry, ["old"], undefined)).get("old")).toEqual({ config: null, mode: null });
});
