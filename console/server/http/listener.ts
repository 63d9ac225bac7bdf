import { once } from "node:events";
import type { RequestListener, Server } from "node:http";
import type { AddressInfo } from "node:net";
import { isDeepStrictEqual } from "node:util";
import { nodeHttp } from "#adapters/node-http.ts";
import { addressText } from "#base/address-text.ts";
import { type Clock, every, type Timer } from "#base/clock.ts";
import { TidemarkError } from "#base/errors.ts";
import type { ConsoleOptions } from "../options.ts";
import { Connections } from "./connections.ts";

interface Listener {
  /** Scheme, host and port for a browser on this machine. */
  readonly origin: string;
  readonly port: number;
  close(): Promise<void>;
}

const CERTIFICATE_CHECK_MS = 5000;
const SERVER_OPTIONS = {
  // Browsers send the cookies of every other server on localhost too.
  maxHeaderSize: 64 * 1024,
  headersTimeout: 20_000,
  requestTimeout: 60_000,
  // Longer than the idle timeout of common proxies, which would otherwise reuse a connection as it closes.
  keepAliveTimeout: 75_000,
  // Finds browsers that have disappeared while their stream was blocked.
  keepAlive: true,
  keepAliveInitialDelay: 30_000,
};

const messageOf = (error: unknown): string => (Error.isError(error) ? error.message : String(error));

/** @throws TidemarkError PORT_IN_USE, BAD_INPUT */
export async function listen(options: ConsoleOptions, clock: Clock, onRequest: RequestListener): Promise<Listener> {
  const { tls, logger } = options;
  const { server, renewal } =
    tls === null
      ? { server: nodeHttp.createServer(SERVER_OPTIONS), renewal: null }
      : await tlsServer({ tls, logger }, clock);
  server.on("request", onRequest);
  const connections = new Connections(server);
  const { host, port: requested } = options.listen;
  try {
    await once(server.listen({ host, port: requested }), "listening");
  } catch (cause) {
    renewal?.cancel();
    if ((cause as NodeJS.ErrnoException).code === "EADDRINUSE") {
      const message = `console port ${host}:${requested} is in use; stop its process or use another port`;
      throw new TidemarkError("PORT_IN_USE", message, { cause });
    }
    throw new TidemarkError("BAD_INPUT", `the console cannot listen: ${messageOf(cause)}`, { cause });
  }
  server.on("error", (error) => logger.warn("accepting a connection failed", { error: error.message }));
  const { port } = server.address() as AddressInfo;
  const localHost = ["", "0.0.0.0", "::"].includes(host) ? "127.0.0.1" : host;
  return {
    origin: `${tls === null ? "http" : "https"}://${addressText({ host: localHost, port })}`,
    port,
    close: () =>
      new Promise((resolve) => {
        renewal?.cancel();
        server.close(() => resolve());
        connections.destroyAll();
      }),
  };
}

async function tlsServer(
  { tls, logger }: { tls: NonNullable<ConsoleOptions["tls"]>; logger: ConsoleOptions["logger"] },
  clock: Clock,
): Promise<{ server: Server; renewal: Timer }> {
  const [https, { createSecureContext }] = await Promise.all([import("node:https"), import("node:tls")]);
  let current = tls();
  try {
    createSecureContext(current);
  } catch (cause) {
    throw new TidemarkError("BAD_INPUT", `the console's certificate cannot be used: ${messageOf(cause)}`, { cause });
  }
  const server = https.createServer({ ...SERVER_OPTIONS, ...current, handshakeTimeout: SERVER_OPTIONS.headersTimeout });
  let lastFailure = "";
  const renewal = every(clock, CERTIFICATE_CHECK_MS, () => {
    try {
      const next = tls();
      if (isDeepStrictEqual(next, current)) return;
      server.setSecureContext(next);
      [current, lastFailure] = [next, ""];
      logger.info("certificate renewed");
    } catch (error) {
      const failure = messageOf(error);
      if (failure !== lastFailure) logger.warn("certificate renewal failed; keeping the old one", { error: failure });
      lastFailure = failure;
    }
  });
  return { server, renewal };
}
