/* An OpenID Connect issuer for tests: oidc-provider in this process, over HTTPS on loopback. */
import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import type { IncomingMessage, ServerResponse } from "node:http";
import { createServer, type Server } from "node:https";
import type { AddressInfo } from "node:net";
import Provider, { type Configuration } from "oidc-provider";
import { authorityOf, processFiles } from "#adapters/tls/testing/certificates.ts";

export const AUDIENCE = "kafka";
/** With client credentials, the id is also the token's `sub`. */
export const CLIENT = { id: "tidemark", secret: "secret-of-the-client" } as const;

const HOUR_SECONDS = 3600;
const LOGIN_FORM = `<!doctype html><title>Issuer</title><link rel="icon" href="data:,">
<form><label>Account <input name="account"></label><button>Continue</button></form>`;

interface IssuerOptions {
  /** For the authorization code grant. The port of a loopback address is not compared (RFC 8252, 7.3). */
  readonly redirectUris?: readonly string[];
}

/** Its fields may be changed at any time, and apply to the next request. */
export class TestIssuer {
  /** Further claims, such as `groups`, by `sub`. A person who is not listed cannot log in or refresh. */
  readonly accounts = new Map<string, Record<string, unknown>>();
  /** The `grant_type` of each successful token request. */
  readonly grants: string[] = [];
  /** Every token that was issued, so that tests can search logs for them. */
  readonly tokens: string[] = [];
  audience: string = AUDIENCE;
  tokenLifetimeSeconds = HOUR_SECONDS;
  issuesRefreshTokens = true;
  /** Responds to every request with HTTP 503. */
  isDown = false;
  /** If set, the token endpoint rejects the client's other method, although the metadata lists both. */
  registeredMethod: "basic" | "post" | null = null;
  rejectedMethodCount = 0;
  /** The tokens' `iss`. To a browser, `localhost` is another site than 127.0.0.1. */
  readonly url: string;
  readonly tokenUrl: string;
  /** The CA certificate, as PEM. */
  readonly ca: string;
  readonly #server: Server;
  readonly #provider: Provider;

  static async start(options: IssuerOptions = {}): Promise<TestIssuer> {
    const { chain, key, authorities } = await processFiles(await authorityOf("test issuer"));
    const server = createServer({ cert: chain, key });
    await once(server.listen(0, "127.0.0.1"), "listening");
    return new TestIssuer(server, authorities, options);
  }

  private constructor(server: Server, ca: string, options: IssuerOptions) {
    this.#server = server;
    this.ca = ca;
    this.url = `https://localhost:${(server.address() as AddressInfo).port}`;
    this.tokenUrl = `${this.url}/token`;
    this.#provider = new Provider(this.url, this.#configuration(options));
    this.#provider.on("grant.success", ({ oidc, body }) => {
      this.grants.push(String(oidc.params?.["grant_type"]));
      const response = body as Record<string, string | undefined>;
      this.tokens.push(...["access_token", "id_token", "refresh_token"].flatMap((name) => response[name] ?? []));
    });
    const handle = this.#provider.callback();
    server.on("request", (request, response) => {
      if (this.isDown) response.writeHead(503).end();
      else if (this.#usesOtherMethod(request)) {
        this.rejectedMethodCount++;
        response.writeHead(401, { "content-type": "application/json" }).end('{"error":"invalid_client"}');
      } else if (request.url?.startsWith("/interaction/"))
        this.#logIn(request, response).catch(() => response.destroy());
      else void handle(request, response);
    });
  }

  /** A listener's `authentication.oauth`. */
  get oauth(): { issuer: string; audience: string; jwksUrl: string; authorities: string } {
    return { issuer: this.url, audience: AUDIENCE, jwksUrl: `${this.url}/jwks`, authorities: this.ca };
  }

  async close(): Promise<void> {
    const closed = once(this.#server.close(), "close");
    this.#server.closeAllConnections();
    await closed;
  }

  #usesOtherMethod({ url, headers }: IncomingMessage): boolean {
    const method = headers.authorization === undefined ? "post" : "basic";
    return url === "/token" && (this.registeredMethod ?? method) !== method;
  }

  #configuration({ redirectUris = ["http://127.0.0.1/"] }: IssuerOptions): Configuration {
    const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
    const lifetime = (): number => this.tokenLifetimeSeconds;
    return {
      clients: [
        {
          client_id: CLIENT.id,
          client_secret: CLIENT.secret,
          application_type: "native",
          grant_types: ["authorization_code", "refresh_token", "client_credentials"],
          redirect_uris: [...redirectUris],
        },
      ],
      jwks: { keys: [{ ...privateKey.export({ format: "jwk" }) }] },
      cookies: { keys: ["key of the cookies"] },
      claims: { openid: ["sub", "groups", "email"] },
      pkce: { required: () => true },
      findAccount: (_, sub) =>
        this.accounts.has(sub) ? { accountId: sub, claims: () => ({ sub, ...this.accounts.get(sub) }) } : undefined,
      extraTokenClaims: (_, token) => this.accounts.get("accountId" in token ? token.accountId : CLIENT.id),
      issueRefreshToken: () => this.issuesRefreshTokens,
      // A second use of a refresh token revokes its successor too.
      rotateRefreshToken: true,
      ttl: {
        AccessToken: lifetime,
        ClientCredentials: lifetime,
        IdToken: lifetime,
        Grant: HOUR_SECONDS,
        Interaction: HOUR_SECONDS,
        RefreshToken: HOUR_SECONDS,
        Session: HOUR_SECONDS,
      },
      features: {
        devInteractions: { enabled: false },
        clientCredentials: { enabled: true },
        resourceIndicators: {
          defaultResource: () => "urn:kafka",
          useGrantedResource: () => true,
          getResourceServerInfo: () => ({ scope: "kafka", audience: this.audience, accessTokenFormat: "jwt" }),
        },
      },
    };
  }

  /** Shows a form, which submits `?account=NAME`. There are no passwords. */
  async #logIn(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const provider = this.#provider;
    const accountId = new URL(request.url ?? "", this.url).searchParams.get("account");
    if (accountId === null) return void response.writeHead(200, { "content-type": "text/html" }).end(LOGIN_FORM);
    if (!this.accounts.has(accountId)) {
      const denial = { error: "access_denied", error_description: "no such account" };
      return provider.interactionFinished(request, response, denial);
    }
    const grant = new provider.Grant({ accountId, clientId: CLIENT.id });
    grant.addOIDCScope("openid offline_access");
    grant.addResourceScope("urn:kafka", "kafka");
    const result = { login: { accountId }, consent: { grantId: await grant.save() } };
    return provider.interactionFinished(request, response, result);
  }
}
