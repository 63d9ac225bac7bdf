import { isIP, type Socket } from "node:net";
import type { Clock } from "#base/clock.ts";

/** Allows for one lost SYN, which TCP repeats after a second. */
export const CONNECT_TIMEOUT_MS = 2000;

/**
 * Destroys a socket whose TCP handshake does not complete in time. The Service `kubernetes` keeps the address of a lost
 * API server for a while, and only a new connection can reach another one. Name resolution is not limited.
 */
export function limitConnect(clock: Clock, socket: Socket, host: string): void {
  const expire = (): void => {
    if (socket.connecting) socket.destroy(new Error(`no connection within ${CONNECT_TIMEOUT_MS} ms`));
  };
  const start = (): void => {
    // If this process was starved, the timer fires before the event loop has polled the socket.
    const timer = clock.after(CONNECT_TIMEOUT_MS, () => clock.soon(expire));
    socket.once("connect", () => timer.cancel()).once("close", () => timer.cancel());
  };
  if (!socket.connecting) return;
  if (isIP(host.replace(/^\[|\]$/g, "")) === 0) socket.once("lookup", start);
  else start();
}
