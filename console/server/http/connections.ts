import type { IncomingMessage, Server, ServerResponse } from "node:http";
import type { Socket } from "node:net";

const CONNECTIONS_MAX = 4096;

interface Connection {
  readonly socket: Socket;
  response: ServerResponse | null;
}

/** With TLS, a request has another Socket object than its connection. */
const keyOf = (socket: Socket): string => `${socket.remoteAddress} ${socket.remotePort} ${socket.localAddress}`;

/**
 * The connections of a server, including those in a TLS handshake. At the limit, a new connection replaces the least
 * recently used one without a stream. Rejecting it would let idle connections block the kubelet's probe.
 */
export class Connections {
  /** The least recently used first. */
  readonly #open = new Map<string, Connection>();

  constructor(server: Server, connectionsMax = CONNECTIONS_MAX) {
    server.on("connection", (socket: Socket) => {
      const key = keyOf(socket);
      this.#open.get(key)?.socket.destroy();
      this.#open.set(key, { socket, response: null });
      socket.once("close", () => this.#open.get(key)?.socket === socket && this.#open.delete(key));
      if (this.#open.size > connectionsMax) this.#evict();
    });
    server.on("request", ({ socket }: IncomingMessage, response: ServerResponse) => {
      const key = keyOf(socket);
      const connection = this.#open.get(key);
      if (connection === undefined) return;
      this.#open.delete(key);
      this.#open.set(key, { socket: connection.socket, response });
    });
  }

  #evict(): void {
    for (const [key, { socket, response }] of this.#open) {
      if (response?.headersSent === true && !response.writableEnded) continue;
      this.#open.delete(key);
      socket.destroy();
      return;
    }
  }

  destroyAll(): void {
    for (const { socket } of this.#open.values()) socket.destroy();
  }
}
