import type { IncomingMessage, RequestListener, ServerResponse } from "node:http";
import { pathOf, routedListener } from "#adapters/express-router.ts";
import type { Clock } from "#base/clock.ts";
import { LimitedLogger } from "#base/limited-logger.ts";
import type { Logger } from "#base/logging.ts";
import type { Metrics } from "#base/metrics.ts";
import type { Random } from "#base/random.ts";
import type { BrokerContext } from "../../context/context.ts";
import type { Peers } from "../../peers/peers.ts";
import { afterPause } from "../../security/login-pause.ts";
import { Meter } from "../../quotas/meter.ts";
import { type ApiCall, isRegistryPath, sendApiError } from "./api-call.ts";
import type { ApiContext } from "./api-context.ts";
import { ApiMetrics } from "./api-metrics.ts";
import { answerType, registryAnswerType, rootAnswerType } from "./media-types.ts";
import { HttpMemory, OVER_BUDGET } from "./http-memory.ts";
import { Producer } from "./produce/producer.ts";
import { namesProblem } from "./query.ts";
import { Readers } from "./read/readers.ts";
import {
  isApiError,
  methodNotAllowed,
  noSuchRoute,
  overQuota,
  ApiError,
  registryOff,
  serviceUnavailable,
} from "./api-error.ts";
import { type ApiExtension, type Route, routesOf } from "./routes.ts";
import { UNPRIVILEGED_CALLER, type CallerRules, CallerAuthenticator } from "./callers.ts";

/** The kernel takes a smaller response at once, so it holds no memory here. */
const COUNTED_RESPONSE_BYTES = 16 * 1024;
/** The `route` label of requests that match no route. */
const NO_ROUTE = "none";

export interface ApiParts {
  readonly broker: BrokerContext;
  readonly peers: Peers;
  readonly clock: Clock;
  readonly random: Random;
  readonly metrics: Metrics;
  readonly logger: Logger;
  readonly callers: CallerRules;
  /** Undefined while the schema registry is off. */
  readonly registry?: ApiExtension | undefined;
  /** Whether this broker serves clients. */
  isServing(): boolean;
  /** Called when a page threw, after its request was refused. */
  onBug(error: unknown): void;
}

/** The route of a request, or the error for an unknown path or method. */
interface Routed {
  /** The `route` label. */
  readonly path: string;
  readonly route: Route | ApiError;
  readonly params: ApiCall["params"];
}

/** The HTTP API of one broker (docs/reference/http.md). */
export class HttpApi {
  /** Answers one request. Never throws. */
  readonly handle: RequestListener;
  readonly #api: ApiContext;
  readonly #parts: ApiParts;
  /** Limits the lines that clients can cause. */
  readonly #logger: Logger;
  readonly #callers: CallerAuthenticator;
  #isStopped = false;

  constructor(parts: ApiParts) {
    const { broker, peers, random } = parts;
    this.#parts = parts;
    this.#logger = new LimitedLogger(parts);
    this.#callers = new CallerAuthenticator(parts.callers, broker.audit, { clock: parts.clock, logger: this.#logger });
    const readers: Readers = new Readers({ broker, peers, metrics: () => metrics });
    const metrics: ApiMetrics = new ApiMetrics(parts.metrics, { readers: () => readers.count });
    const producer = new Producer({ broker, peers });
    const memory = new HttpMemory(broker.memory.http, parts.clock);
    this.#api = { broker, peers, random, logger: this.#logger, producer, readers, memory, metrics };
    this.handle = this.#listenerOf(
      routesOf({ hasRecords: broker.config().httpRecordsEnable, registry: parts.registry }),
    );
  }

  /** To be called when there is a controller: takes what later requests need from it. */
  prepare(): Promise<void> {
    return this.#api.producer.prepare();
  }

  #listenerOf(routes: readonly Route[]): RequestListener {
    return routedListener({
      addRoutes: (router) => {
        for (const [path, ofPath] of Map.groupBy(routes, (route) => route.path)) {
          const wrongMethod = methodNotAllowed(ofPath.map(({ method }) => method));
          const exact = path.replaceAll(/\{(\w+)\}/g, ":$1");
          const pattern = ofPath[0]!.isRegistry === true ? `{/contexts/:context}${exact}{/}` : exact;
          // With `router.get`, a HEAD request would open a stream.
          const acceptsHead = ofPath[0]!.isRegistry === true || this.#isRegistryRoot(path);
          router.all(pattern, (request, response) => {
            const wanted = acceptsHead && request.method === "HEAD" ? "GET" : request.method;
            const route = ofPath.find(({ method }) => method === wanted) ?? wrongMethod;
            this.#accept(request, response, { path, route, params: request.params });
          });
        }
      },
      fallback: (request, response) => {
        const route = this.#parts.registry === undefined && isRegistryPath(request) ? registryOff() : noSuchRoute();
        this.#accept(request, response, { path: NO_ROUTE, route, params: {} });
      },
    });
  }

  #isRegistryRoot(path: string): boolean {
    return path === "/" && this.#parts.registry !== undefined;
  }

  #accept(request: IncomingMessage, response: ServerResponse, routed: Routed): void {
    // Clients can send any word as a method, and must not create labels.
    const method = isApiError(routed.route) ? "other" : routed.route.method;
    response.on("close", () => {
      this.#api.metrics.answered(method, routed.path, response.headersSent ? response.statusCode : 0);
    });
    // A client may go at any time: that is no error.
    request.on("error", () => {});
    response.on("error", () => {});
    this.#answer(request, response, routed).catch((error: unknown) => this.#failed(request, response, error));
  }

  /** Refuses new requests and ends every stream. Requests under way are answered. */
  stop(): void {
    this.#isStopped = true;
    this.#api.readers.stop();
  }

  async #answer(request: IncomingMessage, response: ServerResponse, { route, params }: Routed): Promise<void> {
    if (this.#isStopped || !this.#parts.isServing())
      return sendApiError(response, serviceUnavailable("this broker is not serving requests; try another broker"));
    const forbidden = whyForbidden(request);
    if (forbidden !== null) return sendApiError(response, new ApiError({ status: 403 }, forbidden));
    if (isApiError(route)) return sendApiError(response, route);
    const typeOf =
      route.isRegistry === true ? registryAnswerType : this.#isRegistryRoot(route.path) ? rootAnswerType : answerType;
    const type = route.isStream === true ? "" : typeOf(request.headers.accept);
    if (isApiError(type)) return sendApiError(response, type);
    const query = new URLSearchParams(request.url?.slice(pathOf(request).length + 1));
    const problem = route.isStream === true || route.isRegistry === true ? null : namesProblem(query, []);
    if (problem !== null) return sendApiError(response, problem);
    const caller = route.isForAll === true ? UNPRIVILEGED_CALLER : await this.#callers.callerOf(request);
    if (isApiError(caller)) return this.#rejectCaller(request, response, caller);
    const meter = new Meter(this.#parts.broker.quotas, { user: caller.user, clientId: "" });
    const waitMs = route.isForAll === true ? 0 : meter.tellWait("request_percentage");
    if (waitMs > 0) return sendApiError(response, overQuota(waitMs));
    const call: ApiCall = { params, query, request, response, caller, meter };
    const { slices } = this.#parts.broker;
    if (slices.isUsedUp) await slices.wait();
    if (route.isStream !== true && !this.#api.memory.hasRoom)
      return sendApiError(response, serviceUnavailable(OVER_BUDGET));
    const startMs = this.#parts.clock.monotonic();
    const running = route.page(this.#api, call);
    slices.spendSince(startMs);
    // Without an `await`, a response is counted before the next pipelined request is admitted.
    const reply = running !== null && "then" in running ? await running : running;
    if (reply === null || response.destroyed) return;
    if (isApiError(reply)) return sendApiError(response, reply);
    const sizeBytes = Buffer.byteLength(reply.json);
    if (sizeBytes > COUNTED_RESPONSE_BYTES) this.#countUntilSent(call, sizeBytes);
    response.writeHead(reply.status, { "content-type": type, "content-length": sizeBytes });
    response.end(reply.json);
  }

  #countUntilSent({ request: { socket }, response }: ApiCall, sizeBytes: number): void {
    const holding = this.#api.memory.hold(socket);
    holding.charge(sizeBytes);
    holding.beginTransfer();
    response.once("close", () => holding.release());
  }

  async #rejectCaller({ headers }: IncomingMessage, response: ServerResponse, refusal: ApiError): Promise<void> {
    // Browsers first ask without a password.
    if (refusal.status === 401 && headers.authorization !== undefined) await afterPause(this.#api.broker);
    sendApiError(response, refusal);
  }

  #failed(request: IncomingMessage, response: ServerResponse, error: unknown): void {
    const stack = Error.isError(error) ? error.stack : undefined;
    const fields = { method: request.method, path: request.url, error: String(error), stack };
    this.#logger.error("HTTP request failed with an internal error (a bug in the broker)", fields);
    if (response.headersSent) response.destroy();
    else sendApiError(response, new ApiError({ status: 500 }, "Internal Server Error"));
    this.#parts.onBug(error);
  }
}

/**
 * Rejects cross-origin requests from a web page in a user's browser. The browser may reach a broker that
 * the page's author cannot, and it sends a password that its user typed before. Browsers state the origin: in
 * Sec-Fetch-Site over TLS or on the same machine, otherwise in Origin. Null when the request is allowed.
 */
function whyForbidden({ headers, socket }: IncomingMessage): string | null {
  const { origin, host = "" } = headers;
  const site = headers["sec-fetch-site"];
  if (site !== undefined) return site === "same-origin" || site === "none" ? null : OTHER_ORIGIN;
  if (origin !== undefined && origin.replace(/^https?:\/\//, "") !== host) return OTHER_ORIGIN;
  // A page can point its own name at this machine (DNS rebinding). Its origin is then the same, but the name shows it.
  const isOnLoopback = LOOPBACK_ADDRESS.test(socket.localAddress ?? "");
  return isOnLoopback && host !== "" && !LOOPBACK_HOST.test(host) ? OTHER_NAME : null;
}

const OTHER_ORIGIN = "cross-origin requests are not allowed";
const OTHER_NAME =
  "on a loopback address, the Host header must be localhost or 127.0.0.1; configure a proxy to send one of these";
const LOOPBACK_ADDRESS = /^(::ffff:)?127\.|^::1$/;
const LOOPBACK_HOST = /^((.+\.)?localhost|127\.[0-9.]+|\[::1\])(:\d+)?$/i;
