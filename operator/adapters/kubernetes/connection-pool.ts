import type { Agent, ClientRequest, IncomingMessage } from "node:http";
import type { RequestOptions } from "node:https";
import { nodeClock } from "#adapters/node-clock.ts";
import { nodeHttp } from "#adapters/node-http.ts";
import { within } from "#base/clock.ts";
import { type ApiAnswer, type ApiRequest, answerOf, noAnswer, type Requester } from "./api-request.ts";
import { limitConnect } from "./connect-timeout.ts";

const nodeHttps: typeof import("node:https") = process.getBuiltinModule("node:https");

const BODY_BYTES_MAX = 256 * 1024 * 1024;
const CONNECTIONS_MAX = 32;
/** Credentials cost a synchronous read of the CA certificate and, in a thread, a wait for the main thread. */
const CREDENTIALS_TTL_MS = 10_000;

/** The API server's URL, and the TLS settings and headers that the client library has prepared. */
export type Credentials = RequestOptions & {
  readonly server: string;
  readonly isReusable: boolean;
  readonly headers: Readonly<Record<string, string>>;
};

/**
 * Sends requests over reused connections, with deadlines and size limits (ADR 67). Controller threads use it too, so it
 * must not load the client library.
 */
export class ConnectionPool implements Requester {
  readonly #credentials: () => Promise<Credentials>;
  readonly #connectionsMax: number;
  #agent: Agent | undefined;
  #last: { readonly credentials: Credentials; readonly expiresMs: number } | undefined;

  constructor(credentials: () => Promise<Credentials>, connectionsMax = CONNECTIONS_MAX) {
    this.#credentials = credentials;
    this.#connectionsMax = connectionsMax;
  }

  /** The deadline includes the wait for a connection and the whole body of the response. */
  async request(request: ApiRequest): Promise<ApiAnswer> {
    try {
      if (!this.#last?.credentials.isReusable || performance.now() >= this.#last.expiresMs) {
        this.#last = { credentials: await this.#credentials(), expiresMs: performance.now() + CREDENTIALS_TTL_MS };
      }
      const call = this.#send(request, this.#last.credentials);
      const answer = await within(nodeClock, request.timeoutMs, readAnswer(call, request));
      if (answer === null) call.destroy();
      return answer ?? noAnswer(`no response within ${request.timeoutMs} ms`);
    } catch (error) {
      return noAnswer(Error.isError(error) ? error.message : String(error));
    }
  }

  close(): void {
    this.#agent?.destroy();
  }

  #send(request: ApiRequest, { server, isReusable: _, ...options }: Credentials): ClientRequest {
    const { method, path, body, contentType = "application/json", accept = "application/json" } = request;
    const http = server.startsWith("http:") ? nodeHttp : nodeHttps;
    // The agent reuses a connection only for the same certificates, so a rotation takes effect at once.
    this.#agent ??= new http.Agent({
      keepAlive: true,
      maxSockets: this.#connectionsMax,
      maxFreeSockets: CONNECTIONS_MAX,
    });
    const text = body === undefined ? undefined : JSON.stringify(body);
    const content =
      text === undefined ? {} : { "content-type": contentType, "content-length": Buffer.byteLength(text) };
    const headers = { accept, ...content, ...options.headers };
    // The path is passed apart from the URL, whose parser would resolve an object name such as "..".
    const url = new URL(server);
    const target = server.slice(url.origin.length) + path;
    const call = http.request(url, { agent: this.#agent, ...options, method, path: target, headers });
    return call.once("socket", (socket) => limitConnect(nodeClock, socket, url.hostname)).end(text);
  }
}

async function readAnswer(call: ClientRequest, { bytesMax = BODY_BYTES_MAX, isText }: ApiRequest): Promise<ApiAnswer> {
  const response = await new Promise<IncomingMessage>((resolve, reject) =>
    call.on("response", resolve).on("error", reject),
  );
  const chunks: Buffer[] = [];
  let sizeBytes = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    sizeBytes += chunk.length;
    if (sizeBytes > bytesMax) return { ...noAnswer(`the response exceeds ${bytesMax} bytes`), isTooLarge: true };
    chunks.push(chunk);
  }
  const text = Buffer.concat(chunks).toString();
  if (isText === true && response.statusCode === 200) return { status: 200, body: text, message: "status 200" };
  return answerOf(response.statusCode ?? 0, text);
}
