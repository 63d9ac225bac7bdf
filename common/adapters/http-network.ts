import type { IncomingMessage, Server, ServerResponse } from "node:http";
import { Socket } from "node:net";
import type { Duplex } from "node:stream";
import { parseJson } from "../base/shape.ts";
import { INCARNATION_PATH } from "../contract/internal-routes.ts";
import { FEATURES, FEATURES_HEADER, featuresIn } from "../contract/features.ts";
import type { Address, ExchangeResult, ExchangeServer, Network, ProbeResult } from "../ports/network.ts";
import type { Tokens } from "../ports/tokens.ts";
import { dialExchange } from "./exchange-dial.ts";
import { EXCHANGE_PROTOCOL, exchangeAccepted, exchangeRequest, featureFields } from "./exchange-request.ts";
import { ask, bearer, type Question, readBody, type Reply } from "./http-question.ts";
import { listen } from "./listen.ts";
import { nodeHttp } from "./node-http.ts";
import type { GuardedRequest, RequestGuard } from "./request-guard.ts";
import { reusingSocket } from "./reusing-socket.ts";
import type { StartTls } from "./tcp-listener.ts";
import { type Credentials, isPlaintextPeerError } from "./tls/credentials.ts";
import { clusterOf } from "./tls/handshakes.ts";
import { acceptTls } from "./tls/http-over-tls.ts";
import { type PeerTls, tryTlsFirst } from "./tls/peer-tls.ts";

/** A client whose exchange is refused has this long to read the answer and close the connection. */
const REFUSED_MS_MAX = 5000;

/**
 * The network between brokers and controller, over HTTP/1.1. Each request carries the internal token that is current
 * when it is sent. With `tls` the process tries TLS first.
 */
export function httpNetwork(
  tokens: Tokens,
  { features = FEATURES, tls = null }: { features?: readonly string[]; tls?: PeerTls | null } = {},
): Network {
  const question = async (address: Address, options: Question): Promise<Reply> => {
    const attempt = async (credentials: Credentials | null): Promise<Reply | "plaintext"> => {
      const reply = await ask(address, options, { credentials });
      return "errorCode" in reply && isPlaintextPeerError(reply.errorCode) ? "plaintext" : reply;
    };
    const reply = await tryTlsFirst(address, { tls, attempt });
    return typeof reply === "string" ? { errorCode: "BROKEN" } : reply;
  };
  return {
    async exchange(address, path, options): Promise<ExchangeResult> {
      const head = exchangeRequest(address, path, { ...bearer(tokens.current), ...featureFields(features) });
      if (head === null) return { kind: "unreachable", reason: `invalid address: ${JSON.stringify(address)}` };
      const attempt = (credentials: Credentials | null) => dialExchange(address, head, { ...options, credentials });
      const result = await tryTlsFirst(address, { tls, attempt });
      return typeof result === "string"
        ? { kind: "unreachable", reason: "the peer does not use TLS, or this process has no certificate" }
        : result;
    },

    async probe(address, { timeoutMs }): Promise<ProbeResult> {
      // Another process may have taken over the broker's address. So a probe does not send the token.
      const answer = await question(address, {
        method: "GET",
        path: INCARNATION_PATH,
        body: null,
        timeoutMs,
        token: "",
      });
      if ("errorCode" in answer) return answer.errorCode === "ECONNREFUSED" ? { kind: "refused" } : { kind: "silent" };
      const body = parseJson(answer.text) as { incarnation?: unknown } | null | undefined;
      if (typeof body?.incarnation !== "string") return { kind: "silent" };
      return { kind: "answered", incarnation: body.incarnation };
    },

    async post(address, path, body, { timeoutMs }) {
      const text = JSON.stringify(body);
      const answer = await question(address, { method: "POST", path, body: text, timeoutMs, token: tokens.current });
      return "errorCode" in answer ? null : { status: answer.status, body: parseJson(answer.text) ?? null };
    },
  };
}

export interface HttpServer {
  readonly address: Address;
  close(): Promise<void>;
}

export interface HttpServerOptions {
  readonly host: string;
  /** 0 = any free one. */
  readonly port: number;
  readonly exchanges: ExchangeServer;
  /** The features that this process states; default: all that it has. */
  readonly features?: readonly string[];
  /** Decides on every request before anything else looks at it. */
  readonly guard: RequestGuard;
  /** Undefined: the port accepts plaintext only. */
  readonly startTls?: StartTls | undefined;
  /** Everything that is neither an exchange nor a message between processes: health, metrics, API. */
  readonly fallback: (request: IncomingMessage, response: ServerResponse) => void;
}

function sendJson(response: ServerResponse, status: number, body: unknown): void {
  response.writeHead(status, { "content-type": "application/json" });
  response.end(JSON.stringify(body));
}

async function handlePost(
  exchanges: ExchangeServer,
  message: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  // A browser sends this content type to another origin only if a CORS preflight has allowed it.
  if (!/^application\/json\b/.test(message.headers["content-type"] ?? "")) {
    return sendJson(response, 415, { error: "content-type must be application/json" });
  }
  const text = await readBody(message);
  const body = parseJson(text) ?? null;
  if (text !== "" && body === null) return sendJson(response, 400, { error: "the body is not valid JSON" });
  const answer = await exchanges.onPost(message.url ?? "", body);
  sendJson(response, answer.status, answer.body);
}

const guarded = (message: IncomingMessage): GuardedRequest => ({
  method: message.method ?? "",
  path: message.url ?? "",
  authorization: message.headers.authorization,
  remote: message.socket.remoteAddress ?? "",
  clusterHost: clusterOf(message.socket),
});

function onRequest(options: HttpServerOptions, message: IncomingMessage, response: ServerResponse): void {
  const refusal = options.guard(guarded(message));
  if (refusal !== null) {
    // The server does not read the body of a refused request.
    response.setHeader("connection", "close");
    return sendJson(response, 401, { error: refusal });
  }
  if (message.method === "GET" && message.url === INCARNATION_PATH) {
    return sendJson(response, 200, { incarnation: options.exchanges.incarnation });
  }
  if (message.method === "POST") {
    handlePost(options.exchanges, message, response).catch((error: unknown) => {
      if (!response.headersSent)
        sendJson(response, 500, { error: Error.isError(error) ? error.message : String(error) });
      else response.destroy();
    });
    return;
  }
  options.fallback(message, response);
}

/** Accepts or refuses an exchange. `upgraded` holds the sockets of open exchanges. */
function onUpgrade(
  options: HttpServerOptions,
  message: IncomingMessage,
  { accepted, head, upgraded }: { accepted: Duplex; head: Buffer; upgraded: Set<Duplex> },
): void {
  upgraded.add(accepted);
  accepted.on("close", () => upgraded.delete(accepted));
  accepted.on("error", () => accepted.destroy());
  const refuse = (status: number, text: string): void => {
    // The server discards what the client still sends. Without reading it would not see the client close.
    accepted.resume();
    message.socket.setTimeout(REFUSED_MS_MAX, () => message.socket.destroy());
    accepted.end(
      `HTTP/1.1 ${status} Refused\r\nconnection: close\r\ncontent-length: ${Buffer.byteLength(text)}\r\n\r\n${text}`,
    );
  };
  const refusal = options.guard(guarded(message));
  if (refusal !== null) return refuse(401, refusal);
  if (message.headers.upgrade !== EXCHANGE_PROTOCOL)
    return refuse(400, `only an upgrade to ${EXCHANGE_PROTOCOL} is supported`);
  // When the request announces a body, Node passes a stream here that is not the socket.
  if (!(accepted instanceof Socket)) return refuse(400, "an upgrade request must not have a body");
  if (accepted.destroyed) return;
  options.exchanges.onExchange(
    message.url ?? "",
    () => {
      const stated = message.headers[FEATURES_HEADER]?.toString();
      const { socket, stream } = reusingSocket(accepted, { head, features: featuresIn(stated) });
      upgraded.add(socket);
      socket.on("close", () => upgraded.delete(socket));
      stream.write(exchangeAccepted(options.features ?? FEATURES));
      return stream;
    },
    refuse,
  );
}

/**
 * Listens for the other processes of the cluster.
 * @throws TidemarkError PORT_IN_USE
 */
export async function serveHttp(options: HttpServerOptions): Promise<HttpServer> {
  const server: Server = nodeHttp.createServer((message, response) => onRequest(options, message, response));
  const closeUnknown = options.startTls === undefined ? null : acceptTls(server, options.startTls);
  const upgraded = new Set<Duplex>();
  server.on("upgrade", (message, accepted, head) => onUpgrade(options, message, { accepted, head, upgraded }));
  const { host, port } = options;
  const failure = ({ message }: Error): string => `cannot listen on ${host}:${port}: ${message}`;
  return {
    address: { host, port: await listen(server, { host, port }, { name: `HTTP port ${host}:${port}`, failure }) },
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
        for (const socket of upgraded) socket.destroy();
        closeUnknown?.();
      }),
  };
}
