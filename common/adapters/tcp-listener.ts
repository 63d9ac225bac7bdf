import { createServer, type Socket } from "node:net";
import type { Address, ByteStream } from "../ports/network.ts";
import { listen } from "./listen.ts";
import { reusingSocket } from "./reusing-socket.ts";

/** Connections that the kernel queues while the broker is busy. */
const BACKLOG = 1024;

/** An open port. `address` has the port that the system chose if the caller asked for port 0. */
export interface TcpListener {
  readonly address: Address;
  /** Stops accepting. Open connections stay open, those in a TLS handshake are closed. */
  close(): Promise<void>;
}

/**
 * Starts TLS on an accepted connection. Calls `onOpen` after the handshake, with the decrypted socket and with the
 * subject of the client's certificate; null: it has shown none, or was not asked for one.
 */
export type StartTls = (accepted: Socket, onOpen: (socket: Socket, subject: string | null) => void) => void;

/**
 * Listens on `host` and passes each connection to `accept`. `host` "" = all interfaces, IPv4 and IPv6; port 0 = any
 * free one. With `startTls` a connection is passed on after its handshake. Connections that `admit` refuses are closed.
 * @throws TidemarkError PORT_IN_USE, or BAD_INPUT for a host or port that cannot be listened on.
 */
export async function listenTcp(
  { host, port }: Address,
  accept: (stream: ByteStream, subject: string | null) => void,
  { admit = () => true, startTls }: { admit?: (socket: Socket) => boolean; startTls?: StartTls | undefined } = {},
): Promise<TcpListener> {
  const inHandshake = new Set<Socket>();
  const server = createServer({ pauseOnConnect: true }, (accepted) => {
    if (startTls !== undefined) {
      if (!admit(accepted)) return void accepted.destroy();
      inHandshake.add(accepted);
      accepted.once("close", () => inHandshake.delete(accepted));
      return startTls(accepted, (socket, subject) => {
        inHandshake.delete(accepted);
        accept(reusingSocket(socket).stream, subject);
      });
    }
    const { socket, stream } = reusingSocket(accepted);
    if (admit(socket)) accept(stream, null);
    else socket.destroy();
  });
  const name = host === "" ? `port ${port}` : `${host}:${port}`;
  const failure = ({ code }: NodeJS.ErrnoException): string =>
    `cannot listen on ${name} (${code ?? "failed"}); check host and port`;
  return {
    address: { host, port: await listen(server, { host, port, backlog: BACKLOG }, { name, failure }) },
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        // The server would wait for clients that are silent.
        for (const socket of inHandshake) socket.destroy();
      }),
  };
}
