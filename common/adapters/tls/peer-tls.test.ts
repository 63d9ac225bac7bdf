import { afterEach, expect, test } from "@jest/globals";
import { once } from "node:events";
import { connect } from "node:net";
import { connect as connectTls, createServer, type TLSSocket } from "node:tls";
import { silent } from "../../base/logging.ts";
import type { Address, ByteStream, ExchangeServer, Network } from "../../ports/network.ts";
import { listenApi } from "../api-listener.ts";
import { httpNetwork, serveHttp } from "../http-network.ts";
import { tokenGuard } from "../request-guard.ts";
import { listenTcp } from "../tcp-listener.ts";
import { tokensOf } from "../token-match.ts";
import { Handshakes } from "./handshakes.ts";
import { always, authorityOf, processCredentials, processFiles } from "./testing/certificates.ts";

const host = "127.0.0.1";
const timeoutMs = 120_000;
const tokens = tokensOf(() => ["secret"]);
const authority = await authorityOf("shop 1");
const credentials = await processCredentials(authority);
let open: { close(): unknown }[] = [];

afterEach(async () => {
  for (const one of open) await one.close();
  open = [];
});

const handshakes = new Handshakes(silent);
const startTls = handshakes.with(always(credentials), { isBetweenProcesses: true });

/** A process whose `state` can be changed. */
async function serve({ speaksTls }: { speaksTls: boolean }) {
  const state = { allowsPlaintext: true };
  const exchanges: ExchangeServer = {
    incarnation: "i1",
    onExchange(_path, accept) {
      const stream = accept();
      stream.write(Buffer.from("early "));
      stream.onData = (chunk) => stream.write(Buffer.from(chunk));
    },
    onPost: async (path) => ({ status: 200, body: { path } }),
  };
  const server = await serveHttp({
    host,
    port: 0,
    exchanges,
    guard: tokenGuard(
      { logger: silent, nowMs: () => 0 },
      () => tokens,
      ({ clusterHost }) => clusterHost !== null || state.allowsPlaintext,
    ),
    startTls: speaksTls ? startTls : undefined,
    fallback: (_, response) => response.end("page"),
  });
  open.push(server);
  return { address: server.address, server, state };
}

const networkOf = (allowsPlaintext: boolean, shown = credentials): Network =>
  httpNetwork(tokens, { tls: { certificates: always(shown), allowsPlaintext: () => allowsPlaintext } });

const plainNetwork = httpNetwork(tokens);

/** Outcomes of an exchange, a post and a probe. */
async function reaches(network: Network, address: Address) {
  const exchange = await network.exchange(address, "/echo", { timeoutMs });
  if (exchange.kind === "accepted") exchange.stream.destroy();
  const probe = await network.probe(address, { timeoutMs });
  return [exchange.kind, (await network.post(address, "/x", {}, { timeoutMs }))?.status ?? null, probe.kind];
}

const READY = ["accepted", 200, "answered"];

async function echoed(stream: ByteStream, sent: Buffer): Promise<Buffer> {
  const received: Buffer[] = [];
  let bytes = 0;
  const all = new Promise<void>((resolve) => {
    stream.onData = (chunk) => {
      received.push(Buffer.from(chunk));
      bytes += chunk.length;
      if (bytes === sent.length + "early ".length) resolve();
    };
  });
  stream.write(sent);
  await all;
  return Buffer.concat(received);
}

test("one port accepts TLS and plaintext, until plaintext is refused", async () => {
  const { address, state } = await serve({ speaksTls: true });
  const [secret, plain] = [networkOf(true), plainNetwork];
  expect(await reaches(secret, address)).toEqual(READY);
  expect(await reaches(plain, address)).toEqual(READY);
  state.allowsPlaintext = false;
  expect(await reaches(secret, { ...address, tls: true })).toEqual(READY);
  // Probes still work: the kubelet has no certificate.
  expect(await reaches(plain, address)).toEqual(["refused", 401, "answered"]);
  expect(await (await fetch(`http://${host}:${address.port}/healthz`)).text()).toBe("page");
});

test("an exchange over TLS carries megabytes in both directions", async () => {
  const { address } = await serve({ speaksTls: true });
  const result = await networkOf(false).exchange(address, "/echo", { timeoutMs });
  if (result.kind !== "accepted") throw new Error(result.kind);
  const sent = Buffer.from(Array.from({ length: 3_000_000 }, (_, at) => at % 251));
  const received = await echoed(result.stream, sent);
  expect(received.equals(Buffer.concat([Buffer.from("early "), sent]))).toBe(true);
  result.stream.destroy();
});

test("a process without TLS is asked in plaintext, unless it registered with TLS or plaintext is refused", async () => {
  const { address } = await serve({ speaksTls: false });
  expect(await reaches(networkOf(true), address)).toEqual(READY);
  const nothing = ["unreachable", null, "silent"];
  expect(await reaches(networkOf(true), { ...address, tls: true })).toEqual(nothing);
  expect(await reaches(networkOf(false), address)).toEqual(nothing);
});

test("a process without a certificate uses plaintext while that is allowed, and then sends nothing", async () => {
  const { address } = await serve({ speaksTls: true });
  const without = (allowsPlaintext: boolean) =>
    httpNetwork(tokens, { tls: { certificates: { current: null }, allowsPlaintext: () => allowsPlaintext } });
  expect(await reaches(without(true), { ...address, tls: true })).toEqual(READY);
  expect(await reaches(without(false), address)).toEqual(["unreachable", null, "silent"]);
});

test("a port that accepts TLS closes at once, and its silent clients with it", async () => {
  const at = { host, port: 0 };
  const ports = [
    (await serve({ speaksTls: true })).server,
    await listenApi(at, () => undefined, { startTls }),
    await listenTcp(at, (stream) => stream.destroy(), { startTls }),
  ];
  for (const port of ports) {
    const silentClient = connect(port.address.port, host);
    const closed = once(silentClient.resume(), "close");
    await once(silentClient, "connect");
    // Connections are accepted in order: after this handshake the port has accepted the silent client.
    const client = connectTls({ ...port.address, rejectUnauthorized: false });
    await once(client, "secureConnect");
    client.destroy();
    await port.close(0);
    await closed;
    expect(silentClient.destroyed).toBe(true);
  }
  // Each port would wait ten seconds for a silent client.
});

test("a server with a certificate of another cluster is sent nothing, not even the token", async () => {
  const heard: Buffer[] = [];
  const { chain, key } = await processFiles(await authorityOf("shop 1"));
  const stranger = createServer({ cert: chain, key }, (socket: TLSSocket) =>
    socket.on("data", (one: Buffer) => heard.push(one)),
  );
  stranger.on("tlsClientError", () => undefined);
  await new Promise<void>((resolve) => stranger.listen(0, host, resolve));
  open.push({ close: () => new Promise((resolve) => stranger.close(resolve)) });
  const { port } = stranger.address() as { port: number };
  expect(await reaches(networkOf(true), { host, port })).toEqual(["unreachable", null, "silent"]);
  expect(heard).toEqual([]);
});
