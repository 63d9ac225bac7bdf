import { gunzipSync } from "node:zlib";
import { afterEach, beforeEach, describe, expect, test } from "@jest/globals";
import { authorityOf, processFiles } from "#adapters/tls/testing/certificates.ts";
import { kafkaErrors } from "#base/error-codes.ts";
import { TidemarkError } from "#base/errors.ts";
import { noSuchTopic } from "../../client/admin/admin-client.ts";
import { KafkaError } from "../../client/errors.ts";
import { ProblemError } from "../api/problem.ts";
import { ConsoleClient } from "./testing/console-client.ts";
import { endless, SCRIPT, TestConsoles, testRoute } from "./testing/test-consoles.ts";

let consoles: TestConsoles;
beforeEach(() => {
  consoles = new TestConsoles();
});
afterEach(() => consoles.close());

const MIB = 1024 * 1024;
const echo = testRoute("query", "echo", async (input) => input);
const store = testRoute("change", "store", async () => "stored");

describe("pages and assets", () => {
  test("every path gets the page under a strict policy, also by a link from another site", async () => {
    const client = await consoles.session([]);
    const headers = { "sec-fetch-site": "cross-site" };
    const page = await client.request("topics/a.b?filter=%3Cb%3E", { headers });
    expect(page.body).toBe((await client.request("")).body);
    expect(page.body).toContain('<script type="module" src="/assets/main-1.js">');
    expect(page.headers).toMatchObject({ "x-content-type-options": "nosniff", "cache-control": "no-store" });
    expect(String(page.headers["content-security-policy"]).split("; ")).toEqual(
      expect.arrayContaining([
        "default-src 'none'",
        "script-src 'self'",
        "base-uri 'none'",
        "frame-ancestors 'none'",
        "require-trusted-types-for 'script'",
      ]),
    );
  });

  test("an asset is cached, and compressed for clients that accept it", async () => {
    const client = await consoles.session([]);
    const get = (encodings: string) =>
      client.request("assets/main-1.js", { headers: { "accept-encoding": encodings } });
    const compressed = await get("gzip, deflate, br");
    expect(String(gunzipSync(compressed.bytes))).toBe(SCRIPT);
    expect(compressed.headers["cache-control"]).toContain("immutable");
    expect([(await get("identity")).body, (await get("gzip;q=0")).body]).toEqual([SCRIPT, SCRIPT]);
    expect((await client.request("assets/main-0.js")).status).toBe(404);
  });

  test("under a base path, the page, the assets, the API and the cookie all use it", async () => {
    const { url } = await consoles.start({ basePath: "/tools/kafka/" }, { routes: [echo] });
    const client = new ConsoleClient(url);
    expect(url).toMatch(/:\d+\/tools\/kafka\/$/);
    const page = (await client.request("groups/a")).body;
    expect(page).toContain('<meta name="base-path" content="/tools/kafka/">');
    expect(page).toContain('href="/tools/kafka/assets/main-2.css"');
    expect((await client.login({ kind: "anonymous" })).headers["set-cookie"]?.[0]).toContain("; Path=/tools/kafka/;");
    expect((await client.call("echo", { a: 1 })).body).toEqual({ a: 1 });
    for (const path of ["/", "/tools/kafka"])
      expect((await client.request(path)).headers.location).toBe("/tools/kafka/");
    expect((await client.request("/topics")).status).toBe(404);
  });

  test("paths match exactly and are not decoded, and OPTIONS is rejected", async () => {
    const client = await consoles.session([echo], { basePath: "/a.b/" });
    for (const name of ["Echo", "echo/", "%65cho", "%zz"]) expect((await client.call(name)).status).toBe(404);
    for (const path of ["/a-b/", "/A.B/", "assets/%zz"]) expect((await client.request(path)).status).toBe(404);
    expect((await client.request("groups/100%")).status).toBe(200);
    for (const path of ["", "api/echo"]) expect((await client.request(path, { method: "OPTIONS" })).status).toBe(405);
  });

  test("assets that cannot be loaded fail the page and the probe, and are logged", async () => {
    const loadAssets = () => Promise.reject(new Error("no such file"));
    const client = new ConsoleClient((await consoles.start({}, { loadAssets })).url);
    expect([(await client.request("")).status, (await client.request("healthz")).status]).toEqual([500, 503]);
    expect(consoles.log.join()).toContain("no such file");
  });
});

describe("the start", () => {
  test.each(["", "/a", "a/", '/"><b>/', "//", "/../"])("rejects the base path %j", async (basePath) => {
    await expect(consoles.start({ basePath })).rejects.toThrow("must start and end with a slash");
  });

  test("with the command's credentials is only possible on loopback", async () => {
    const authentication = { kind: "address", renewCommand: "renew" } as const;
    const start = consoles.start({ authentication, listen: { host: "0.0.0.0", port: 0 } });
    await expect(start).rejects.toThrow("must listen on a loopback address");
  });

  test("names a port that is in use", async () => {
    const { port } = await consoles.start();
    await expect(consoles.start({ listen: { host: "127.0.0.1", port } })).rejects.toMatchObject({
      code: "PORT_IN_USE",
    });
  });

  test("a renewed certificate is used without a restart, and a broken one is not", async () => {
    const [first, second] = [
      await processFiles(await authorityOf("first")),
      await processFiles(await authorityOf("second")),
    ];
    let current = { cert: first.chain, key: first.key };
    const { url } = await consoles.start({ tls: () => current });
    const login = (ca: string) => new ConsoleClient(url, { ca }).login({ kind: "anonymous" });
    expect((await login(first.authorities)).headers["set-cookie"]?.[0]).toContain("; Secure");
    current = { cert: second.chain, key: first.key };
    await consoles.clock.advance(5000);
    expect((await login(first.authorities)).status).toBe(200);
    expect(consoles.log.join()).toContain("certificate renewal failed");
    current = { cert: second.chain, key: second.key };
    await consoles.clock.advance(5000);
    expect((await login(second.authorities)).status).toBe(200);
  });
});

describe("requests of other sites", () => {
  test("a foreign Host is denied everywhere but at the probe, whatever the other headers claim", async () => {
    const client = await consoles.session([echo], { hosts: ["Console.example"] });
    const statusAt = async (host: string) => (await client.request("", { headers: { host } })).status;
    for (const host of ["other.example", "localhost.other.example", "127.0.0.1.other.example", "a@localhost"]) {
      expect(await statusAt(host)).toBe(403);
    }
    for (const host of ["console.EXAMPLE", "localhost:1234", "[::1]:80"]) expect(await statusAt(host)).toBe(200);
    const headers = { host: "other.example", origin: "http://other.example", "sec-fetch-site": "same-origin" };
    expect((await client.call("echo", {}, { headers })).body).toEqual({
      kind: "denied",
      message: expect.stringContaining("does not accept the host other.example"),
    });
    expect((await client.request("healthz", { headers })).status).toBe(200);
  });

  test.each([
    [{ origin: "http://other.example" }, 403],
    [{ origin: "http://127.0.0.1:1" }, 403],
    [{ origin: "null" }, 403],
    [{ "sec-fetch-site": "same-site" }, 403],
    [{ "content-type": "text/plain" }, 415],
  ])("a request with %j is rejected despite its session", async (headers, status) => {
    const client = await consoles.session([echo]);
    expect((await client.call("echo", {}, { headers })).status).toBe(status);
    expect((await client.login({ kind: "anonymous" }, { headers })).status).toBe(status);
  });

  test("neither GET nor a CORS preflight reaches the API", async () => {
    const client = await consoles.session([echo]);
    for (const method of ["GET", "OPTIONS"]) {
      const { status, headers } = await client.request("api/echo", { method });
      expect([status, headers["access-control-allow-origin"]]).toEqual([405, undefined]);
    }
  });

  test("behind a proxy that terminates TLS, the cookie is Secure", async () => {
    const client = await consoles.session([], { hosts: ["console.example"] });
    const headers = { host: "console.example", origin: "https://console.example" };
    const cookie = (await client.login({ kind: "anonymous" }, { headers })).headers["set-cookie"]?.[0];
    expect(cookie).toMatch(/^tidemark-session=[\w-]{43}; Path=\/; HttpOnly; SameSite=Strict; Secure$/);
  });
});

describe("calls", () => {
  test("a read-only console rejects changes, and serves queries", async () => {
    const client = await consoles.session([echo, store], { isReadOnly: true });
    expect(await client.call("store")).toMatchObject({ status: 403, body: { kind: "read-only" } });
    expect((await client.call("echo")).status).toBe(200);
  });

  test.each(["{", "", "[]", "null", Buffer.from('{"a":"\xff"}', "latin1")])("the body %j is invalid", async (body) => {
    const client = await consoles.session([echo]);
    expect(await client.call("echo", null, { body })).toMatchObject({ status: 400, body: { kind: "invalid" } });
  });

  test("an oversized body is rejected, with or without its length; a change may be larger than a query", async () => {
    const client = await consoles.session([echo, store]);
    const large = { text: "x".repeat(3 * MIB) };
    const rejected = { status: 413, body: { kind: "limit", message: expect.stringContaining("2 MiB") } };
    expect(await client.call("echo", large)).toMatchObject(rejected);
    expect(await client.call("echo", null, { body: [Buffer.from(JSON.stringify(large))] })).toMatchObject(rejected);
    expect((await client.call("session.describe", { text: "x".repeat(70_000) })).status).toBe(413);
    expect((await client.call("store", large)).body).toBe("stored");
  });

  test("large bodies share a budget that never blocks small ones", async () => {
    const [entered, gate] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    let count = 0;
    const slow = testRoute("change", "slow", async () => {
      if (++count === 4) entered.resolve();
      await gate.promise;
    });
    const client = await consoles.session([slow, store]);
    const body = Buffer.alloc(16 * MIB, " ").fill("{}", 0, 2);
    const pending = Array.from({ length: 4 }, () => client.call("slow", null, { body }));
    await entered.promise;
    const large = { text: "x".repeat(MIB) };
    expect([(await client.call("store", large)).status, (await client.call("store")).status]).toEqual([429, 200]);
    gate.resolve();
    await Promise.all(pending);
    expect((await client.call("store", large)).status).toBe(200);
  });

  const refused = (code: number) => new TidemarkError("REFUSED", "no", { cause: new KafkaError(code) });
  test.each([
    ["limit", 429, new ProblemError({ kind: "limit", message: "no" })],
    ["not-found", 404, noSuchTopic("orders")],
    ["unavailable", 503, new TidemarkError("PEER_UNREACHABLE", "no")],
    ["denied", 403, refused(kafkaErrors.TOPIC_AUTHORIZATION_FAILED)],
    ["invalid", 400, refused(kafkaErrors.INVALID_CONFIG)],
    ["unavailable", 503, new KafkaError(kafkaErrors.NOT_LEADER_OR_FOLLOWER, "no")],
  ])("an expected error becomes a problem of kind %s, with status %d", async (kind, status, error) => {
    const client = await consoles.session([testRoute("query", "fail", () => Promise.reject(error))]);
    expect(await client.call("fail")).toMatchObject({ status, body: { kind, message: error.message } });
  });

  test("a bug in a handler is logged with its stack, and the browser learns nothing about it", async () => {
    const bug = () => Promise.reject(new TypeError("a detail"));
    const client = await consoles.session([testRoute("query", "bug", bug), testRoute("stream", "bugs", bug), echo]);
    const problem = { kind: "internal", message: expect.not.stringContaining("a detail") };
    expect(await client.call("bug")).toMatchObject({ status: 500, body: problem });
    expect(await (await client.stream("bugs")).next()).toEqual({ problem });
    expect(consoles.log.filter((line) => /TypeError: a detail.* at /.test(line))).toHaveLength(2);
    expect([(await client.call("echo")).status, (await client.call("unknown")).status]).toEqual([200, 404]);
  });
});

describe("streams", () => {
  test("a stream has its events, heartbeats while it is quiet, and an end", async () => {
    const gate = Promise.withResolvers<void>();
    const route = testRoute("stream", "two", async (_, { send }) => {
      await send("line\nbreak");
      await gate.promise;
    });
    const stream = await (await consoles.session([route])).stream("two");
    expect(await stream.next()).toEqual({ event: "line\nbreak" });
    await consoles.clock.advance(5000);
    expect(await stream.next()).toEqual({});
    gate.resolve();
    expect([await stream.next(), await stream.next()]).toEqual([{ end: true }, null]);
  });

  test("a browser that does not read blocks the sender, and closing the request releases it", async () => {
    const done = Promise.withResolvers<unknown>();
    let sent = 0;
    const flood = testRoute("stream", "flood", async (_, { send }) => {
      try {
        for (; sent < 200; sent++) await send("x".repeat(MIB));
        done.resolve("sent everything");
      } catch (error) {
        done.resolve(error);
      }
    });
    const client = await consoles.session([flood, echo]);
    const stream = await client.stream("flood");
    await client.call("echo");
    stream.close();
    expect(await done.promise).toMatchObject({ problem: { kind: "disconnected" } });
    expect(sent).toBeLessThan(200);
  });

  test("a session has at most 16 streams, which does not limit its calls or other sessions", async () => {
    const { url } = await consoles.start({}, { routes: [endless, echo] });
    const [busy, other] = [new ConsoleClient(url), new ConsoleClient(url)];
    for (const client of [busy, other]) await client.login({ kind: "anonymous" });
    const statuses = await Promise.all(Array.from({ length: 17 }, async () => (await busy.stream("endless")).status));
    expect(statuses.filter((status) => status !== 200)).toEqual([429]);
    expect([(await busy.call("echo")).status, (await other.stream("endless")).status]).toEqual([200, 200]);
  });
});
