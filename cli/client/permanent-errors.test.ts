import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer, type Server, type Socket } from "node:net";
import { tmpdir } from "node:os";
import path from "node:path";
import { createServer as createTlsServer, type TlsOptions } from "node:tls";
import { afterAll, afterEach, expect, test } from "@jest/globals";
import { type KeyPair, newCertificate } from "#adapters/tls/authority.ts";
import { authorityOf, thisHour } from "#adapters/tls/testing/certificates.ts";
import { propertiesText } from "#contract/client-properties.ts";
import { withAdmin } from "./with-admin.ts";

const folder = mkdtempSync(path.join(tmpdir(), "permanent-errors-"));
const servers: Server[] = [];
afterEach(() => {
  for (const server of servers.splice(0)) server.close();
});
afterAll(() => rmSync(folder, { recursive: true }));

const ca = await authorityOf("ca");
const EXPIRED = { fromMs: Date.now() - 7_200_000, toMs: Date.now() - 3_600_000 };
const issued = (hosts: string[], validity = thisHour()): Promise<KeyPair> =>
  newCertificate(ca, { name: "x", hosts, validity });
const TRUST = {
  "security.protocol": "SSL",
  "ssl.truststore.type": "PEM",
  "ssl.truststore.certificates": ca.certificate,
};

/** Responds to the probes' requests with an empty body, and to the client's with the start of a huge response. */
function respond(socket: Socket): void {
  socket.on("error", () => {});
  socket.on("data", (request: Buffer) => {
    if (request[0] !== 0) return void socket.destroy();
    const isProbe = request.readInt16BE(12) === -1;
    socket.write(Buffer.concat([Buffer.from(isProbe ? [0, 0, 0, 4] : [0x7f, 0, 0, 0]), request.subarray(8, 12)]));
  });
}

const tlsServer = ({ certificate: cert, key }: KeyPair, more: TlsOptions = {}, serve = respond): Server =>
  createTlsServer({ cert, key, ca: ca.certificate, ...more }, serve);

/** The error of a command against `server`, and how many connections the command opened. */
async function failureAt(server: Server, settings: Record<string, string>, host = "127.0.0.1") {
  servers.push(server);
  let connections = 0;
  server.on("connection", () => connections++);
  await once(server.listen(0, "127.0.0.1"), "listening");
  const commandConfig = path.join(folder, "client.properties");
  writeFileSync(commandConfig, propertiesText(settings));
  const options = { data: folder, bootstrap: `${host}:${(server.address() as AddressInfo).port}`, commandConfig };
  const error: unknown = await withAdmin(options, (client) => client.cluster(null)).catch((cause) => cause);
  return { message: Error.isError(error) ? error.message : "", connections };
}

const valid = await issued(["127.0.0.1"]);
const [expired, misnamed] = [await issued(["127.0.0.1"], EXPIRED), await issued(["other.test"])];
const own = ({ certificate, key }: KeyPair) => ({
  ...TRUST,
  "ssl.keystore.type": "PEM",
  "ssl.keystore.certificate.chain": certificate,
  "ssl.keystore.key": key,
});
const http = (socket: Socket): void =>
  void socket
    .on("error", () => {})
    .resume()
    .end("HTTP/1.1 400 Bad Request\r\n\r\n");

test.each<[string, () => Server, Record<string, string>]>([
  ["the listener requires TLS", () => tlsServer(valid), {}],
  ["the listener does not use TLS", () => createServer(respond), TRUST],
  ["not signed by a trusted CA", () => tlsServer(valid), { "security.protocol": "SSL" }],
  ["the broker's certificate or its CA has expired", () => tlsServer(expired), TRUST],
  ["not valid for this host", () => tlsServer(misnamed), TRUST],
  ["requires a client certificate", () => tlsServer(valid, { requestCert: true }), TRUST],
  ["the client certificate expired", () => tlsServer(valid, { requestCert: true }), own(await issued([], EXPIRED))],
  ["does not speak the Kafka protocol", () => createServer(http), {}],
  ["exceeds the limit", () => createServer(respond), {}],
])("a command reports without retries: %s", async (cause, server, settings) => {
  const { message, connections } = await failureAt(server(), settings);
  expect(message).toContain(cause);
  expect(message).not.toContain("is the cluster running");
  expect(connections).toBeLessThanOrEqual(2);
});

test("every TLS connection names its host, as proxies that route by SNI require", async () => {
  const names: unknown[] = [];
  const server = tlsServer(await issued(["localhost"]));
  server.on("secureConnection", ({ servername }: { servername: unknown }) => names.push(servername));
  await failureAt(server, TRUST, "localhost");
  expect(names).toEqual(["localhost", "localhost"]);
});
