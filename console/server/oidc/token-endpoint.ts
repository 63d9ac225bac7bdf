import * as openid from "openid-client";
import { isObject } from "#base/shape.ts";
import type { OidcOptions } from "../options.ts";
import { oauthErrorIn } from "./issuer-failure.ts";
import { issuerFetch } from "./issuer-fetch.ts";

const METHODS = { client_secret_post: openid.ClientSecretPost, client_secret_basic: openid.ClientSecretBasic };
type Method = keyof typeof METHODS;

/**
 * The method to try first. It starts as the body, because issuers disagree on how Basic credentials are encoded, and
 * it outlasts a discovery.
 */
export interface MethodPreference {
  method: Method;
}

/** RFC 6749, 5.2. Some issuers send the status without an error code. */
function isClientRejected(error: unknown): boolean {
  // This error is from the callback's query, which anyone can write.
  if (error instanceof openid.AuthorizationResponseError) return false;
  const code = oauthErrorIn(error);
  if (code !== null) return code === "invalid_client" || code === "unauthorized_client";
  return isObject(error) && error["cause"] instanceof Response && error["cause"].status === 401;
}

/**
 * Authenticates the console at the issuer's token endpoint. The issuer's metadata lists all its methods, but it may
 * accept only the one that the client has registered, which the console can learn only by trying.
 */
export class TokenEndpoint {
  /** From the discovery, without the client secret. */
  readonly configuration: openid.Configuration;
  readonly #options: OidcOptions;
  readonly #preference: MethodPreference;

  constructor(configuration: openid.Configuration, options: OidcOptions, preference: MethodPreference) {
    this.configuration = configuration;
    this.#options = options;
    this.#preference = preference;
  }

  /** Repeats the grant with the other method if the issuer rejects the client. Throws the first failure. */
  async request<T>(grant: (configuration: openid.Configuration) => Promise<T>): Promise<T> {
    const secret = this.#options.clientSecret();
    if (secret === null) return await grant(this.#configured(openid.None()));
    const [first, second] = this.#methods();
    try {
      return await grant(this.#configured(METHODS[first](secret)));
    } catch (error) {
      if (second === undefined || !isClientRejected(error)) throw error;
      const response = await grant(this.#configured(METHODS[second](secret))).catch((retryError: unknown) => {
        // The issuer has accepted the client, but the rejected request has used up the authorization code.
        if (oauthErrorIn(retryError) === "invalid_grant") this.#preference.method = second;
        throw error;
      });
      this.#preference.method = second;
      return response;
    }
  }

  /** Basic is the default of OpenID Connect Discovery 1.0, section 3. */
  #methods(): [Method, Method?] {
    const listed = this.configuration.serverMetadata().token_endpoint_auth_methods_supported ?? [];
    if (!listed.includes("client_secret_post")) return ["client_secret_basic"];
    if (!listed.includes("client_secret_basic")) return ["client_secret_post"];
    const { method } = this.#preference;
    return [method, method === "client_secret_post" ? "client_secret_basic" : "client_secret_post"];
  }

  #configured(authentication: openid.ClientAuth): openid.Configuration {
    const { supportsPKCE: _, ...server } = this.configuration.serverMetadata();
    const configuration = new openid.Configuration(server, this.#options.clientId, undefined, authentication);
    configuration[openid.customFetch] = issuerFetch(this.#options);
    configuration.timeout = this.configuration.timeout;
    return configuration;
  }
}
