/*
 * Node destroys a TLS socket without `close_notify`. Clients on OpenSSL 3 then report an error instead of the end of
 * the stream (RFC 8446, 6.1).
 */
import type { Socket } from "node:net";

function ignore(): void {}

/** Never waits for the peer: a peer that has not read the earlier writes gets no alert. */
export function sendCloseNotify(socket: Socket): void {
  // Unlike `end`, `_final` passes the alert to the kernel synchronously.
  if (!socket.writableEnded && socket.writableLength === 0) socket._final(ignore);
}

/** For the sockets of Node's HTTP server, which destroys idle connections itself. */
export function sendCloseNotifyAtDestroy(socket: Socket): void {
  const destroy = socket._destroy.bind(socket);
  socket._destroy = (error, done) => {
    if (!error) sendCloseNotify(socket);
    destroy(error, done);
  };
}
