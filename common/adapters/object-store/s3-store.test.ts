// @sandbox: these tests change process.env, and the cloud SDKs cache what they read from it.
import { createHash, randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import http, { type IncomingMessage, type RequestListener } from "node:http";
import https from "node:https";
import { type AddressInfo, connect, type LookupFunction } from "node:net";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterEach, beforeEach, expect, test } from "@jest/globals";
import { FakeClock } from "../../base/testing/fake-clock.ts";
import type { S3Settings } from "../../contract/object-store-settings.ts";
import { probeStore } from "../../ports/object-store-probe.ts";
import { newCertificate } from "../tls/authority.ts";
import { authorityOf, thisHour } from "../tls/testing/certificates.ts";
import { newAgents } from "./store-agents.ts";
import { S3Store } from "./s3-store.ts";
import { IDLE_TIMEOUT_MS } from "./store-calls.ts";

// These servers misbehave in ways that a real one does not on request. test/object-store/ uses real ones.

let directory: string;
let clock: FakeClock;
let requests: IncomingMessage[];
let ends: (() => void)[];

beforeEach(() => {
  directory = mkdtempSync(path.join(tmpdir(), "tidemark-s3-"));
  [clock, requests, ends] = [new FakeClock(), [], []];
  for (const name of Object.keys(process.env)) if (/^AWS_|_PROXY$/i.test(name)) delete process.env[name];
  Object.assign(process.env, { HOME: directory, AWS_EC2_METADATA_DISABLED: "true" });
  writeKey("first");
});
afterEach(() => {
  for (const end of ends) end();
  rmSync(directory, { recursive: true });
});

function writeKey(id: string) {
  writeFileSync(path.join(directory, "AWS_ACCESS_KEY_ID"), `\uFEFF${id}\r\n`);
  writeFileSync(path.join(directory, "AWS_SECRET_ACCESS_KEY"), "secret\n");
}

async function serve(respond: RequestListener, tls?: https.ServerOptions) {
  const listener: RequestListener = (request, response) => {
    requests.push(request);
    request.resume().once("end", () => respond(request, response));
  };
  const server = tls === undefined ? http.createServer(listener) : https.createServer(tls, listener);
  await once(server.listen(0, "127.0.0.1"), "listening");
  ends.push(() => server.close().closeAllConnections());
  return `${tls === undefined ? "http" : "https"}://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

function storeAt(endpoint: string, settings: Partial<S3Settings> = {}) {
  const place = { endpoint, region: "us-east-1", bucket: "bucket", prefix: "p", forcePathStyle: true };
  const store = new S3Store({ kind: "s3", ...place, credentials: { source: "files", directory }, ...settings }, clock);
  ends.push(() => store.close());
  return store;
}

const ok: RequestListener = (_, response) => void response.end("body");
const listing = (...keys: string[]) =>
  "<ListBucketResult><IsTruncated>false</IsTruncated>" +
  `${keys.map((key) => `<Contents><Key>p/${key}</Key></Contents>`).join("")}</ListBucketResult>`;
const keyIdOf = (request: IncomingMessage) => /Credential=(\w+)\//.exec(request.headers.authorization ?? "")?.[1];

test("an upload has Content-MD5 and the encryption headers, but no checksums of the SDK", async () => {
  const store = storeAt(await serve((_, response) => response.end()), {
    encryption: { type: "aws:kms", kmsKeyId: "k" },
  });
  const md5 = createHash("md5").update("abc").digest();
  await store.put("a/b", { sizeBytes: 3, md5, chunks: () => [Buffer.from("abc")] });
  const { url, headers } = requests[0]!;
  expect(url).toMatch(/^\/bucket\/p\/a\/b/);
  expect(headers).toMatchObject({
    "content-md5": md5.toString("base64"),
    "content-length": "3",
    "x-amz-server-side-encryption": "aws:kms",
    "x-amz-server-side-encryption-aws-kms-key-id": "k",
  });
  expect(Object.keys(headers).filter((name) => /checksum|trailer|encoding|^if-/.test(name))).toEqual([]);
});

test("a download that stalls fails at the deadline, and its connection is closed", async () => {
  const { promise: stalled, resolve } = Promise.withResolvers<void>();
  const store = storeAt(
    await serve((_, response) => response.writeHead(200, { "content-length": "100" }).write("", () => resolve())),
  );
  const failure = store.get("a").catch((error) => error);
  await stalled;
  const closed = new Promise((resolve) => requests[0]!.socket.once("close", resolve));
  await clock.advance(IDLE_TIMEOUT_MS);
  expect(await failure).toMatchObject({ reason: "Unavailable", message: expect.stringContaining("in time") });
  await closed;
});

test("a store that ignores ranges is unsuitable", async () => {
  const store = storeAt(await serve(ok));
  await expect(store.get("a", { position: 2, sizeBytes: 10 })).rejects.toMatchObject({ reason: "Unsuitable" });
});

test("a store that lists keys out of order is unsuitable", async () => {
  const store = storeAt(await serve((_, response) => response.end(listing("b", "a"))));
  await expect(store.list("")).rejects.toMatchObject({ reason: "Unsuitable" });
});

test("a store whose list lacks a completed upload fails the probe", async () => {
  const store = storeAt(await serve(({ method }, response) => response.end(method === "GET" ? listing() : "")));
  await expect(probeStore(store, { clusterId: "c", name: "n" })).rejects.toMatchObject({ reason: "Unsuitable" });
});

test("a store that lists nothing after a start fails the probe", async () => {
  const respond: RequestListener = ({ method, url = "" }, response) => {
    const keys = url.includes("start-after") ? [] : ["c/probes/name"];
    response.end(method === "GET" ? listing(...keys) : "");
  };
  const probe = probeStore(storeAt(await serve(respond)), { clusterId: "c", name: "name" });
  await expect(probe).rejects.toThrow("omits objects after the start of a listing");
  expect(requests.at(-1)!.method).toBe("DELETE");
});

test("status 404 from a server that is not S3 does not mean that the object is missing", async () => {
  const store = storeAt(await serve((_, response) => response.writeHead(404).end("not found")));
  await expect(store.get("a")).rejects.toMatchObject({ reason: "Unsuitable" });
});

test("rotated credentials are used without a restart", async () => {
  const store = storeAt(await serve(ok));
  await store.get("a");
  writeKey("second");
  await clock.advance(1000);
  await store.get("a");
  expect(requests.map(keyIdOf)).toEqual(["first", "second"]);
});

test("a missing credentials file is named, and no request is sent", async () => {
  rmSync(path.join(directory, "AWS_SECRET_ACCESS_KEY"));
  await expect(storeAt(await serve(ok)).get("a")).rejects.toThrow(/AWS_SECRET_ACCESS_KEY is missing/);
  expect(requests).toEqual([]);
});

test("the endpoint is verified against the private CA, which rotates without a restart", async () => {
  const [other, own] = [await authorityOf("other"), await authorityOf("own")];
  const { certificate, key } = await newCertificate(own, { name: "s3", hosts: ["127.0.0.1"], validity: thisHour() });
  const caFile = path.join(directory, "ca.crt");
  const store = storeAt(await serve(ok, { cert: certificate, key }), { caFile });
  await expect(store.get("a")).rejects.toThrow(/ca\.crt is missing/);
  writeFileSync(caFile, other.certificate);
  await clock.advance(1000);
  await expect(store.get("a")).rejects.toThrow(/not trusted/);
  writeFileSync(caFile, own.certificate);
  await clock.advance(1000);
  expect(Buffer.from((await store.get("a"))!).toString()).toBe("body");
});

test.each(["http", "https"])("concurrent downloads over %s do not overwrite each other's chunks", async (scheme) => {
  const ca = await authorityOf("own");
  const { certificate, key } = await newCertificate(ca, { name: "s3", hosts: ["127.0.0.1"], validity: thisHour() });
  const caFile = path.join(directory, "ca.crt");
  writeFileSync(caFile, ca.certificate);
  const bodies = Array.from({ length: 4 }, () => randomBytes(2 ** 21));
  const respond: RequestListener = ({ url = "" }, response) => response.end(bodies[Number(/part(\d)/.exec(url)?.[1])]);
  const store = storeAt(await serve(respond, scheme === "https" ? { cert: certificate, key } : undefined), { caFile });
  for (let round = 0; round < 2; round++) {
    const areEqual = await Promise.all(bodies.map(async (body, at) => body.equals((await store.get(`part${at}`))!)));
    expect(areEqual).toEqual([true, true, true, true]);
  }
});

test("pod identity gets credentials from the endpoint that the platform names", async () => {
  const credentials = { AccessKeyId: "pod", SecretAccessKey: "s", Token: "t", Expiration: "2999-01-01T00:00:00Z" };
  process.env["AWS_CONTAINER_CREDENTIALS_FULL_URI"] = await serve((_, response) =>
    response.end(JSON.stringify(credentials)),
  );
  await storeAt(await serve(ok), { credentials: { source: "podIdentity" } }).get("a");
  expect(keyIdOf(requests.at(-1)!)).toBe("pod");
});

test("a pod without an identity is told so", async () => {
  const store = storeAt(await serve(ok), { credentials: { source: "podIdentity" } });
  await expect(store.get("a")).rejects.toThrow(/the pod has no identity/);
});

/** The result or the error, after the delays between attempts. */
async function afterRetries(call: Promise<unknown>): Promise<unknown> {
  const after = clock.after.bind(clock);
  clock.after = (delayMs, fn) => {
    if (delayMs < IDLE_TIMEOUT_MS) setImmediate(() => void clock.advance(delayMs));
    return after(delayMs, fn);
  };
  return await call.catch((error) => `${error.reason}: ${error.message}`);
}

const errorXml = (code: string) => `<Error><Code>${code}</Code><Message>-</Message></Error>`;

test("a store may list directory by directory", async () => {
  const store = storeAt(await serve((_, response) => response.end(listing("a/x", "a-2/x"))));
  expect((await store.list("")).objects).toHaveLength(2);
});

test.each(["", "<html><body>Sign in</body></html>", "<html><br></html>"])("the list %j is an error", async (body) => {
  const store = storeAt(await serve((_, response) => response.end(body)));
  expect(await afterRetries(store.list(""))).toMatch(/^Unavailable: .* malformed/);
});

test.each([
  [301, "PermanentRedirect", /^Unsuitable: .* set the region to eu-west-1$/, 1],
  [302, "", /^Unsuitable: .* redirects/, 1],
  [307, "TemporaryRedirect", /^Unavailable: .* redirects/, 3],
  [503, "SlowDown", /^Unavailable: .* throttles/, 4],
  [409, "OperationAborted", /^Unavailable/, 3],
  [403, "QuotaExceeded", /^QuotaExceeded: .* is full/, 1],
  [507, "XMinioStorageFull", /^QuotaExceeded/, 1],
  [403, "InvalidObjectState", /^Unsuitable: .* archived/, 1],
])("the error %d %s names its cause", async (status, code, message, attempts) => {
  const headers = { "x-amz-bucket-region": "eu-west-1" };
  const store = storeAt(await serve((_, response) => response.writeHead(status, headers).end(errorXml(code))));
  expect(await afterRetries(store.get("a"))).toMatch(message);
  expect(requests).toHaveLength(attempts);
});

test.each([
  ["InvalidIdentityToken", /^AccessDenied: .* STS .* trust policy/],
  ["Throttling", /^Unavailable: .* STS/],
  ["IDPCommunicationError", /^Unavailable: .* STS/],
])("the error %s of STS does not blame the bucket", async (code, message) => {
  const body = `<ErrorResponse>${errorXml(code)}</ErrorResponse>`;
  Object.assign(process.env, {
    AWS_ENDPOINT_URL_STS: await serve((_, response) => response.writeHead(400).end(body)),
    AWS_ROLE_ARN: "arn:aws:iam::111122223333:role/test",
    AWS_WEB_IDENTITY_TOKEN_FILE: path.join(directory, "AWS_SECRET_ACCESS_KEY"),
  });
  const store = storeAt(await serve(ok), { credentials: { source: "environment" } });
  expect(await afterRetries(store.get("a"))).toMatch(message);
});

test.each([
  ["static", "aws_access_key_id=static\naws_secret_access_key=s"],
  ["sso", "sso_start_url=start\nsso_region=eu-west-1\nsso_account_id=1\nsso_role_name=r"],
])("without an access key, the %s profile supplies the credentials", async (name, profile) => {
  const cache = path.join(directory, ".aws/sso/cache");
  mkdirSync(cache, { recursive: true });
  writeFileSync(path.join(directory, ".aws/config"), `[profile ${name}]\n${profile}\n`);
  const token = JSON.stringify({ accessToken: "t", expiresAt: "2999-01-01T00:00:00Z" });
  writeFileSync(path.join(cache, `${createHash("sha1").update("start").digest("hex")}.json`), token);
  const roleCredentials = { accessKeyId: "sso", secretAccessKey: "s", sessionToken: "t", expiration: 2 ** 45 };
  const portal = await serve((_, response) => response.end(JSON.stringify({ roleCredentials })));
  Object.assign(process.env, { AWS_PROFILE: name, AWS_ENDPOINT_URL: portal });
  await storeAt(await serve(ok), { credentials: { source: "environment" } }).get("a");
  expect(keyIdOf(requests.at(-1)!)).toBe(name);
});

test("the instance metadata service is queried only by explicit option", async () => {
  const role = { AccessKeyId: "node", SecretAccessKey: "s", Token: "t", Expiration: "2999-01-01T00:00:00Z" };
  const service = await serve(({ url }, response) => response.end(url!.endsWith("/r") ? JSON.stringify(role) : "r"));
  Object.assign(process.env, { AWS_EC2_METADATA_SERVICE_ENDPOINT: service, AWS_EC2_METADATA_DISABLED: "false" });
  const endpoint = await serve(ok);
  await expect(storeAt(endpoint, { credentials: { source: "environment" } }).get("a")).rejects.toThrow(/AWS_PROFILE/);
  expect(requests).toEqual([]);
  await storeAt(endpoint, { credentials: { source: "instanceMetadata" } }).get("a");
  expect(keyIdOf(requests.at(-1)!)).toBe("node");
});

test("requests pass through HTTPS_PROXY unless NO_PROXY names the store, and errors omit its password", async () => {
  const ca = await authorityOf("own");
  const { certificate, key } = await newCertificate(ca, { name: "s3", hosts: ["127.0.0.1"], validity: thisHour() });
  const caFile = path.join(directory, "ca.crt");
  writeFileSync(caFile, ca.certificate);
  const endpoint = await serve(ok, { cert: certificate, key });
  let tunnels = 0;
  const proxy = http.createServer().on("connect", ({ headers }, socket) => {
    socket.on("error", () => undefined);
    if (headers["proxy-authorization"]) return void socket.end("HTTP/1.1 407 No\r\n\r\n");
    tunnels++;
    socket.write("HTTP/1.1 200 OK\r\n\r\n");
    socket.pipe(connect(Number(new URL(endpoint).port), "127.0.0.1").on("error", () => undefined)).pipe(socket);
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  ends.push(() => proxy.close());
  const address = `127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  for (const NO_PROXY of ["127.0.0.1", ""]) {
    Object.assign(process.env, { HTTPS_PROXY: address, NO_PROXY });
    expect(await storeAt(endpoint, { caFile }).get("a")).toHaveLength(4);
    expect(tunnels).toBe(NO_PROXY === "" ? 1 : 0);
  }
  process.env["HTTPS_PROXY"] = `http://user:secret@${address}`;
  expect(await afterRetries(storeAt(endpoint, { caFile }).get("a"))).toMatch(/^(?!.*secret).* through the proxy/);
});

test.each([
  ["bucket.store.test", "direct"],
  ["otherstore.test", "proxied"],
])("with a domain in NO_PROXY, a request to %s is %s", async (host, route) => {
  const server = await serve(ok);
  Object.assign(process.env, { HTTP_PROXY: server, NO_PROXY: "a.test, store.test" });
  const agent = newAgents({ endpoint: server }).httpAgent;
  ends.push(() => agent.destroy());
  const lookup: LookupFunction = (_, __, done) => done(null, [{ address: "127.0.0.1", family: 4 }]);
  const [response] = await once(http.get({ host, port: new URL(server).port, agent, lookup }), "response");
  await once(response.resume(), "end");
  expect(requests[0]!.url === "/" ? "direct" : "proxied").toBe(route);
});
