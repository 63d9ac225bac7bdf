import type { IncomingMessage, ServerResponse } from "node:http";
import { type Routes, startingWith } from "#adapters/express-router.ts";
import { assert } from "#base/assert.ts";
import type { Clock } from "#base/clock.ts";
import { type Check, isObject, object } from "#base/shape.ts";
import { isAuthenticationFailure } from "../../../client/errors.ts";
import { type OutputOf, SESSION_HEADER } from "../../api/api.ts";
import { CHANGE_HEADER, type ChangeOutcome } from "../../api/changes.ts";
import { ProblemError } from "../../api/problem.ts";
import type { Credentials, SessionInfo } from "../../api/session.ts";
import { matching } from "../input-checks.ts";
import type { ConsoleOptions } from "../options.ts";
import type { Route } from "../route.ts";
import type { AddressTokens } from "../sessions/address-tokens.ts";
import { cookiesIn, setCookie } from "../sessions/cookies.ts";
import { isCredentials, type Logins } from "../sessions/logins.ts";
import type { Session, Sessions } from "../sessions/sessions.ts";
import { EventStream } from "./event-stream.ts";
import { changeProblemOf, problemOf } from "./problems.ts";
import { RequestBodies, SMALL_BODY_BYTES } from "./request-body.ts";
import { rejectForeignRequest } from "./request-checks.ts";
import { sendJson, sendProblem } from "./responses.ts";

interface Parts {
  readonly clock: Clock;
  readonly routes: readonly Route[];
  readonly sessions: Sessions;
  readonly logins: Logins;
  readonly tokens: AddressTokens;
}

interface Exchange {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
}

/** A change may carry a record, which is a third larger as base64. */
const BODY_BYTES_MAX = { query: 2 * 1024 * 1024, stream: 2 * 1024 * 1024, change: 16 * 1024 * 1024 };

const isChangeId = matching(/^[\w-]{1,64}$/);

/** Responds to the requests of console/api/api.ts. */
export class ApiHandler {
  readonly #options: ConsoleOptions;
  readonly #parts: Parts;
  readonly #bodies = new RequestBodies();

  constructor(options: ConsoleOptions, parts: Parts) {
    this.#options = options;
    this.#parts = parts;
    assert(new Set(parts.routes.map(({ name }) => name)).size === parts.routes.length, "two routes have the same name");
  }

  /** Handles every path that starts with `apiPath`. If a handler rejects, it has sent nothing. */
  addRoutes(router: Routes, apiPath: string): void {
    router.all(startingWith(apiPath), (request, _, next) => {
      rejectForeignRequest(request);
      next();
    });
    const small = (name: string, accepts: Check, handle: (exchange: Exchange, input: unknown) => unknown): void =>
      router.post(apiPath + name, async (request, response) => {
        const use = async (input: unknown): Promise<unknown> => handle({ request, response }, input);
        sendJson(response, await this.#bodies.with(request, { bytesMax: SMALL_BODY_BYTES, accepts }, use));
      });
    small("session.describe", isObject, ({ request }) => this.#describe(request));
    small("session.login", isCredentials, (exchange, input) => this.#login(input as Credentials, exchange));
    small("session.startOidc", isObject, () => this.#parts.logins.startOidc());
    small("session.logout", isObject, (exchange) => this.#logout(exchange));
    small("session.touch", isObject, ({ request }) => this.#requiredSession(request).touch());
    small("address.create", isObject, ({ request }) => this.#createAddress(request));
    small("changes.outcome", object({ id: isChangeId }), ({ request }, input) =>
      this.#requiredSession(request).changes.outcomeOf((input as { id: string }).id),
    );
    for (const route of this.#parts.routes) {
      router.post(apiPath + route.name, (request, response) => this.#respond(route, { request, response }));
    }
    router.post(startingWith(apiPath), (request) => {
      this.#requiredSession(request);
      throw new ProblemError({ kind: "not-found", message: "the console does not know this request; reload the page" });
    });
  }

  #session(request: IncomingMessage): Session | null {
    const secret = request.headers[SESSION_HEADER];
    return typeof secret === "string" ? this.#parts.sessions.find(cookiesIn(request, "session"), secret) : null;
  }

  #requiredSession(request: IncomingMessage): Session {
    const session = this.#session(request);
    if (session !== null) return session;
    throw new ProblemError({ kind: "no-session", message: "the session has ended or is missing; log in" });
  }

  #infoOf({ viewer }: Session): SessionInfo {
    const { clusterName, access, commandOptions, isReadOnly, registry, version } = this.#options;
    const [{ principal }, groups] = [viewer, viewer.groups?.() ?? []];
    const bootstrap = access.brokers.join(",");
    return {
      clusterName,
      principal,
      groups,
      bootstrap,
      commandOptions,
      isReadOnly,
      hasRegistry: registry !== null,
      version,
    };
  }

  #describe(request: IncomingMessage): OutputOf<"session.describe"> {
    const session = this.#session(request);
    return { session: session === null ? null : this.#infoOf(session), login: this.#parts.logins.method };
  }

  async #login(credentials: Credentials, { request, response }: Exchange): Promise<OutputOf<"session.login">> {
    const options = this.#options;
    const address = request.socket.remoteAddress ?? "";
    const { logins, sessions } = this.#parts;
    const session = sessions.open(
      await logins.verify(credentials, { address, cookies: cookiesIn(request, "browser") }),
    );
    options.logger.info("session started", { principal: session.viewer.principal, address });
    setCookie("session", session.id, { request, response, options });
    const browser = logins.browserCookieFor(credentials);
    if (browser !== null) setCookie("browser", browser, { request, response, options });
    return { session: this.#infoOf(session), secret: session.secret };
  }

  #logout({ request, response }: Exchange): void {
    this.#requiredSession(request).end("you have logged out");
    setCookie("session", null, { request, response, options: this.#options });
  }

  #createAddress(request: IncomingMessage): { token: string } {
    const { tokens } = this.#parts;
    const secret = (request.headers.authorization ?? "").replace(/^Bearer /, "");
    if (this.#options.authentication.kind === "address" && tokens.isSecret(secret)) return { token: tokens.create() };
    throw new ProblemError({ kind: "denied", message: "the request does not have this console's secret" });
  }

  async #respond(route: Route, exchange: Exchange): Promise<void> {
    const { request, response } = exchange;
    const session = this.#requiredSession(request);
    if (route.kind !== "change") {
      const output = await this.#admit(route, session, exchange);
      if (route.kind === "query") sendJson(response, output);
      return;
    }
    if (this.#options.isReadOnly) throw new ProblemError({ kind: "read-only", message: "this console is read-only" });
    const change = (): Promise<ChangeOutcome> =>
      this.#admit(route, session, exchange).then(
        (output) => ({ output: output ?? null }),
        (error: unknown) => changeProblemOf(error, { logger: this.#options.logger, request: route.name }),
      );
    const id = request.headers[CHANGE_HEADER];
    const outcome = await (isChangeId(id) ? session.changes.once(id as string, change) : change());
    if ("problem" in outcome) sendProblem(response, outcome.status, outcome.problem);
    else sendJson(response, outcome.output);
  }

  /** Resolves to the output of a call, or when a stream has ended. */
  async #admit(route: Route, session: Session, { request, response }: Exchange): Promise<unknown> {
    const { controller, release } = session.admit(route.kind === "stream" ? "stream" : "call");
    const { signal } = controller;
    // A change runs to its end, so that the browser can still learn its outcome.
    if (route.kind !== "change") {
      response.once("close", () => {
        controller.abort(new ProblemError({ kind: "disconnected", message: "the request was closed" }));
      });
    }
    try {
      return await this.#bodies.with(
        request,
        { bytesMax: BODY_BYTES_MAX[route.kind], accepts: route.accepts },
        (input) => {
          signal.throwIfAborted();
          return this.#handle(route, input as never, { session, controller, response });
        },
      );
    } finally {
      release();
    }
  }

  async #handle(
    route: Route,
    input: never,
    { session, controller, response }: { session: Session; controller: AbortController; response: ServerResponse },
  ): Promise<unknown> {
    const { logger } = this.#options;
    const { viewer } = session;
    const { signal } = controller;
    const failureOf = (error: unknown): unknown => {
      if (isAuthenticationFailure(error)) {
        this.#parts.sessions.endAllOf(viewer, "a broker has rejected the session's credentials; log in again");
      }
      // Closing a session's connections makes its handlers fail in arbitrary ways.
      return signal.aborted ? signal.reason : error;
    };
    if (route.kind !== "stream") {
      if (route.kind === "change")
        logger.info("change requested", { request: route.name, principal: viewer.principal });
      try {
        return await route.handle(input, { viewer, signal });
      } catch (error) {
        throw failureOf(error);
      }
    }
    const stream = new EventStream(response, { signal, clock: this.#parts.clock });
    // The stream ends with its session, even if the handler ignores the signal.
    signal.addEventListener("abort", () => stream.finish({ problem: (signal.reason as ProblemError).problem }));
    try {
      await route.handle(input, { viewer, signal, send: (event) => stream.send(event) });
      stream.finish({ end: true });
    } catch (error) {
      stream.finish({ problem: problemOf(failureOf(error), { logger, request: route.name }).problem });
    } finally {
      controller.abort(new ProblemError({ kind: "disconnected", message: "the stream has ended" }));
    }
    return null;
  }
}
