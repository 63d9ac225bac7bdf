import { afterEach, describe, expect, test } from "@jest/globals";
import { createHash, sign, X509Certificate } from "node:crypto";
import { connect, type Socket } from "node:net";
import { Duplex } from "node:stream";
import { connect as connectTls, type ConnectionOptions, type TLSSocket } from "node:tls";
import { silent } from "../../base/logging.ts";
import type { ByteStream } from "../../ports/network.ts";
import { listenApi } from "../api-listener.ts";
import { listenTcp } from "../tcp-listener.ts";
import { type CertificateFiles, type Credentials, credentialsOf } from "./credentials.ts";
import { bits, sequence } from "./testing/der.ts";
import { type ClientCertificates, clusterOf, Handshakes } from "./handshakes.ts";
import { type KeyPair, newCertificate } from "./authority.ts";
import { authorityOf, processCredentials, processFiles, thisHour } from "./testing/certificates.ts";

const host = "127.0.0.1";
const authority = await authorityOf("shop 1");
const credentials = await processCredentials(authority);
const ownFiles = await processFiles(authority);
let undo: (() => unknown)[] = [];

afterEach(async () => {
  for (const one of undo.toReversed()) await one();
  undo = [];
});

interface Options {
  isBetweenProcesses?: boolean;
  clientCertificates?: ClientCertificates;
  namesUser?: (subject: string) => boolean;
  current?: () => Credentials;
  limits?: { msMax?: number; countMax?: number };
}

/** A TLS port that echoes. */
async function echoing({
  isBetweenProcesses = false,
  clientCertificates,
  namesUser,
  current = () => credentials,
  limits = {},
}: Options = {}) {
  const warnings: (readonly [string, unknown])[] = [];
  const streams: ByteStream[] = [];
  const subjects: (string | null)[] = [];
  const warn = (message: string, fields?: Record<string, unknown>) => warnings.push([message, fields?.["reason"]]);
  const handshakes = new Handshakes({ ...silent, warn }, limits);
  const accept = (stream: ByteStream, subject: string | null): void => {
    streams.push(stream);
    subjects.push(subject);
    stream.onData = (chunk) => {
      stream.write(Buffer.from(chunk));
      if (stream.pendingBytes > 1_000_000) stream.pause();
    };
    stream.onDrain = () => stream.resume();
  };
  const listener = await listenTcp({ host, port: 0 }, accept, {
    startTls: handshakes.with(
      {
        get current() {
          return current();
        },
      },
      { isBetweenProcesses, clientCertificates, namesUser },
    ),
  });
  undo.push(async () => {
    for (const stream of streams) stream.destroy();
    await listener.close();
  });
  return { port: listener.address.port, warnings, streams, subjects };
}

function client(port: number, options: ConnectionOptions = {}): TLSSocket {
  const socket = connectTls({ host, port, servername: "localhost", ca: authority.certificate, ...options });
  undo.push(() => socket.destroy());
  return socket;
}

const ended = (socket: Socket): Promise<string> =>
  new Promise((resolve) => {
    let error = "closed";
    socket.on("error", ({ code, message }: NodeJS.ErrnoException) => (error = code ?? message));
    socket.on("close", () => resolve(error));
    socket.resume();
  });

/** Sends `words` and resolves to the answer. */
const echo = (socket: Socket, words: string): Promise<string> =>
  new Promise((resolve, reject) => {
    let heard = "";
    const hear = (chunk: Buffer): void => {
      heard += chunk.toString();
      if (heard.length < words.length) return;
      socket.off("data", hear);
      resolve(heard);
    };
    socket.on("data", hear);
    socket.on("error", reject);
    socket.on("close", () => reject(new Error("closed")));
    socket.write(words);
  });

/** A TLS 1.2 client, whose record types are not encrypted. Resolves to the type of the last record that it received. */
async function lastRecordType(port: number, use: (socket: TLSSocket) => unknown): Promise<number> {
  const transport = connect(port, host);
  const chunks: Buffer[] = [];
  const relay = new Duplex({ read() {}, write: (chunk: Buffer, _, done) => transport.write(chunk, () => done()) });
  transport.on("data", (chunk: Buffer) => chunks.push(chunk) && relay.push(chunk));
  await Promise.all([ended(transport), use(client(port, { socket: relay, maxVersion: "TLSv1.2" }).resume())]);
  const received = Buffer.concat(chunks);
  let type = 0;
  for (let at = 0; at < received.length; at += 5 + received.readUInt16BE(at + 3)) type = received[at]!;
  return type;
}

describe("a destroyed TLS stream", () => {
  const ALERT = 21;

  test.each([0, 100])("sends close_notify after a write of %i bytes in the same turn", async (sizeBytes) => {
    const { port, streams } = await echoing();
    const type = await lastRecordType(port, async (socket) => {
      await echo(socket, "hello");
      if (sizeBytes > 0) streams[0]!.write(Buffer.alloc(sizeBytes));
      streams[0]!.destroy();
    });
    expect(type).toBe(ALERT);
  });

  test("sends close_notify in the turn of the handshake", async () => {
    const startTls = new Handshakes(silent).with({ current: credentials }, { isBetweenProcesses: false });
    const listener = await listenTcp({ host, port: 0 }, (stream) => stream.destroy(), { startTls });
    undo.push(() => listener.close());
    expect(await lastRecordType(listener.address.port, () => {})).toBe(ALERT);
  });

  test("of the HTTP API sends close_notify when the server closes an idle connection", async () => {
    const startTls = new Handshakes(silent).with({ current: credentials }, { isBetweenProcesses: false });
    const listener = await listenApi({ host, port: 0 }, (_, response) => response.end(), { startTls });
    const type = await lastRecordType(listener.address.port, async (socket) => {
      await echo(socket, "GET / HTTP/1.1\r\nhost: h\r\n\r\n");
      await listener.close(60_000);
    });
    expect(type).toBe(ALERT);
  });

  test("does not wait for a client that does not read", async () => {
    const { port, streams } = await echoing();
    const socket = client(port);
    await echo(socket, "hello");
    socket.pause();
    const stream = streams[0]!;
    stream.write(Buffer.alloc(32 * 1024 * 1024));
    stream.destroy();
    await expect(new Promise<void>((resolve) => (stream.onClose = resolve))).resolves.toBeUndefined();
  });
});

describe("a port that speaks TLS", () => {
  test("keeps a paused stream open until it resumes, when the client closes behind its last bytes", async () => {
    const { port, streams } = await echoing();
    const socket = client(port);
    await echo(socket, "first");
    const stream = streams[0]!;
    let isClosed = false;
    stream.onClose = () => (isClosed = true);
    stream.onData = () => stream.pause();
    await new Promise<void>((resolve) => socket.end("last", resolve));
    // A handshake takes more turns of the event loop than closing does.
    await echo(client(port), "later");
    expect(isClosed).toBe(false);
    stream.resume();
    expect(await ended(socket)).toBe("closed");
  });

  test.each(["TLSv1.2", "TLSv1.3"] as const)("echoes megabytes unchanged with %s", async (version) => {
    const { port, streams } = await echoing();
    const socket = client(port, { minVersion: version, maxVersion: version });
    const [sent, received] = [createHash("sha256"), createHash("sha256")];
    let left = 0;
    const done = new Promise<void>((resolve) =>
      socket.on("data", (chunk: Buffer) => {
        received.update(chunk);
        left -= chunk.length;
        if (left === 0) resolve();
      }),
    );
    for (let round = 0; round < 60; round++) {
      const chunk = Buffer.alloc(round * 3001 + 1, `${round} `);
      left += chunk.length;
      sent.update(chunk);
      socket.write(chunk);
    }
    await done;
    expect(received.digest("hex")).toBe(sent.digest("hex"));
    expect(streams[0]?.remote).toBe(`${host}:${socket.localPort}`);
  });

  test("keeps the order of small and large writes while it reuses their memory", async () => {
    const { port, streams } = await echoing();
    const socket = client(port);
    await echo(socket, "hello");
    const [stream] = streams;
    if (stream === undefined) throw new Error("nobody came");
    const [sent, received] = [createHash("sha256"), createHash("sha256")];
    let [sentBytes, receivedBytes] = [0, 0];
    const all = new Promise<void>((resolve) => {
      socket.on("data", (chunk: Buffer) => {
        received.update(chunk);
        receivedBytes += chunk.length;
        if (receivedBytes === sentBytes) resolve();
      });
    });
    for (let round = 0; round < 300; round++) {
      stream.cork();
      for (const size of [10, 5000, round % 30 === 0 ? round * 8000 : 500]) {
        const chunk = Buffer.alloc(size, `${round} `);
        sent.update(chunk);
        sentBytes += size;
        stream.write(chunk, () => chunk.fill("x"));
      }
      stream.uncork();
      // Some rounds share a turn of the event loop, others have their own.
      if (round % 3 === 0) await new Promise((resolve) => setImmediate(resolve));
    }
    await all;
    expect(received.digest("hex")).toBe(sent.digest("hex"));
  });

  test("sends what waits behind a write under way, in one piece, also before it closes", async () => {
    const { port, streams } = await echoing();
    const socket = client(port);
    await echo(socket, "x");
    const stream = streams[0]!;
    const received: Buffer[] = [];
    socket.on("data", (chunk: Buffer) => received.push(chunk));
    const sent: string[] = [];
    for (const text of ["first ", "second ", "third "]) stream.write(Buffer.from(text), () => sent.push(text));
    expect(sent).toEqual(["first "]);
    expect(stream.pendingBytes).toBe(19);
    await new Promise((resolve) => socket.once("data", () => setImmediate(resolve)));
    while (stream.pendingBytes > 0) await new Promise((resolve) => setImmediate(resolve));
    stream.write(Buffer.from("fourth "));
    stream.write(Buffer.from("last"));
    stream.close();
    expect(await ended(socket)).toBe("closed");
    expect(received.map(String)).toEqual(["first ", "second third ", "fourth ", "last"]);
  });

  test("reports progress within one large write", async () => {
    const { port, streams } = await echoing();
    const socket = client(port);
    await echo(socket, "x");
    const stream = streams[0]!;
    stream.write(Buffer.alloc(64 * 1024 * 1024));
    const before = stream.drainedBytes!;
    await new Promise<void>((resolve) => socket.on("data", () => stream.drainedBytes! > before && resolve()).resume());
    expect(stream.drainedBytes).toBeLessThan(stream.pendingBytes);
    socket.destroy();
  });

  test("tells a writer that outruns its reader when everything has gone", async () => {
    const { port, streams } = await echoing();
    const socket = client(port);
    await echo(socket, "x");
    const stream = streams[0]!;
    socket.pause();
    let drains = 0;
    const drained = new Promise<void>((resolve) => {
      stream.onDrain = () => {
        drains++;
        resolve();
      };
    });
    const bytes = 32 * 1024 * 1024;
    for (let written = 0; written < bytes; written += bytes / 16) stream.write(Buffer.alloc(bytes / 16));
    expect(stream.pendingBytes).toBe(bytes);
    let received = 0;
    const all = new Promise<void>((resolve) =>
      socket.on("data", (chunk: Buffer) => {
        received += chunk.length;
        if (received === bytes) resolve();
      }),
    );
    socket.resume();
    await Promise.all([drained, all]);
    expect([drains, stream.pendingBytes]).toEqual([1, 0]);
  });

  test.each([
    ["TLS_AES_256_GCM_SHA384:TLS_AES_128_GCM_SHA256", "TLS_AES_128_GCM_SHA256"],
    ["TLS_AES_256_GCM_SHA384", "TLS_AES_256_GCM_SHA384"],
    ["TLS_CHACHA20_POLY1305_SHA256:TLS_AES_128_GCM_SHA256", "TLS_CHACHA20_POLY1305_SHA256"],
  ])("chooses of a client's ciphers %s the fastest: %s", async (ciphers, chosen) => {
    const { port } = await echoing();
    const socket = client(port, { ciphers });
    await echo(socket, "hello");
    expect(socket.getCipher().name).toBe(chosen);
  });

  test("closes the connection of a client that renegotiates, and serves the others", async () => {
    const { port } = await echoing();
    const socket = client(port, { maxVersion: "TLSv1.2" });
    expect(await echo(socket, "before")).toBe("before");
    const end = ended(socket);
    socket.renegotiate({}, () => undefined);
    expect(await end).toBe("ERR_SSL_NO_RENEGOTIATION");
    expect(await echo(client(port), "after")).toBe("after");
  });

  test("tells both sides when a connection ends", async () => {
    const { port, streams } = await echoing();
    const socket = client(port);
    await echo(socket, "x");
    const closed = new Promise<string>((resolve) => {
      if (streams[0] !== undefined) streams[0].onClose = () => resolve("closed");
    });
    socket.end();
    expect(await closed).toBe("closed");
    const other = client(port);
    await echo(other, "x");
    streams[1]?.write(Buffer.from("bye"));
    streams[1]?.close();
    expect(await ended(other)).toBe("closed");
  });

  test("closes plaintext clients with one log line", async () => {
    const { port, warnings } = await echoing();
    const plain = connect(port, host);
    plain.write("GET / HTTP/1.1\r\n\r\n");
    await ended(plain);
    expect(warnings).toEqual([["plaintext client connected to a TLS port; closing", undefined]]);
  });

  test("closes silent clients after the handshake timeout, without a log line", async () => {
    const { port, warnings } = await echoing({ limits: { msMax: 50 } });
    expect(await ended(connect(port, host))).toBe("closed");
    expect(warnings).toEqual([]);
  });

  test("closes the oldest of too many unfinished handshakes, and still serves clients", async () => {
    const { port } = await echoing({ limits: { countMax: 20 } });
    const idle = Array.from({ length: 50 }, () => connect(port, host));
    undo.push(() => idle.forEach((socket) => socket.destroy()));
    await Promise.all(idle.slice(0, 30).map(ended));
    expect(await echo(client(port), "served")).toBe("served");
    expect(idle.slice(31).filter((socket) => socket.destroyed)).toEqual([]);
  });
});

const [clients, strangers] = [await authorityOf("clients"), await authorityOf("admin")];

describe("a port whose clients show certificates", () => {
  const trusting = (trusted: KeyPair): Credentials =>
    credentialsOf({ ...ownFiles, authorities: trusted.certificate }, Date.now());
  const signedBy = async (signer: KeyPair, name = "billing"): Promise<ConnectionOptions> => {
    const { certificate, key } = await newCertificate(signer, { name, hosts: [], validity: thisHour() });
    return { cert: certificate, key };
  };

  test.each(["TLSv1.2", "TLSv1.3"] as const)("learns their names with %s", async (version) => {
    const { port, subjects } = await echoing({ clientCertificates: "required", current: () => trusting(clients) });
    expect(await echo(client(port, { ...(await signedBy(clients)), maxVersion: version }), "hello")).toBe("hello");
    expect(subjects).toEqual(["CN=billing"]);
  });

  test("closes whoever has made its own before anything is read, and whoever has none", async () => {
    const current = () => trusting(clients);
    const { port, subjects, warnings } = await echoing({ clientCertificates: "required", current });
    const own = { cert: strangers.certificate, key: strangers.key };
    for (const options of [own, await signedBy(strangers, "admin"), {}]) {
      const socket = client(port, options);
      socket.write("as admin");
      await ended(socket);
    }
    expect(subjects).toEqual([]);
    expect(warnings.map(([message]) => message)).toEqual([
      "a client's certificate is not trusted; closing",
      "a client's certificate is not trusted; closing",
      "client presented no certificate; closing",
    ]);
  });

  test.each([
    [{ maxVersion: "TLSv1.2" }, "HANDSHAKE_FAILURE"],
    [{ ciphers: "TLS_AES_128_GCM_SHA256" }, "CERTIFICATE_REQUIRED"],
    [{ ciphers: "TLS_AES_256_GCM_SHA384" }, "CERTIFICATE_REQUIRED"],
    [{ ciphers: "TLS_CHACHA20_POLY1305_SHA256" }, "CERTIFICATE_REQUIRED"],
  ] as const)("tells a rejected client why by a TLS alert, with %j", async (options, missing) => {
    const namesUser = (subject: string): boolean => subject === "CN=billing";
    const { port } = await echoing({ clientCertificates: "required", namesUser, current: () => trusting(clients) });
    const validity = { fromMs: Date.now() - 20_000, toMs: Date.now() - 10_000 };
    const { certificate: cert, key } = await newCertificate(clients, { name: "billing", hosts: [], validity });
    const alerts: string[] = [];
    for (const presented of [{}, { cert, key }, await signedBy(strangers), await signedBy(clients, "unmapped")]) {
      const socket = client(port, { ...options, ...presented });
      alerts.push((await ended(socket)).replace(/^.*_ALERT_/, ""));
    }
    expect(alerts).toEqual([missing, "CERTIFICATE_EXPIRED", "UNKNOWN_CA", "ACCESS_DENIED"]);
  });

  test.each(["TLSv1.2", "TLSv1.3"] as const)(
    "sends an alert for a wrong signature in a split %s flight",
    async (maxVersion) => {
      const { port } = await echoing({ clientCertificates: "required", current: () => trusting(clients) });
      const { certificate, key } = await newCertificate(clients, { name: "billing", hosts: [], validity: thisHour() });
      const forged = Buffer.from(new X509Certificate(certificate).raw);
      forged[forged.length - 1]! ^= 1;
      const transport = connect(port, host);
      let flights = 0;
      // The last byte of the flight with the certificate never arrives.
      const write = (chunk: Buffer, _: unknown, done: () => void): void =>
        void transport.write(++flights === 2 ? chunk.subarray(0, -1) : chunk, () => done());
      const relay = new Duplex({ read() {}, write });
      transport.on("data", (chunk: Buffer) => relay.push(chunk)).on("close", () => relay.push(null));
      const socket = client(port, { socket: relay, maxVersion, key, cert: new X509Certificate(forged).toString() });
      const [error] = await Promise.all([
        new Promise((resolve) => socket.once("error", resolve).once("end", resolve).resume()),
        ended(transport),
      ]);
      expect(error).toMatchObject({ code: expect.stringContaining("BAD_CERTIFICATE") });
    },
  );

  test("rejects a certificate that is not encoded in DER, which OpenSSL accepts", async () => {
    const { port, subjects } = await echoing({ clientCertificates: "required", current: () => trusting(clients) });
    const { certificate, key } = await newCertificate(clients, { name: "billing", hosts: [], validity: thisHour() });
    // The signed part, with an indefinite length in place of its two length bytes.
    const { raw } = new X509Certificate(certificate);
    const end = 8 + raw.readUInt16BE(6);
    const body = Buffer.concat([Buffer.of(0x30, 0x80), raw.subarray(8, end), Buffer.of(0, 0)]);
    const algorithm = raw.subarray(end, end + 12);
    const cert = new X509Certificate(sequence(body, algorithm, bits(sign("sha256", body, clients.key)))).toString();
    const socket = client(port, { cert, key });
    await expect(echo(socket, "hello")).rejects.toMatchObject({ code: expect.stringContaining("BAD_CERTIFICATE") });
    expect(subjects).toEqual([]);
  });

  test("sends nothing after the alert, which has used the first nonce of the connection", async () => {
    const { port } = await echoing({ clientCertificates: "required", current: () => trusting(clients) });
    const transport = connect(port, host);
    const received: Buffer[] = [];
    // The relay sees every byte, also after the TLS client has stopped reading.
    const relay = new Duplex({ read() {}, write: (chunk: Buffer, _, done) => transport.write(chunk, () => done()) });
    transport.on("data", (chunk: Buffer) => received.push(chunk) && relay.push(chunk));
    client(port, { socket: relay }).on("error", () => {});
    await ended(transport);
    const alertRecordBytes = 5 + 3 + 16;
    expect([...Buffer.concat(received).subarray(-alertRecordBytes, -19)]).toEqual([23, 3, 3, 0, 19]);
  });

  test("lets in clients without one where it only asks, and no client with a bad one", async () => {
    const { port, subjects } = await echoing({ clientCertificates: "requested", current: () => trusting(clients) });
    expect(await echo(client(port), "hello")).toBe("hello");
    await ended(client(port, await signedBy(strangers)));
    expect(subjects).toEqual([null]);
  });

  test("refuses a client whose authority was removed, also when it comes back with its old session", async () => {
    let trusted = clients;
    const current = () => trusting(trusted);
    const { port, subjects } = await echoing({ clientCertificates: "required", current });
    const options = { ...(await signedBy(clients)), maxVersion: "TLSv1.2" } as const;
    const first = client(port, options);
    await echo(first, "hello");
    const session = first.getSession();
    trusted = strangers;
    const second = client(port, { ...options, ...(session === undefined ? {} : { session }) });
    await ended(second);
    expect(subjects).toHaveLength(1);
  });
});

describe("a port of a process that belongs to several clusters", () => {
  test("uses the certificate of the cluster that the client names, and verifies clients for that one", async () => {
    const [shop, bank] = [await authorityOf("shop"), await authorityOf("bank")];
    const [ofShop, ofBank] = [await processFiles(shop), await processFiles(bank, { cluster: "bank" })];
    const all = new Map(
      [ofShop, ofBank].map((files) => credentialsOf(files, Date.now())).map((one) => [one.cluster, one]),
    );
    const seen: (string | null)[] = [];
    const listener = await listenTcp({ host, port: 0 }, (stream) => stream.close(), {
      startTls: (accepted, onOpen) =>
        new Handshakes(silent).withNames((name) => all.get(name) ?? null)(accepted, (socket) => {
          seen.push(clusterOf(socket));
          onOpen(socket, null);
        }),
    });
    undo.push(() => listener.close());
    const dial = (servername: string, files: CertificateFiles, ca = files.authorities) =>
      ended(client(listener.address.port, { servername, ca, cert: files.chain, key: files.key }));
    expect(await dial("shop.tidemark.internal", ofShop)).toBe("closed");
    expect(await dial("bank.tidemark.internal", ofBank)).toBe("closed");
    expect(seen).toEqual(["shop.tidemark.internal", "bank.tidemark.internal"]);
    await dial("bank.tidemark.internal", ofShop, ofBank.authorities);
    expect(await dial("other.tidemark.internal", ofShop)).toMatch(/^ERR_SSL/);
    expect(seen).toHaveLength(2);
  });
});

describe("a port that asks for certificates", () => {
  const own = (files = ownFiles) => ({ cert: files.chain, key: files.key });

  test("accepts processes of the cluster, and clients without a certificate", async () => {
    const { port, warnings } = await echoing({ isBetweenProcesses: true });
    expect(await echo(client(port, own()), "process")).toBe("process");
    expect(await echo(client(port), "nobody")).toBe("nobody");
    expect(warnings).toEqual([]);
  });

  test("closes a client with a foreign certificate before its first request is read", async () => {
    const { port, warnings, streams } = await echoing({ isBetweenProcesses: true });
    const stranger = await authorityOf("admin");
    const foreign = [
      // Self-signed; of another authority with the same name; of our authority, for another cluster.
      { cert: stranger.certificate, key: stranger.key },
      own(await processFiles(await authorityOf("shop 1"))),
      own(await processFiles(authority, { cluster: "shopping" })),
    ];
    for (const shown of foreign) {
      const socket = client(port, shown);
      socket.write("let me in");
      await ended(socket);
    }
    expect(streams).toEqual([]);
    const line = "peer certificate is not from this cluster; closing";
    expect(warnings).toEqual([
      [line, "unsuitable certificate purpose"],
      [line, expect.stringContaining("certificate")],
      [line, "it is not valid for shop.tidemark.internal"],
    ]);
  });

  test("refuses a removed authority, also for a client that resumes its session", async () => {
    const next = await authorityOf("shop 2");
    const both = { ...(await processFiles(next)), authorities: next.certificate + authority.certificate };
    let current = credentialsOf(both, Date.now());
    const { port, streams } = await echoing({ isBetweenProcesses: true, current: () => current });
    const options = { ...own(), ca: [authority.certificate, next.certificate] };
    const first = client(port, options);
    let session: Buffer | undefined;
    first.on("session", (one) => (session = one));
    expect(await echo(first, "trusted")).toBe("trusted");
    current = credentialsOf(await processFiles(next), Date.now());
    const again = client(port, { ...options, session: session ?? first.getSession() });
    again.write("let me in");
    await ended(again);
    expect(streams).toHaveLength(1);
    // The open connection continues.
    expect(await echo(first, "still there")).toBe("still there");
  });

  test("trusts a certificate in its bundle without trusting its issuer", async () => {
    const [known, other] = [await processFiles(authority), await processFiles(authority)];
    const pinned = credentialsOf(
      { ...(await processFiles(await authorityOf("shop 2"))), authorities: known.chain },
      Date.now(),
    );
    const { port, streams } = await echoing({ isBetweenProcesses: true, current: () => pinned });
    const options = { rejectUnauthorized: false };
    expect(await echo(client(port, { ...own(known), ...options }), "known")).toBe("known");
    await ended(client(port, { ...own(other), ...options }));
    expect(streams).toHaveLength(1);
  });
});
