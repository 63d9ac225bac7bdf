import { afterAll, beforeAll, expect, test } from "@jest/globals";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer as createHttpServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { createServer } from "node:https";
import { tmpdir } from "node:os";
import path from "node:path";
import { pathToFileURL } from "node:url";
import { readKeys } from "./jwks-fetch.ts";
import { authorityOf, processFiles } from "./tls/testing/certificates.ts";

const authority = await authorityOf("issuer");
let folder: string;
let server: Server;
let url: string;

const pages: Readonly<Record<string, (request: IncomingMessage, response: ServerResponse) => void>> = {
  "/keys": (_, response) => response.end('{"keys":[]}'),
  "/marked": (_, response) => response.end('\uFEFF{"keys":[]}'),
  "/moved": (_, response) => response.writeHead(302, { location: `${url}/keys` }).end(),
  "/huge": (_, response) => response.end("x".repeat(600_000)),
};

beforeAll(async () => {
  folder = mkdtempSync(path.join(tmpdir(), "jwks-fetch-"));
  const { chain, key } = await processFiles(authority);
  server = createServer({ cert: chain, key }, (request, response) => pages[request.url ?? ""]?.(request, response));
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
});
afterAll(async () => {
  rmSync(folder, { recursive: true });
  await new Promise((resolve) => server.close(resolve));
});

const at = (page: string, authorities: string | null = authority.certificate) =>
  readKeys({ kind: "url", url: `${url}${page}`, authorities }, {});

test("keys are read from a server that the given authority has signed", async () => {
  expect(await at("/keys")).toBe('{"keys":[]}');
  await expect(at("/keys", null)).rejects.toThrow("certificate");
});

test("a byte order mark is dropped", async () => {
  expect(await at("/marked")).toBe('{"keys":[]}');
});

test("keys are fetched through a configured proxy; no error has its password, no socket stays open", async () => {
  let tunnels = 0;
  const proxy = createHttpServer().on("connect", ({ headers }, client) => {
    client.on("error", () => {});
    if (headers["proxy-authorization"] !== undefined) {
      // Like a real proxy, this one keeps the connection open for another attempt until the client closes it.
      client.on("end", () => client.end()).resume();
      return void client.write("HTTP/1.1 407 Denied\r\n\r\n");
    }
    tunnels++;
    const target = connect(Number(new URL(url).port), "127.0.0.1").on("error", () => {});
    client.on("close", () => target.destroy());
    target.on("close", () => client.destroy());
    client.write("HTTP/1.1 200 OK\r\n\r\n");
    client.pipe(target).pipe(client);
  });
  await new Promise<void>((resolve) => proxy.listen(0, "127.0.0.1", resolve));
  const address = `127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  const keys = { kind: "url", url: `${url}/keys`, authorities: authority.certificate } as const;
  try {
    expect(await readKeys({ ...keys, proxyUrl: `http://${address}` }, {})).toBe('{"keys":[]}');
    await readKeys(keys, { HTTPS_PROXY: `http://${address}` });
    await readKeys(keys, { HTTPS_PROXY: `http://${address}`, NO_PROXY: "127.0.0.1" });
    expect(tunnels).toBe(2);
    await expect(readKeys({ ...keys, authorities: null }, { HTTPS_PROXY: `http://${address}` })).rejects.toThrow(
      "certificate",
    );
    const denied = await readKeys(keys, { HTTPS_PROXY: `http://user:secret@${address}` }).catch(String);
    expect([denied.includes("407"), denied.includes("secret")]).toEqual([true, false]);
  } finally {
    // This completes only when the client has closed every connection.
    await new Promise((resolve) => proxy.close(resolve));
  }
});

test("a redirection is not followed, and a document that is too large is not read", async () => {
  await expect(at("/moved")).rejects.toThrow("status 302");
  await expect(at("/huge")).rejects.toThrow("exceeds 524288 bytes");
});

test("keys in a file are read, unless it is too large or missing", async () => {
  const file = path.join(folder, "keys.json");
  writeFileSync(file, '{"keys":[1]}');
  const fileUrl = pathToFileURL(file).href;
  expect(await readKeys({ kind: "url", url: fileUrl, authorities: null })).toBe('{"keys":[1]}');
  writeFileSync(file, "x".repeat(600_000));
  await expect(readKeys({ kind: "file", path: file })).rejects.toThrow("exceeds 524288 bytes");
  await expect(readKeys({ kind: "file", path: path.join(folder, "none") })).rejects.toThrow("ENOENT");
});
