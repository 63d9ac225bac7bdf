import type { RequestListener, ServerResponse } from "node:http";
import type { Registry } from "prom-client";
import { pathOf, routedListener, type Routes } from "#adapters/express-router.ts";
import { registerMetrics, scrape } from "#adapters/metrics-registry.ts";
import type { Logger } from "#base/logging.ts";
import { Metrics } from "#base/metrics.ts";
import { sendPieces } from "#base/send-pieces.ts";

/** What the pages show of a broker. */
export interface ShownBroker {
  /** It has registered since its start, and serves clients. */
  readonly isServing: boolean;
  /** Since its start, it has been in the ISR of all its partitions at the same time. */
  readonly isCaughtUp: boolean;
  /** It has a session with a controller now. */
  readonly isRegistered: boolean;
  readonly metrics: Metrics;
  /** Asks other brokers for what some of the metrics need. To be called before `metrics` is read. */
  prepareMetrics(): Promise<void>;
}

/**
 * Pages for Kubernetes and Prometheus, without a token and without anybody's records:
 * - `/healthz`: the event loop answers.
 * - `/readyz`: the broker serves clients, and has caught up with its partitions' leaders once since its start. It stays
 *   ready without a controller, because it goes on serving.
 * - `/metrics`: Prometheus' text format.
 *
 * @param broker  null while the process has none yet.
 * @param registry  has the metrics of the process, and gets the broker's
 */
export function pagesOf(broker: () => ShownBroker | null, registry: Registry, logger: Logger): RequestListener {
  const own = new Metrics();
  addPageMetrics(own, broker);
  registerMetrics(registry, own);
  return routedListener({
    isLenient: true,
    addRoutes: (router) => addRoutes(router, broker, registry),
    fallback(request, response, error) {
      const target = `${request.method} ${pathOf(request)}`;
      if (!Error.isError(error))
        return sendJson(response, 404, { error: `no endpoint for ${target}; see /healthz, /readyz, /metrics` });
      logger.error("HTTP request failed with an internal error (a bug in the broker)", { target, stack: error.stack });
      if (response.headersSent) response.destroy();
      else sendJson(response, 500, { error: "Internal Server Error" });
    },
  });
}

function addRoutes(router: Routes, broker: () => ShownBroker | null, registry: Registry): void {
  router.get("/healthz", (_, response) => sendJson(response, 200, { status: "ok" }));
  router.get("/readyz", (_, response) => {
    const isServing = broker()?.isServing === true;
    const isReady = isServing && broker()?.isCaughtUp === true;
    const waits = isServing ? "catching up with the partition leaders" : "not registered with a controller yet";
    const status = isReady ? "serving" : waits;
    sendJson(response, isReady ? 200 : 503, { status, hasController: broker()?.isRegistered === true });
  });
  router.get("/metrics", async (_, response) => {
    const shown = broker();
    await shown?.prepareMetrics();
    // A broker adds families as its services start.
    if (shown !== null) registerMetrics(registry, shown.metrics);
    response.setHeader("content-type", registry.contentType);
    await sendPieces(response, scrape(registry));
  });
}

function sendJson(response: ServerResponse, status: number, body: unknown): void {
  const text = JSON.stringify(body);
  const headers = { "Content-Type": "application/json; charset=utf-8", "Content-Length": Buffer.byteLength(text) };
  response.writeHead(status, headers).end(text);
}

/** Metrics that exist before the broker does. */
export function addPageMetrics(metrics: Metrics, broker: () => ShownBroker | null): void {
  metrics.gauge("tidemark_has_controller", "1 while the broker has a session with a controller.", () => [
    { labels: {}, value: broker()?.isRegistered === true ? 1 : 0 },
  ]);
}
