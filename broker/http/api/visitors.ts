import type { IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import type { Operation, ResourceType } from "#contract/acls.ts";
import { principalOf } from "#contract/users.ts";
import { type AccessControl, ANONYMOUS, Client } from "../../security/access-control.ts";
import type { BrokerContext } from "../../context/context.ts";
import type { Authentication, ListenerLogins } from "../../security/authentication.ts";
import { plainAddress } from "../../security/host.ts";
import { listenersOpenTo, type PresentedCertificate, passwordMechanismsOf } from "../../security/http-logins.ts";
import {
  CROWDED,
  type Failed,
  MALFORMED,
  type Proven,
  type Unavailable,
  WRONG_PASSWORD,
} from "../../security/login.ts";
import { Refusal, tryAgain } from "./refusal.ts";

/** Name of this API in the log of what clients were refused. */
const API = "HTTP";
const BASIC = /^Basic +([A-Za-z0-9+/=]+) *$/i;
const BEARER = /^Bearer +([\w.-]+) *$/i;

/** Who sent one request, for as long as its answer takes. */
export interface Visitor {
  /** Its name, for quotas. */
  readonly user: string;
  /** Whether it may do what it asks for. A refusal is logged. */
  may(operation: Operation, type: ResourceType, name: string): boolean;
  /** The same of what it did not ask for by name, and of what it goes on doing. Nobody hears of it. */
  sees(operation: Operation, type: ResourceType, name: string): boolean;
}

/** On pages that tell nothing. */
export const ANYBODY: Visitor = { user: "", may: () => false, sees: () => false };

export interface VisitorRules {
  /** Null: nobody has a name here. */
  readonly authentication: Authentication | null;
  /** Null: everybody may do everything. */
  readonly access: AccessControl | null;
  /** Every listener asks who its clients are, and so does this API. */
  readonly mustLogIn: boolean;
  /** The verified client certificate of a connection. If omitted, no connection has one. */
  readonly certificateOf?: (socket: Socket) => PresentedCertificate | null;
}

/** A certificate names its user for as long as the connection lasts. */
type Identity = Proven | { readonly user: string; readonly isByCertificate: true };

/** Names come with each request (RFC 7617, RFC 6750): users and their rights are those of the Kafka listeners. */
export class Visitors {
  readonly #rules: VisitorRules;
  readonly #audit: BrokerContext["audit"];
  /** Who came last by a connection: further requests of the same user are no logins. */
  readonly #lastUsers = new WeakMap<Socket, string>();

  constructor(rules: VisitorRules, audit: BrokerContext["audit"]) {
    this.#rules = rules;
    this.#audit = audit;
  }

  async visitorOf({ headers, socket }: IncomingMessage): Promise<Visitor | Refusal> {
    const { authentication, access, mustLogIn, certificateOf } = this.#rules;
    const host = plainAddress(socket.remoteAddress ?? "");
    if (access?.isReady === false) return UNPREPARED;
    if (authentication === null) return mustLogIn ? notLoggedIn([]) : this.#visitor(host, null);
    const { authorization } = headers;
    const certificate = certificateOf?.(socket) ?? null;
    if (authorization === undefined && certificate === null && !mustLogIn) return this.#visitor(host, null);
    if (!authentication.isReady) return UNPREPARED;
    const listeners = listenersOpenTo(authentication.logins, certificate);
    if (authorization === undefined) {
      const user = certificate && authentication.userOfCertificate(certificate.subject, listeners);
      if (user === null) return mustLogIn ? notLoggedIn(listeners) : this.#visitor(host, null);
      const identity = { user, isByCertificate: true } as const;
      this.#tell(identity, { by: "HTTP certificate", host, socket });
      return this.#visitor(host, identity);
    }
    const outcome = await provenBy(authorization, { authentication, listeners, host });
    if ("kind" in outcome && outcome.kind === "unavailable") return tryAgain(`${outcome.why}; retry the request`);
    this.#tell(outcome, { by: BEARER.test(authorization) ? "HTTP Bearer" : "HTTP Basic", host, socket });
    return "kind" in outcome ? notLoggedIn(listeners) : this.#visitor(host, outcome);
  }

  /** Writes a login into the audit log. */
  #tell(outcome: Identity | Failed, { by, host, socket }: { by: string; host: string; socket: Socket }): void {
    const { user } = outcome;
    const principal = user === undefined ? "unknown" : principalOf(user);
    if ("kind" in outcome) return this.#audit.login({ principal, host }, { by, refusal: outcome.why });
    if (this.#lastUsers.get(socket) === outcome.user) return;
    this.#lastUsers.set(socket, outcome.user);
    this.#audit.login({ principal, host }, { by, refusal: null });
  }

  #visitor(host: string, proven: Identity | null): Visitor {
    const { access, authentication } = this.#rules;
    const principal = proven === null ? ANONYMOUS : principalOf(proven.user);
    const client = access === null ? null : new Client(access, { principal, host });
    // A stream may last longer than its user's password.
    const isKnown = (): boolean =>
      proven === null || "isByCertificate" in proven || authentication?.isCurrent(proven) === true;
    return {
      user: principal.slice(principalOf("").length),
      may: (operation, type, name) => isKnown() && (client === null || client.may(operation, type, name, API)),
      sees: (operation, type, name) => isKnown() && (client === null || client.sees(operation, type, name)),
    };
  }
}

const UNPREPARED = tryAgain("this broker has not loaded its users yet; try another broker");

const PASSWORDS_OFF: Failed = { kind: "failed", why: "no listener accepts a password from this client" };

/** Who has sent that header. @param listeners  those whose client certificate settings the client meets. */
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
    return authentication.issuers.check(
      token,
      listeners.flatMap(({ issuers }) => issuers),
    );
  const [user, password] = credentialsIn(header);
  if (user === "") return MALFORMED;
  const mechanisms = passwordMechanismsOf(listeners);
  if (mechanisms.length === 0) return PASSWORDS_OFF;
  const proven = await authentication.checkPassword({ user, password, host, mechanisms });
  if (proven === "crowded") return CROWDED;
  if (proven !== null) return proven;
  return authentication.knows(user) ? { ...WRONG_PASSWORD, user } : WRONG_PASSWORD;
}

/** Both empty when there are none. */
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

/** Offers only the schemes that these listeners accept. */
function notLoggedIn(listeners: readonly ListenerLogins[]): Refusal {
  const unauthorized = { status: 401, errorCode: 40101 };
  const schemes = [
    ...(passwordMechanismsOf(listeners).length > 0 ? [BASIC_SCHEME] : []),
    ...(listeners.some(({ issuers }) => issuers.length > 0) ? [BEARER_SCHEME] : []),
  ];
  if (schemes.length === 0) {
    return new Refusal(
      unauthorized,
      "authentication required: present a client certificate over HTTPS, as on a Kafka listener",
    );
  }
  return new Refusal(unauthorized, `authenticate with ${schemes.map(({ what }) => what).join(", or ")}`, {
    "www-authenticate": schemes.map(({ challenge }) => challenge).join(", "),
  });
}
