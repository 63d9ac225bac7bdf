import * as openid from "openid-client";
import type { Clock } from "#base/clock.ts";
import type { Logger } from "#base/logging.ts";
import { ProblemError } from "../../api/problem.ts";
import { CALLBACK_PATH, type OidcAttempt, type OidcResponse } from "../../api/session.ts";
import type { OidcOptions } from "../options.ts";
import { digestOf, newSecret } from "../sessions/secrets.ts";
import { failureReason, issuerProblem } from "./issuer-failure.ts";
import { issuerFetch } from "./issuer-fetch.ts";
import { RefreshedToken, type Tokens } from "./refreshed-token.ts";
import { type MethodPreference, TokenEndpoint } from "./token-endpoint.ts";

export const ATTEMPTS_MAX = 10_000;
export const ATTEMPT_LIFETIME_MS = 600_000;
const DISCOVERY_LIFETIME_MS = 300_000;
/** Anyone can start a login, which must not flood a failing issuer or the log. */
export const DISCOVERY_BACKOFF_MS = 1000;
const REQUEST_TIMEOUT_SECONDS = 10;

interface Attempt {
  readonly endpoint: TokenEndpoint;
  readonly checks: openid.AuthorizationCodeGrantChecks;
  readonly endsAtMs: number;
}

interface Ports {
  readonly clock: Clock;
  readonly logger: Logger;
}

/** OpenID Connect's authorization code flow, with PKCE (ADR 85). Only a console with `oidc` loads this file. */
export class OidcClient {
  readonly options: OidcOptions;
  readonly #ports: Ports;
  /** By the digest of the browser's secret, oldest first. */
  readonly #attempts = new Map<string, Attempt>();
  readonly #preference: MethodPreference = { method: "client_secret_post" };
  #discovery: { readonly result: Promise<TokenEndpoint>; readonly endsAtMs: number } | null = null;

  constructor(options: OidcOptions, ports: Ports) {
    this.options = options;
    this.#ports = ports;
  }

  /** @throws ProblemError */
  async start(): Promise<OidcAttempt> {
    const endpoint = await this.#endpoint();
    const checks = { pkceCodeVerifier: newSecret(), expectedState: newSecret(), expectedNonce: newSecret() };
    const url = openid.buildAuthorizationUrl(endpoint.configuration, {
      ...this.options.parameters,
      redirect_uri: this.options.url + CALLBACK_PATH,
      scope: [...new Set(["openid", ...this.options.scopes])].join(" "),
      state: checks.expectedState,
      nonce: checks.expectedNonce,
      code_challenge: digestOf(checks.pkceCodeVerifier),
      code_challenge_method: "S256",
    });
    const nowMs = this.#ports.clock.monotonic();
    for (const [key, { endsAtMs }] of this.#attempts) {
      if (endsAtMs > nowMs && this.#attempts.size < ATTEMPTS_MAX) break;
      this.#attempts.delete(key);
    }
    const secret = newSecret();
    this.#attempts.set(digestOf(secret), { endpoint, checks, endsAtMs: nowMs + ATTEMPT_LIFETIME_MS });
    return { url: url.href, secret };
  }

  /** Ends the attempt, whatever the result. No broker has verified the token yet. @throws ProblemError */
  async redeem({ secret, query }: OidcResponse): Promise<RefreshedToken> {
    const attempt = this.#attempts.get(digestOf(secret));
    this.#attempts.delete(digestOf(secret));
    const callback = new URL(this.options.url + CALLBACK_PATH);
    callback.search = query;
    const isCurrent = attempt !== undefined && attempt.endsAtMs > this.#ports.clock.monotonic();
    if (!isCurrent || callback.searchParams.get("state") !== attempt.checks.expectedState) {
      const message = "this login has expired, or was not started in this tab; log in again";
      throw new ProblemError({ kind: "denied", message });
    }
    const { endpoint, checks } = attempt;
    const response = await endpoint
      .request((configuration) => openid.authorizationCodeGrant(configuration, callback, checks))
      .catch((error: unknown) => this.#fail(error));
    const refresh = async (refreshToken: string): Promise<Tokens> =>
      this.#tokensIn(await endpoint.request((configuration) => openid.refreshTokenGrant(configuration, refreshToken)));
    return new RefreshedToken(this.#tokensIn(response), { ...this.#ports, refresh });
  }

  #tokensIn(response: openid.TokenEndpointResponse): Tokens {
    const token = this.options.token === "Id" ? response.id_token : response.access_token;
    return { token: token ?? "", refreshToken: response.refresh_token ?? null };
  }

  /** Fetched on demand, so that the console starts and accepts passwords while the issuer is down. */
  #endpoint(): Promise<TokenEndpoint> {
    const nowMs = this.#ports.clock.monotonic();
    if (this.#discovery !== null && this.#discovery.endsAtMs > nowMs) return this.#discovery.result;
    const result: Promise<TokenEndpoint> = this.#discover().catch((error: unknown) => {
      this.#discovery = { result, endsAtMs: this.#ports.clock.monotonic() + DISCOVERY_BACKOFF_MS };
      return this.#fail(error);
    });
    this.#discovery = { result, endsAtMs: nowMs + DISCOVERY_LIFETIME_MS };
    return result;
  }

  async #discover(): Promise<TokenEndpoint> {
    const { issuer, clientId } = this.options;
    const configuration = await openid.discovery(new URL(issuer), clientId, undefined, undefined, {
      [openid.customFetch]: issuerFetch(this.options),
      timeout: REQUEST_TIMEOUT_SECONDS,
    });
    // Throws unless the issuer has an authorization endpoint with HTTPS.
    openid.buildAuthorizationUrl(configuration, {});
    return new TokenEndpoint(configuration, this.options, this.#preference);
  }

  #fail(error: unknown): never {
    this.#ports.logger.warn("single sign-on failed", { reason: failureReason(error) });
    throw new ProblemError(issuerProblem(error, this.options));
  }
}
