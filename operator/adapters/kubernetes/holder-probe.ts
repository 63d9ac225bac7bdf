import { connect } from "node:net";

/**
 * Whether a process listens at `address` (`host:port`). The kernel completes the TCP handshake, so a process that is
 * short of CPU time or stopped still counts as listening.
 */
export function isListening(address: string, timeoutMs: number): Promise<boolean> {
  const colon = address.lastIndexOf(":");
  const port = Number(address.slice(colon + 1));
  if (colon < 1 || !Number.isInteger(port) || port < 1 || port > 65_535) return Promise.resolve(false);
  return new Promise((resolve) => {
    const socket = connect({ host: address.slice(0, colon), port });
    const end = (result: boolean): void => {
      clearTimeout(timer);
      socket.destroy();
      resolve(result);
    };
    // If this process was starved itself, the timer fires before the event loop has polled the socket.
    const timer = setTimeout(() => setImmediate(end, false), timeoutMs);
    socket.once("connect", () => end(true));
    socket.on("error", () => end(false));
  });
}
