import type { IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import type { Clock } from "#base/clock.ts";
import type { Logger } from "#base/logging.ts";
import type { Operation, ResourceType } from "#contract/acls.ts";
import { principalOf } from "#contract/users.ts";
import { type AccessControl, ANONYMOUS, Client } from "../../security/access-control.ts";
import type { BrokerContext } from "../../context/context.ts";
import type { Authentication, ListenerLogins } from "../../security/authentication.ts";
import type { ClientIdentity } from "../../security/authorizer.ts";
import { plainAddress } from "../../security/host.ts";
import { listenersOpenTo, type PresentedCertificate, passwordMechanismsOf } from "../../security/http-logins.ts";
import {
  TOO_MANY_LOGINS,
  type Failed,
  MALFORMED,
  type Proven,
  type Unavailable,
  WRONG_PASSWORD,
} from "../../security/login.ts";
import { HTTP_LISTENER, MissingSecurityLog } from "../../security/missing-security.ts";
import { ApiError, serviceUnavailable } from "./api-error.ts";

/** Name of this API in the log of authorization denials. */
const API = "HTTP";
const BASIC = /^Basic +([A-Za-z0-9+/=]+) *$/i;
const BEARER = /^Bearer +([\w.-]+) *$/i;

/** The sender of one request, for the duration of its response. */
export interface Caller {
  /** The user name, for quotas. */
  readonly user: string;
  /** For the audit log, and for requests that another broker authorizes. */
  readonly identity: ClientIdentity;
  /** Whether the caller is authorized for the operation. A denial is logged. */
  may(operation: Operation, type: ResourceType, name: string): boolean;
  /** Like `may`, for resources that the caller did not name and for operations in progress. Nothing is logged. */
  sees(operation: Operation, type: ResourceType, name: string): boolean;
}

/** The caller of endpoints that disclose nothing. */
export const UNPRIVILEGED_CALLER: Caller = {
  user: "",
  identity: { principal: ANONYMOUS, host: "" },
  may: () => false,
  sees: () => false,
};

export interface CallerRules {
  /** If null, callers are not authenticated. */
  readonly authentication: Authentication | null;
  /** If null, every operation is allowed. */
  readonly access: AccessControl | null;
  /** Every listener requires authentication, so this API does too. */
  readonly mustLogIn: boolean;
  /** The verified client certificate of a connection. If omitted, no connection has one. */
  readonly certificateOf?: (socket: Socket) => PresentedCertificate | null;
}

/** A certificate identifies its user for the lifetime of the connection. */
type Identity = Proven | { readonly user: string; readonly isByCertificate: true };

/** Authenticates each request (RFC 7617, RFC 6750). Users and ACLs are the same as on the Kafka listeners. */
export class CallerAuthenticator {
  readonly #rules: CallerRules;
  readonly #audit: BrokerContext["audit"];
  readonly #logger: Logger;
  readonly #missing: MissingSecurityLog;
  /** The last user of each connection. Further requests of the same user are not audited as logins. */
  readonly #lastUsers = new WeakMap<Socket, string>();

  /** @param ports  `logger` must limit its rate. */
  constructor(rules: CallerRules, audit: BrokerContext["audit"], ports: { clock: Clock; logger: Logger }) {
    this.#logger = ports.logger;
    this.#missing = new MissingSecurityLog(ports);
    this.#rules = rules;
    this.#audit = audit;
  }

  async callerOf({ headers, socket }: IncomingMessage): Promise<Caller | ApiError> {
    const { authentication, access, mustLogIn, certificateOf } = this.#rules;
    const host = plainAddress(socket.remoteAddress ?? "");
    if (access?.isReady === false) return USERS_NOT_LOADED;
    if (authentication === null) return mustLogIn ? unauthenticated([]) : this.#caller(host, null);
    const { authorization } = headers;
    const certificate = certificateOf?.(socket) ?? null;
    if (authorization === undefined && certificate === null && !mustLogIn) return this.#caller(host, null);
    if (!authentication.isReady) return USERS_NOT_LOADED;
    const listeners = listenersOpenTo(authentication.logins, certificate);
    if (authorization === undefined) {
      const user = certificate && authentication.userOfCertificate(certificate.subject, listeners);
      if (user === null) return mustLogIn ? this.#withoutCredentials(host, listeners) : this.#caller(host, null);
      const identity = { user, isByCertificate: true } as const;
      this.#auditLogin(identity, { by: "HTTP certificate", host, socket });
      return this.#caller(host, identity);
    }
    const outcome = await provenBy(authorization, { authentication, listeners, host });
    if ("kind" in outcome && outcome.kind === "unavailable")
      return serviceUnavailable(`${outcome.why}; retry the request`);
    this.#auditLogin(outcome, { by: BEARER.test(authorization) ? "HTTP Bearer" : "HTTP Basic", host, socket });
    return "kind" in outcome ? unauthenticated(listeners) : this.#caller(host, outcome);
  }

  #withoutCredentials(host: string, listeners: readonly ListenerLogins[]): ApiError {
    const needs =
      schemesOf(listeners)
        .map(({ what }) => what)
        .join(", or ") || "a client certificate that names a user";
    this.#missing.report("httpCredentials", { listener: HTTP_LISTENER, host, needs });
    return unauthenticated(listeners);
  }

  /** Writes a login to the audit log, and a failure also to the log. */
  #auditLogin(outcome: Identity | Failed, { by, host, socket }: { by: string; host: string; socket: Socket }): void {
    const { user } = outcome;
    const principal = user === undefined ? "unknown" : principalOf(user);
    if ("kind" in outcome) {
      const fields = { remote: socket.remoteAddress, ...(user !== undefined && { principal }), why: outcome.why };
      this.#logger.warn("HTTP API authentication failed", fields);
      return this.#audit.login({ principal, host }, { by, refusal: outcome.why });
    }
    if (this.#lastUsers.get(socket) === outcome.user) return;
    this.#lastUsers.set(socket, outcome.user);
    this.#audit.login({ principal, host }, { by, refusal: null });
  }

  #caller(host: string, proven: Identity | null): Caller {
    const { access, authentication } = this.#rules;
    const principal = proven === null ? ANONYMOUS : principalOf(proven.user);
    const groups = proven !== null && "groups" in proven ? proven.groups : undefined;
    const identity = { principal, groups, host };
    const client = access === null ? null : new Client(access, identity);
    // A stream may outlive its user's password.
    const isKnown = (): boolean =>
      proven === null || "isByCertificate" in proven || authentication?.isCurrent(proven) === true;
    return {
      user: principal.slice(principalOf("").length),
      identity,
      may: (operation, type, name) => isKnown() && (client === null || client.may(operation, type, name, API)),
      sees: (operation, type, name) => isKnown() && (client === null || client.sees(operation, type, name)),
    };
  }
}

const USERS_NOT_LOADED = serviceUnavailable("this broker has not loaded its users yet; try another broker");

const PASSWORDS_OFF: Failed = { kind: "failed", why: "no listener available to this client accepts passwords" };

/** Authenticates the header's sender. @param listeners  those whose client certificate settings the client meets. */
async function provenBy(
  header: string,
  {
    authentication,
    listeners,
    host,
  }: { authentication: Authentication; listeners: readonly ListenerLogins[]; host: string },
): Promise<Proven | Failed | Unavailable> {
  const [, token] = BEARER.exec(header) ?? [];
  if (token !== undefined)
    return authentication.checkToken(
      token,
      listeners.flatMap(({ issuers }) => issuers),
    );
  const [user, password] = credentialsIn(header);
  if (user === "") return MALFORMED;
  const mechanisms = passwordMechanismsOf(listeners);
  if (mechanisms.length === 0) return PASSWORDS_OFF;
  const proven = await authentication.checkPassword({ user, password, host, mechanisms });
  if (proven === "crowded") return TOO_MANY_LOGINS;
  if (proven !== null) return proven;
  return authentication.knows(user) ? { ...WRONG_PASSWORD, user } : WRONG_PASSWORD;
}

/** Both are empty when the header has no credentials. */
function credentialsIn(header: string): [string, string] {
  const text = Buffer.from(BASIC.exec(header)?.[1] ?? "", "base64").toString("utf8");
  const colon = text.indexOf(":");
  return colon < 0 ? ["", ""] : [text.slice(0, colon), text.slice(colon + 1)];
}

const BASIC_SCHEME = {
  challenge: 'Basic realm="Tidemark", charset="UTF-8"',
  what: "a user name and password (HTTP Basic)",
};
const BEARER_SCHEME = { challenge: 'Bearer realm="Tidemark"', what: "a bearer token" };

const schemesOf = (listeners: readonly ListenerLogins[]): (typeof BASIC_SCHEME)[] => [
  ...(passwordMechanismsOf(listeners).length > 0 ? [BASIC_SCHEME] : []),
  ...(listeners.some(({ issuers }) => issuers.length > 0) ? [BEARER_SCHEME] : []),
];

/** Offers only the schemes that these listeners accept. */
function unauthenticated(listeners: readonly ListenerLogins[]): ApiError {
  const unauthorized = { status: 401, errorCode: 40101 };
  const schemes = schemesOf(listeners);
  if (schemes.length === 0) {
    return new ApiError(
      unauthorized,
      "authentication required: present a client certificate over HTTPS, as on a Kafka listener",
    );
  }
  return new ApiError(unauthorized, `authenticate with ${schemes.map(({ what }) => what).join(", or ")}`, {
    "www-authenticate": schemes.map(({ challenge }) => challenge).join(", "),
  });
}
