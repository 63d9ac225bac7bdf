import { createServer } from "node:net";
import { TidemarkError } from "../base/errors.ts";

/** Systems take the ports of outgoing connections from a range above this one. */
const PORT_MAX = 32_000;

/** Whether a server can listen on the port at this moment. */
export const isPortFree = async (host: string, port: number): Promise<boolean> =>
  (await listenFailure(host, port)) === null;

/** The system's error code if a server cannot listen on the port at this moment; otherwise null. */
export function listenFailure(host: string, port: number): Promise<string | null> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once("error", (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message));
    server.listen({ host, port, exclusive: true }, () => server.close(() => resolve(null)));
  });
}

/** The first free port from `from` on that is not in `taken`. */
export async function firstFreePort(host: string, from: number, taken: ReadonlySet<number>): Promise<number> {
  for (let port = from; port <= Math.max(PORT_MAX, from + 1000) && port <= 65_535; port++) {
    if (!taken.has(port) && (await isPortFree(host, port))) return port;
  }
  throw new TidemarkError("PORT_IN_USE", `no free port at or above ${from} on ${host}; use another --port`);
}

/** A random port at which a search for free ports starts when the caller wishes for none. */
export const anyPort = (): number => 12_000 + Math.floor(Math.random() * 18_000);

/** Free ports for programs that cannot choose one themselves. */
export async function freePorts(host: string, count: number): Promise<number[]> {
  const found = new Set<number>();
  while (found.size < count) found.add(await firstFreePort(host, anyPort(), found));
  return [...found];
}
