import type { IncomingMessage, ServerResponse } from "node:http";
import { prometheusContentType } from "prom-client";
import { sendPieces } from "#base/send-pieces.ts";
import type { ControllerHost } from "./hosting/controller-host.ts";
import type { Election } from "./ports/election.ts";
import type { Unreadable } from "./ports/kubernetes.ts";

export interface Readiness {
  /** The Lease and Clusters can be read. */
  readonly isReady: boolean;
  /** What cannot: the namespaces and kinds that are not looked after. */
  readonly unreadable: readonly Unreadable[];
}

export interface PagesOptions {
  readonly host: Pick<ControllerHost, "pageAt">;
  readonly election: Pick<Election, "holder">;
  readonly metrics: { pieces(): Promise<Iterable<string> | AsyncIterable<string>> };
  /** Whether this process holds the Lease does not matter: a standby must be able to take over. */
  readonly readiness: () => Readiness;
}

/** `/healthz` (the event loop answers), `/readyz`, `/metrics`, and the status of each cluster. */
export class OperatorPages {
  readonly #options: PagesOptions;

  constructor(options: PagesOptions) {
    this.#options = options;
  }

  answer(request: IncomingMessage, response: ServerResponse): void {
    const path = (request.url ?? "").split("?", 1)[0] ?? "";
    if (request.method === "GET" && path === "/healthz") return json(response, 200, { status: "ok" });
    if (request.method === "GET" && path === "/readyz") return this.#ready(response);
    // A failure to put metrics into words is a bug, and ends the process like any other.
    if (request.method === "GET" && path === "/metrics") return void this.#metrics(response);
    if (request.method === "GET" && path.startsWith("/clusters/")) {
      const page = this.#options.host.pageAt(path);
      if ("body" in page) return json(response, page.status, page.body);
      response.writeHead(200, { "content-type": "application/json" });
      return void sendPieces(response, page.pieces);
    }
    json(response, 404, { error: `no such route: ${request.method} ${path}; see /healthz, /readyz, /metrics` });
  }

  #ready(response: ServerResponse): void {
    const { isReady, unreadable } = this.#options.readiness();
    json(response, isReady ? 200 : 503, { isReady, holder: this.#options.election.holder, unreadable });
  }

  async #metrics(response: ServerResponse): Promise<void> {
    const pieces = await this.#options.metrics.pieces();
    response.writeHead(200, { "content-type": prometheusContentType });
    await sendPieces(response, pieces);
  }
}

function json(response: ServerResponse, status: number, body: unknown): void {
  response.writeHead(status, { "content-type": "application/json" });
  response.end(JSON.stringify(body));
}
