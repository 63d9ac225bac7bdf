import { createHash, randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import http, { type IncomingMessage, type RequestListener } from "node:http";
import https from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterEach, beforeEach, expect, test } from "@jest/globals";
import { FakeClock } from "../../base/testing/fake-clock.ts";
import type { S3Settings } from "../../contract/object-store-settings.ts";
import { probeStore } from "../../ports/object-store-probe.ts";
import { newCertificate } from "../tls/authority.ts";
import { authorityOf, thisHour } from "../tls/testing/certificates.ts";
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
  process.env["AWS_EC2_METADATA_DISABLED"] = "true";
  for (const name of Object.keys(process.env)) if (/^AWS_(CONTAINER|WEB|ROLE)/.test(name)) delete process.env[name];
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
  `<ListBucketResult>${keys.map((key) => `<Contents><Key>p/${key}</Key></Contents>`).join("")}</ListBucketResult>`;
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
  const [other, own] = [authorityOf("other"), authorityOf("own")];
  const { certificate, key } = newCertificate(own, { name: "s3", hosts: ["127.0.0.1"], validity: thisHour() });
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
  const ca = authorityOf("own");
  const { certificate, key } = newCertificate(ca, { name: "s3", hosts: ["127.0.0.1"], validity: thisHour() });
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
