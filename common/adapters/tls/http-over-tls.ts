import type { Server } from "node:http";
import type { Socket } from "node:net";
import type { StartTls } from "../tcp-listener.ts";

/** First byte of a TLS handshake. A request of HTTP begins with a letter. */
const HANDSHAKE = 0x16;
const FIRST_BYTE_MS_MAX = 10_000;

function ignore(): void {}

const REFUSAL = "this port accepts https only";
const REFUSED = `HTTP/1.1 400 Bad Request\r\nconnection: close\r\ncontent-length: ${REFUSAL.length}\r\n\r\n${REFUSAL}`;

/**
 * Makes an HTTP server accept TLS. It still serves plaintext requests on the same port, unless `isRequired`: then a
 * plaintext request is answered 400.
 * @returns closes the connections that the server does not know yet, as their clients have sent nothing or are still in
 * the handshake. A server that stops would wait for them.
 */
export function acceptTls(
  server: Server,
  startTls: StartTls,
  {
    isRequired = false,
    onRejected,
  }: { isRequired?: boolean; onRejected?: ((remote: string) => void) | undefined } = {},
): () => void {
  // What Node does with a new connection. It does the same with the decrypted one.
  const listeners = server.listeners("connection");
  const unknown = new Set<Socket>();
  server.removeAllListeners("connection");
  server.on("connection", (accepted: Socket) => {
    const serve = (socket: Socket): void => {
      unknown.delete(accepted);
      for (const listener of listeners) listener.call(server, socket);
    };
    unknown.add(accepted);
    accepted.once("close", () => unknown.delete(accepted));
    onFirstByte(accepted, (byte) => {
      if (byte === HANDSHAKE) startTls(accepted, serve);
      else if (isRequired) {
        onRejected?.(`${accepted.remoteAddress ?? "unknown"}:${accepted.remotePort ?? 0}`);
        accepted.end(REFUSED, () => accepted.destroy());
      } else serve(accepted);
    });
  });
  return () => {
    for (const socket of unknown) socket.destroy();
  };
}

/** Looks at the first byte that a client sends, and leaves it in the socket's buffer. */
function onFirstByte(socket: Socket, then: (byte: number) => void): void {
  const timer = setTimeout(() => socket.destroy(), FIRST_BYTE_MS_MAX);
  socket.once("close", () => clearTimeout(timer));
  socket.on("error", ignore);
  socket.once("readable", () => {
    clearTimeout(timer);
    const received = socket.read() as Buffer | null;
    if (received === null) return void socket.destroy();
    socket.unshift(received);
    then(received[0] ?? 0);
  });
}
