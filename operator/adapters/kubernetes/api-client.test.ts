import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import { createServer as createTlsServer } from "node:https";
import { type AddressInfo, connect } from "node:net";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterEach, expect, jest, test } from "@jest/globals";
import { ApiClient } from "./api-client.ts";
import { parsedJson } from "./api-request.ts";
import { ApiShardObjects } from "./api-shard-objects.ts";
import type { ApiWatch } from "./api-watch.ts";
import { ConnectionPool } from "./connection-pool.ts";
import { loadKubeConfig } from "./kube-config.ts";
import { listPages } from "./list-pages.ts";
import { testKubeConfig } from "./testing/kube-config.ts";

let server: Server | null = null;
let client: ApiClient | null = null;

afterEach(async () => {
  jest.useRealTimers();
  jest.restoreAllMocks();
  client?.close();
  server?.closeAllConnections();
  await new Promise<void>((resolve) => (server === null ? resolve() : server.close(() => resolve())));
  [server, client] = [null, null];
});

const GET = { method: "GET", path: "/lease", timeoutMs: 60_000 } as const;

/** @returns the port. */
async function listen(listening: Server): Promise<number> {
  server = listening;
  await once(listening.listen(0, "127.0.0.1"), "listening");
  return (listening.address() as AddressInfo).port;
}

/** A client of an API server that answers so. */
async function clientOf(
  answer: (request: IncomingMessage, response: ServerResponse) => void,
  options: { connectionsMax?: number } = {},
): Promise<ApiClient> {
  client = new ApiClient(testKubeConfig({ server: `http://127.0.0.1:${await listen(createServer(answer))}` }), options);
  return client;
}

const watchOf = (api: ApiClient, onEvent: (event: unknown) => unknown = () => {}, silenceMsMax = 60_000): ApiWatch =>
  api.watch({ path: "/watch", query: {}, silenceMsMax, onEvent: (type, object) => void onEvent({ type, object }) });

const answering = (status: number, body: unknown) => (_: IncomingMessage, response: ServerResponse) => {
  response.writeHead(status, { "content-type": "application/json" });
  response.end(typeof body === "string" ? body : JSON.stringify(body));
};

const objectsOf = async (...answer: Parameters<typeof answering>): Promise<ApiShardObjects> =>
  new ApiShardObjects(await clientOf(answering(...answer)), { namespace: "n", cluster: "c" });

test("a request is answered however many watches stand", async () => {
  let watches = 0;
  const api = await clientOf((request, response) => {
    if (request.url === "/watch?watch=true") {
      response.writeHead(200);
      response.write(`{"watch":${++watches}}\n`);
    } else answering(200, { watches })(request, response);
  });
  const heard: unknown[] = [];
  const standing = new Promise<void>((resolve) => {
    for (let count = 0; count < 64; count++) {
      watchOf(api, (event) => heard.push(event) === 64 && resolve());
    }
  });
  await standing;
  const answer = await api.request(GET);
  expect(answer).toMatchObject({ status: 200, body: { watches: 64 } });
});

test("a success without an object is no answer of the API server", async () => {
  const api = await clientOf(answering(200, "<html>please log in</html>"));
  const answer = await api.request(GET);
  expect(answer).toEqual({
    status: 0,
    body: null,
    message: "the response is not from the API server: <html>please log in</html>",
  });
});

const object = {
  metadata: { name: "c-0" },
  spec: { kind: "Rows", controllerEpoch: 1, sequence: 1, writer: "w", data: "" },
} as const;

test("a pod uses its service account's rotated token and CA certificate without a restart", async () => {
  const root = mkdtempSync(path.join(tmpdir(), "tidemark-account-"));
  const cwd = path.join(root, "var/run/secrets/kubernetes.io/serviceaccount");
  mkdirSync(cwd, { recursive: true });
  const rotate = (token: string): { cert: Buffer; key: Buffer } => {
    writeFileSync(path.join(cwd, "token"), `${token}\n`);
    const key = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key";
    const args = `req -x509 ${key} -subj /CN=${token} -addext subjectAltName=IP:127.0.0.1 -out ca.crt`;
    execFileSync("openssl", args.split(" "), { cwd, stdio: "pipe" });
    return { cert: readFileSync(path.join(cwd, "ca.crt")), key: readFileSync(path.join(cwd, "key")) };
  };
  const api = createTlsServer(rotate("one"), ({ headers }, response) => response.end(JSON.stringify(headers)));
  const address = { KUBERNETES_SERVICE_HOST: "127.0.0.1", KUBERNETES_SERVICE_PORT: String(await listen(api)) };
  jest.replaceProperty(process, "env", { PATH: process.env["PATH"], ...address, SERVICE_ACCOUNT_ROOT: root });
  jest.useFakeTimers({ doNotFake: ["nextTick", "queueMicrotask", "setImmediate"] });
  client = new ApiClient(await loadKubeConfig(process.env));
  await client.request(GET);
  const next = rotate("two");
  expect((await client.request(GET)).body).toMatchObject({ authorization: "Bearer one" });
  jest.advanceTimersByTime(61_000);
  expect((await client.request(GET)).message).toContain("self-signed certificate");
  api.setSecureContext(next);
  expect((await client.request(GET)).body).toMatchObject({ authorization: "Bearer two" });
  rmSync(root, { recursive: true });
});

test("requests reuse a limited number of connections", async () => {
  const api = await clientOf(({ socket }, response) => response.end(`{"message":"${socket.remotePort}"}`), {
    connectionsMax: 2,
  });
  const answers = await Promise.all(Array.from({ length: 10 }, () => api.request(GET)));
  expect(new Set(answers.map(({ message }) => message)).size).toBe(2);
});

test("a write that times out while it waits for a connection is never sent", async () => {
  const methods: unknown[] = [];
  const { promise: released, resolve: release } = Promise.withResolvers<void>();
  const api = await clientOf(
    ({ method }, response) => {
      methods.push(method);
      void released.then(() => response.end("{}"));
    },
    { connectionsMax: 1 },
  );
  const first = api.request(GET);
  expect((await api.request({ ...GET, method: "DELETE", timeoutMs: 1 })).status).toBe(0);
  release();
  await Promise.all([first, api.request(GET)]);
  expect(methods).toEqual(["GET", "GET"]);
});

test("a client with its own connections, as the Lease has, does not wait for another client", async () => {
  const port = await listen(createServer(({ url }, response) => url === GET.path && response.end("{}")));
  const config = testKubeConfig({ server: `http://127.0.0.1:${port}` });
  client = new ApiClient(config, { connectionsMax: 1 });
  void client.request({ ...GET, path: "/hangs" });
  expect((await new ApiClient(config, { connectionsMax: 1 }).request(GET)).status).toBe(200);
});

test("the deadline also applies to the body of a response", async () => {
  const api = await clientOf((_, response) => response.write("{"));
  expect((await api.request({ ...GET, timeoutMs: 100 })).message).toBe("no response within 100 ms");
});

test("an error names its cause, and quotes no credentials", async () => {
  const url = `http://user:secret@127.0.0.1:${await listen(createServer(({ socket }) => socket.resetAndDestroy()))}`;
  const api = new ApiClient(testKubeConfig({ server: url }));
  expect([(await api.request(GET)).message, await watchOf(api).done]).toEqual(["read ECONNRESET", "read ECONNRESET"]);
});

test("requests go through the kubeconfig's proxy", async () => {
  const target = createServer(answering(200, {}));
  const port = await listen(target);
  const proxy = createServer(answering(200, {})).on("connect", (_, socket) => {
    socket.write("HTTP/1.1 200 OK\r\n\r\n");
    socket.pipe(connect(port, "127.0.0.1")).pipe(socket);
  });
  const isUsed = once(proxy, "connection");
  const proxyUrl = `http://127.0.0.1:${await listen(proxy)}`;
  client = new ApiClient(testKubeConfig({ server: `http://127.0.0.1:${port}`, proxyUrl }));
  expect((await client.request(GET)).status).toBe(200);
  await isUsed;
  target.close();
});

test("closing a watch closes its connection, also before the response", async () => {
  const { promise: received, resolve } = Promise.withResolvers<IncomingMessage>();
  const watch = watchOf(await clientOf(resolve));
  const { socket } = await received;
  watch.close();
  await once(socket, "close");
  expect(await watch.done).toBe("closed");
});

test("a watch keeps integers above 2^53, and delivers nothing once it is closed", async () => {
  const events: unknown[] = [];
  const api = await clientOf((_, response) => response.write('{"object":9223372036854775807}\n{"object":2}\n'));
  const watch = watchOf(api, (event) => events.push(event) && watch.close());
  await watch.done;
  expect(events).toEqual([{ object: "9223372036854775807" }]);
});

test("a watch delivers an event with a large integer and Unicode line separators", async () => {
  const events: unknown[] = [];
  const api = await clientOf((_, response) => response.end('{"object":[9007199254740993,"\\u2028\\u2029"]}\n'));
  await watchOf(api, (event) => events.push(event)).done;
  expect(events).toEqual([{ object: ["9007199254740993", "\u2028\u2029"] }]);
});

test("a watch delivers a burst in order, also when chunks split characters", async () => {
  const sent = Array.from({ length: 200 }, (_, at) => ({ type: "ADDED", object: `${at}${"€🌊".repeat(500)}` }));
  const bytes = Buffer.from(sent.map((event) => `${JSON.stringify(event)}\n`).join("\n"));
  const api = await clientOf((_, response) => {
    for (let at = 0; at < bytes.length; at += 1000) response.write(bytes.subarray(at, at + 1000));
    response.end();
  });
  const events: unknown[] = [];
  await watchOf(api, (event) => events.push(event)).done;
  expect(events).toEqual(sent);
});

test("an error in a watch's handler is an uncaught exception", async () => {
  const { promise: uncaught, resolve } = Promise.withResolvers<unknown>();
  jest
    .spyOn(globalThis, "queueMicrotask")
    .mockImplementation((task) => void Promise.resolve().then(task).catch(resolve));
  const bug = new Error("bug");
  watchOf(await clientOf((_, response) => response.write("{}\n")), () => {
    throw bug;
  });
  expect(await uncaught).toBe(bug);
});

test.each([
  [
    "a shard that is not there is missing",
    404,
    { details: { kind: "metadatashards" }, message: "not found" },
    "missing",
  ],
  ["a server that does not know our kind (yet) says nothing of a shard", 404, "404 page not found", "refused"],
  ["another version is a conflict", 409, { message: "the object has been modified" }, "conflict"],
  ["a server that starts tells nothing", 503, { message: "starting" }, "unknown"],
  ["a server that is overloaded tells nothing", 429, { message: "too many" }, "unknown"],
  ["missing rights are refused in the server's words", 403, { message: "cannot update" }, "refused"],
])("%s", async (_, status, body, kind) => {
  const objects = await objectsOf(status, body);
  expect((await objects.replace(object)).kind).toBe(kind);
});

test("an answer that does not come in time is unknown", async () => {
  const never = await clientOf(() => {});
  const answer = await never.request({ method: "GET", path: "/x", timeoutMs: 20 });
  expect(answer).toEqual({ status: 0, body: null, message: "no response within 20 ms" });
});

test("a stream hands over whole lines, and says why it ended", async () => {
  const lines: unknown[] = [];
  const streaming = await clientOf((_, response) => {
    response.write('{"type":"ADDED"}\n{"ty');
    setImmediate(() => response.end('pe":"BOOKMARK"}\n'));
  });
  const stream = watchOf(streaming, (event) => lines.push(event));
  expect(await stream.done).toContain("server closed");
  expect(lines).toEqual([{ type: "ADDED" }, { type: "BOOKMARK" }]);
});

test("a stream of which a line is no JSON ends with what came before it", async () => {
  const lines: unknown[] = [];
  const streaming = await clientOf((_, response) => response.write('{"object":1}\n<html>\n{"object":2}\n'));
  const stream = watchOf(streaming, (event) => lines.push(event));
  expect(await stream.done).toBe("received a line that is not valid JSON: <html>");
  expect(lines).toEqual([{ object: 1 }]);
});

test("a stream that is refused, or falls silent, ends", async () => {
  const refusing = await clientOf(answering(410, { message: "too old resource version" }));
  expect(await watchOf(refusing).done).toBe("410: too old resource version");
  server?.removeAllListeners("request");
  server?.on("request", (_, response: ServerResponse) => response.write(""));
  expect(await watchOf(refusing, () => {}, 30).done).toContain("timed out");
});

test("a watch without a response is distinguished from an idle watch", async () => {
  expect(await watchOf(await clientOf(() => {}), () => {}, 30).done).toBe("the request timed out");
});

test("whole numbers above 2^53 stay as they are written, and all others are numbers", () => {
  const text = '{"a": 9007199254740993, "b": [-9223372036854775808], "c": 5, "d": 0.5, "e": "1: 9007199254740993"}';
  expect(parsedJson(text)).toEqual({
    a: "9007199254740993",
    b: ["-9223372036854775808"],
    c: 5,
    d: 0.5,
    e: "1: 9007199254740993",
  });
});

test("an owner is also taken from a shard that the API server's cache does not know yet", async () => {
  const [root, shard] = ["c-root", "c-0"].map((name) => ({
    metadata: { name, resourceVersion: "7", ownerReferences: [{ uid: "u" }] },
  }));
  const patched: unknown[] = [];
  const api = await clientOf((request, response) => {
    const { pathname, searchParams } = new URL(request.url ?? "", "http://api");
    if (request.method === "PATCH") patched.push(path.basename(pathname));
    const items = searchParams.has("resourceVersion") ? [root] : [shard, root];
    answering(200, searchParams.has("labelSelector") ? { items } : root)(request, response);
  });
  expect(await new ApiShardObjects(api, { namespace: "n", cluster: "c" }).setOwner(null)).toBe(true);
  expect(patched).toEqual(["c-root", "c-0"]);
});

test("a cache that is behind is told apart from an API server that does not answer", async () => {
  const objects = await objectsOf(504, { message: "Timeout: Too large resource version: 9, current: 7" });
  expect(await objects.list("9")).toEqual({ kind: "conflict" });
});

test("a list of very large objects is read in smaller pages, and completely", async () => {
  const padding = "x".repeat(1_000_000);
  const api = await clientOf((request, response) => {
    const query = new URL(request.url ?? "", "http://api").searchParams;
    const from = Number(query.get("continue"));
    const to = Math.min(10, from + Number(query.get("limit")));
    const items = Array.from({ length: to - from }, (_, at) => ({ metadata: { name: `${from + at}` }, padding }));
    answering(200, { items, metadata: { resourceVersion: "7", continue: to < 10 ? `${to}` : "" } })(request, response);
  });
  const [names, sizes] = [[] as string[], [] as number[]];
  const get: Parameters<typeof listPages>[0] = async (page) => {
    const answer = await api.request({ method: "GET", ...page, timeoutMs: 30_000 });
    sizes.push(answer.sizeBytes ?? 0);
    return answer;
  };
  expect(
    await listPages(get, { path: "/", labels: undefined, onItem: ({ metadata }) => void names.push(metadata.name) }),
  ).toBe("7");
  expect(names.join("")).toBe("0123456789");
  expect(Math.max(...sizes)).toBeLessThan(5_000_000);
});

test("a watch ends when a line does not", async () => {
  const api = await clientOf((_, response) => void response.write(Buffer.alloc(33 * 1024 * 1024, "x")));
  expect(await watchOf(api).done).toContain("a line exceeds");
});

test.each([
  { isReusable: true, sent: ["1", "1"] },
  { isReusable: false, sent: ["1", "2"] },
])("a pool asks again only for credentials that are not reusable: $isReusable", async ({ isReusable, sent }) => {
  jest.spyOn(performance, "now").mockReturnValue(0);
  const port = await listen(createServer(({ headers }, response) => response.end(JSON.stringify(headers))));
  let asked = 0;
  const pool = new ConnectionPool(() =>
    Promise.resolve({ server: `http://127.0.0.1:${port}`, isReusable, headers: { authorization: `${++asked}` } }),
  );
  for (const authorization of sent) expect((await pool.request(GET)).body).toMatchObject({ authorization });
  pool.close();
});
