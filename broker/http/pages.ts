import type { IncomingMessage, ServerResponse } from "node:http";
import express from "express";
import type { Registry } from "prom-client";
import { registerMetrics, scrape } from "#adapters/metrics-registry.ts";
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

export type Pages = (request: IncomingMessage, response: ServerResponse) => void;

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
export function pagesOf(broker: () => ShownBroker | null, registry: Registry): Pages {
  const own = new Metrics();
  addPageMetrics(own, broker);
  registerMetrics(registry, own);
  const app = express();
  app.disable("x-powered-by");
  app.disable("etag");
  app.get("/healthz", (_, response) => void response.json({ status: "ok" }));
  app.get("/readyz", (_, response) => {
    const isServing = broker()?.isServing === true;
    const isReady = isServing && broker()?.isCaughtUp === true;
    const waits = isServing ? "catching up with the partition leaders" : "not registered with a controller yet";
    const status = isReady ? "serving" : waits;
    response.status(isReady ? 200 : 503).json({ status, hasController: broker()?.isRegistered === true });
  });
  app.get("/metrics", async (_, response) => {
    const shown = broker();
    await shown?.prepareMetrics();
    // A broker adds families as its services start.
    if (shown !== null) registerMetrics(registry, shown.metrics);
    response.setHeader("content-type", registry.contentType);
    await sendPieces(response, scrape(registry));
  });
  app.use(({ method, path }, response) => {
    response.status(404).json({ error: `no endpoint for ${method} ${path}; see /healthz, /readyz, /metrics` });
  });
  return (request, response) => void app(request, response);
}

/** Metrics that exist before the broker does. */
export function addPageMetrics(metrics: Metrics, broker: () => ShownBroker | null): void {
  metrics.gauge("tidemark_has_controller", "1 while the broker has a session with a controller.", () => [
    { labels: {}, value: broker()?.isRegistered === true ? 1 : 0 },
  ]);
}
