import type { Clock } from "#base/clock.ts";
import { type Check, object, oneOf, text } from "#base/shape.ts";
import { isAuthenticationFailure, reasonOf } from "../../../client/errors.ts";
import { KafkaClient } from "../../../client/kafka-client.ts";
import type { ClientSecurity } from "../../../client/security.ts";
import { isProblemError, ProblemError } from "../../api/problem.ts";
import type { Credentials, LoginMethod, OidcAttempt, OidcResponse } from "../../api/session.ts";
import { anyOf, textUpTo } from "../input-checks.ts";
import type { OidcClient } from "../oidc/oidc-client.ts";
import type { ConsoleOptions } from "../options.ts";
import type { AddressTokens } from "./address-tokens.ts";
import { expiryOf, groupsOf, type Identity, principalFor, type TokenNaming } from "./identity.ts";
import { type LoginSource, LoginLimits } from "./login-limits.ts";
import { digestOf, newSecret } from "./secrets.ts";
import { rejectionOf, tokenProblem } from "./token-problems.ts";

const CLIENT_ID = "tidemark-console";
/** Covers the pause with which a broker responds to wrong credentials. */
const LOGIN_TIMEOUT_MS = 10_000;

const WRONG_PASSWORD = "the user name or the password is wrong";
const WRONG_TOKEN = "the broker rejected the token; it may have expired, and the broker's log has the reason";
const WRONG_KIND = "the console does not accept this kind of login; reload the page";
const OPAQUE_TOKEN =
  "the issuer's access token is not a JWT; set spec.console.oidc.token to Id, or request a scope of your own API";

export const isCredentials: Check = anyOf(
  object({ kind: oneOf("address", "token"), token: text }),
  object({ kind: oneOf("oidc"), secret: textUpTo(1024), query: text }),
  object({ kind: oneOf("password"), username: textUpTo(1024), password: textUpTo(4096) }),
  object({ kind: oneOf("anonymous") }),
);

const invalid = (message: string): ProblemError => new ProblemError({ kind: "invalid", message });

type Sasl = NonNullable<ClientSecurity["sasl"]>;

interface Parts {
  readonly clock: Clock;
  readonly tokens: AddressTokens;
  readonly oidc: OidcClient | null;
}

/** Turns what a browser presents into Kafka credentials. */
export class Logins {
  readonly #options: ConsoleOptions;
  readonly #tokens: AddressTokens;
  readonly #limits: LoginLimits;
  readonly #oidc: OidcClient | null;
  readonly #salt = newSecret();

  constructor(options: ConsoleOptions, { clock, tokens, oidc }: Parts) {
    this.#options = options;
    this.#tokens = tokens;
    this.#oidc = oidc;
    this.#limits = new LoginLimits(clock);
  }

  get method(): LoginMethod {
    const { authentication } = this.#options;
    if (authentication.kind === "address") return { kind: "address", command: authentication.renewCommand };
    if (authentication.kind === "anonymous") return { kind: "anonymous" };
    const { passwordMechanism, acceptsToken, oidc } = authentication;
    return {
      kind: "credentials",
      acceptsPassword: passwordMechanism !== null,
      acceptsToken,
      ...(oidc && { oidcUrl: oidc.url }),
    };
  }

  /** @throws ProblemError */
  startOidc(): Promise<OidcAttempt> {
    if (this.#oidc === null) throw invalid(WRONG_KIND);
    return this.#oidc.start();
  }

  /** For credentials that were accepted; null if their kind has no limit on failed logins. */
  browserCookieFor(credentials: Credentials): string | null {
    if (credentials.kind === "password") return this.#limits.cookieFor(credentials.username);
    return credentials.kind === "token" || credentials.kind === "oidc" ? this.#limits.cookieFor(null) : null;
  }

  /** @throws ProblemError */
  async verify(credentials: Credentials, source: LoginSource): Promise<Identity> {
    const { authentication } = this.#options;
    if (authentication.kind === "anonymous" && credentials.kind === "anonymous") return this.#ownIdentity();
    if (authentication.kind === "address" && credentials.kind === "address") {
      if (this.#tokens.redeem(credentials.token)) return this.#ownIdentity();
      const message = "this address was already used, or the console has restarted; print a new address";
      throw new ProblemError({ kind: "denied", message, command: authentication.renewCommand });
    }
    if (authentication.kind === "credentials") {
      const { passwordMechanism: mechanism, acceptsToken } = authentication;
      if (credentials.kind === "password" && mechanism !== null) {
        const { username, password } = credentials;
        if (username === "" || password === "") throw invalid("enter a user name and a password");
        // NUL separates the fields of SASL/PLAIN.
        if (`${username}${password}`.includes("\0")) throw invalid("user name and password must not contain NUL");
        const security = await this.#authenticate({ mechanism, username, password }, source, WRONG_PASSWORD);
        const principal = await principalFor(security);
        return { key: this.#keyOf(username, password), principal, security, expiresAtMs: null };
      }
      if (credentials.kind === "token" && acceptsToken) return this.#verifyToken(credentials, source, authentication);
      if (credentials.kind === "oidc") return this.#verifyOidc(credentials, source, authentication);
    }
    throw invalid(WRONG_KIND);
  }

  #keyOf(...secrets: string[]): string {
    return digestOf(JSON.stringify([this.#salt, ...secrets]));
  }

  async #ownIdentity(): Promise<Identity> {
    const security = { clientId: CLIENT_ID, ...this.#options.access.security };
    return { key: "", principal: await principalFor(security), security, expiresAtMs: null };
  }

  async #verifyToken(given: { token: string }, source: LoginSource, naming: TokenNaming): Promise<Identity> {
    const token = given.token.trim().replace(/^Bearer +/i, "");
    const problem = tokenProblem(token);
    if (problem !== null) throw invalid(problem);
    const sasl = { mechanism: "OAUTHBEARER", token: async () => token, extensions: {} } as const;
    const security = await this.#authenticate(sasl, source, WRONG_TOKEN);
    const principal = await principalFor(security, naming);
    const groups = (): string[] => groupsOf(token, naming);
    return { key: this.#keyOf(token), principal, groups, security, expiresAtMs: expiryOf(token) };
  }

  async #verifyOidc(response: OidcResponse, source: LoginSource, naming: TokenNaming): Promise<Identity> {
    const oidc = this.#oidc;
    if (oidc === null) throw invalid(WRONG_KIND);
    const discount = this.#limits.attempt(source, null);
    const token = await oidc.redeem(response).catch((error: unknown) => {
      if (isProblemError(error) && error.problem.kind === "unavailable") discount();
      throw error;
    });
    discount();
    const expiresAtMs = expiryOf(token.current);
    const problem = expiresAtMs === null ? OPAQUE_TOKEN : tokenProblem(token.current);
    if (problem !== null) throw invalid(problem);
    const sasl = { mechanism: "OAUTHBEARER", token: async () => token.current, extensions: {} } as const;
    const rejection = rejectionOf(token.current, oidc.options, naming.usernameClaim);
    const security = await this.#authenticate(sasl, source, rejection);
    const principal = await principalFor(security, naming);
    const groups = (): string[] => groupsOf(token.current, naming);
    // The connections outlive each token, and no other session shares them.
    return { key: newSecret(), principal, groups, security, expiresAtMs, renewal: token };
  }

  /**
   * Always on a new connection: an open one would not show that a password has changed.
   * @param rejection  The message if the broker rejects the credentials.
   */
  async #authenticate(sasl: Sasl, source: LoginSource, rejection: string): Promise<ClientSecurity> {
    const { access, logger } = this.#options;
    const username = sasl.mechanism === "OAUTHBEARER" ? null : sasl.username;
    const discount = this.#limits.attempt(source, username);
    const { tls } = access.security;
    const security = { ...(tls === undefined ? {} : { tls }), sasl, clientId: CLIENT_ID };
    const timeouts = { connectTimeoutMs: LOGIN_TIMEOUT_MS, requestTimeoutMs: LOGIN_TIMEOUT_MS };
    const kafka = new KafkaClient({ ...access, security }, { clientId: CLIENT_ID, ...timeouts });
    try {
      await kafka.anyConnection();
      discount();
      return security;
    } catch (error) {
      if (isAuthenticationFailure(error)) {
        logger.warn("login rejected", { mechanism: sasl.mechanism, address: source.address });
        throw new ProblemError({ kind: "denied", message: rejection });
      }
      discount();
      // The reason may name internal addresses, and the client is not authenticated.
      logger.warn("verifying a login failed", { reason: reasonOf(error) });
      const message = "no broker could verify the login; retry, or see the console's log";
      throw new ProblemError({ kind: "unavailable", message });
    } finally {
      kafka.close();
    }
  }
}
