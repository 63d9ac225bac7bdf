import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import type { Address } from "../ports/network.ts";
import { listen } from "./listen.ts";
import { nodeHttp } from "./node-http.ts";
import type { StartTls } from "./tcp-listener.ts";
import { sendCloseNotifyAtDestroy } from "./tls/close-notify.ts";
import { acceptTls } from "./tls/http-over-tls.ts";

/** Clients' connections that may be open at once. */
const CONNECTIONS_MAX = 6000;
const HEADERS_MS_MAX = 20_000;
/** A connection without traffic is closed after this time. Streams stay open: the server sends something regularly. */
const IDLE_MS_MAX = 120_000;
const KEEP_ALIVE_MS = 65_000;
const HEADER_BYTES_MAX = 16 * 1024;
/** Adds room for a token of 64 KiB, which is the limit of SASL too. */
const HEADER_BYTES_WITH_TOKEN_MAX = HEADER_BYTES_MAX + 64 * 1024;

interface ApiListenerOptions {
  readonly admit?: (socket: Socket) => boolean;
  readonly startTls?: StartTls | undefined;
  /** Reports the address and port of a client that is rejected because it does not use TLS. */
  readonly onPlaintext?: (remote: string) => void;
  /** Bearer tokens list their users' groups. */
  readonly hasLargeTokens?: boolean;
}

export interface ApiListener {
  readonly address: Address;
  /** Stops accepting. Resolves when every request under way is answered, or after `graceMs`. */
  close(graceMs: number): Promise<void>;
}

/**
 * Opens a port for the HTTP API. `host` "" = all interfaces, port 0 = any free one. Connections that `admit` refuses
 * are closed. With `startTls` the port accepts TLS only.
 * @throws TidemarkError PORT_IN_USE, BAD_INPUT
 */
export async function listenApi(
  { host, port }: Address,
  handle: (request: IncomingMessage, response: ServerResponse) => void,
  { admit = () => true, startTls, onPlaintext, hasLargeTokens = false }: ApiListenerOptions = {},
): Promise<ApiListener> {
  const limits = {
    headersTimeout: HEADERS_MS_MAX,
    // No limit: a client may send records in one body for as long as it likes.
    requestTimeout: 0,
    keepAliveTimeout: KEEP_ALIVE_MS,
    maxHeaderSize: hasLargeTokens ? HEADER_BYTES_WITH_TOKEN_MAX : HEADER_BYTES_MAX,
    keepAlive: true,
    noDelay: true,
  };
  const server = nodeHttp.createServer(limits, handle);
  server.maxConnections = CONNECTIONS_MAX;
  server.timeout = IDLE_MS_MAX;
  server.on("connection", (socket) => {
    if (!admit(socket)) socket.destroy();
    else if (startTls !== undefined) sendCloseNotifyAtDestroy(socket);
  });
  const closeUnknown =
    startTls === undefined ? null : acceptTls(server, startTls, { isRequired: true, onRejected: onPlaintext });
  server.on("clientError", (error, socket) => {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "ECONNRESET" || !socket.writable) return void socket.destroy();
    socket.end(refusalOf(code));
  });
  const where = host === "" ? `port ${port}` : `${host}:${port}`;
  const name = host === "" ? `HTTP ${where}` : `HTTP port ${where}`;
  const failure = ({ message }: Error): string => `cannot listen on ${where}: ${message}`;
  return {
    address: { host, port: await listen(server, { host, port }, { name, failure }) },
    close: (graceMs) =>
      new Promise((resolve) => {
        const timer = setTimeout(() => server.closeAllConnections(), graceMs);
        server.close(() => {
          clearTimeout(timer);
          resolve();
        });
        server.closeIdleConnections();
        closeUnknown?.();
      }),
  };
}

const refusals: ReadonlyMap<string | undefined, readonly [number, string]> = new Map([
  ["HPE_HEADER_OVERFLOW", [431, "the headers are too large"] as const],
  ["ERR_HTTP_REQUEST_TIMEOUT", [408, "the request timed out"] as const],
]);

/** The answer to bytes that Node cannot parse as an HTTP request. */
function refusalOf(code: string | undefined): string {
  const [status, message] = refusals.get(code) ?? [400, "the request is not valid HTTP/1.1"];
  const body = JSON.stringify({ error_code: status, message });
  return (
    `HTTP/1.1 ${status} ${message}\r\nconnection: close\r\ncontent-type: application/vnd.kafka.v2+json\r\n` +
    `content-length: ${body.length}\r\n\r\n${body}`
  );
}
