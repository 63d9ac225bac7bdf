import type { Agent, IncomingMessage } from "node:http";
import type { ConnectionOptions } from "node:tls";
import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import { isObject } from "#base/shape.ts";
import type { TokenLogin } from "../../security.ts";
import type { RegistrySettings } from "../registry-settings.ts";

const MEDIA_TYPE = "application/vnd.schemaregistry.v1+json";
/** How a TLS port of Tidemark, nginx or a Go server responds to a plaintext request. */
const HTTPS_ONLY = /accepts https only|to (an )?HTTPS (port|server)/;

export interface RegistryEndpoint extends RegistrySettings {
  /** Further TLS options, such as a client certificate. */
  readonly tls?: ConnectionOptions | undefined;
  /** Supplies a bearer token for each request, unless `authorization` is set. */
  readonly token?: TokenLogin["token"] | undefined;
}

export interface HttpRequest {
  readonly method: "GET" | "POST" | "PUT" | "DELETE";
  /** Below the registry's URL, with the query. */
  readonly path: string;
  readonly body?: object | undefined;
  /** Called with the size of each part of the response. It throws to end a response that is too large. */
  readonly onBytes: (sizeBytes: number) => void;
  readonly signal?: AbortSignal;
}

/** Connections to one address of a schema registry. It uses no proxy and follows no redirect. */
export class RegistryHttp {
  #authorization: string | null;
  readonly #token: RegistryEndpoint["token"];
  readonly #url: URL;
  /** Loaded here, because an import would cost memory in every process that has no registry. */
  readonly #http: typeof import("node:http") | typeof import("node:https");
  readonly #agent: Agent;

  constructor({ url, authorization, token, ca, tls }: RegistryEndpoint) {
    this.#authorization = authorization;
    this.#token = authorization === null ? token : undefined;
    this.#url = new URL(url);
    const isHttps = this.#url.protocol === "https:";
    this.#http = isHttps ? process.getBuiltinModule("node:https") : process.getBuiltinModule("node:http");
    this.#agent = new this.#http.Agent({ keepAlive: true, ...tls, ...(ca === null ? {} : { ca }) });
  }

  /** The Authorization header of the latest request. */
  get authorization(): string | null {
    return this.#authorization;
  }

  /** Also ends the requests in progress. */
  close(): void {
    this.#agent.destroy();
  }

  /** @throws TidemarkError PEER_UNREACHABLE, which names neither credentials nor the address. */
  async send(request: HttpRequest): Promise<{ readonly status: number; readonly text: string }> {
    if (this.#token !== undefined) this.#authorization = `Bearer ${await this.#token().catch(throwAsUnreachable)}`;
    try {
      const response = await this.#open(request);
      const chunks: Buffer[] = [];
      for await (const chunk of response as AsyncIterable<Buffer>) {
        request.onBytes(chunk.length);
        chunks.push(chunk);
      }
      return { status: response.statusCode ?? 0, text: Buffer.concat(chunks).toString() };
    } catch (cause) {
      if (isTidemarkError(cause)) throw cause;
      const code = isObject(cause) && typeof cause["code"] === "string" ? cause["code"] : "connection failed";
      const problem = /CERT|SIGNATURE|TLS|SSL|EPROTO/.test(code)
        ? "TLS to the registry failed"
        : "the registry is unreachable";
      throw new TidemarkError("PEER_UNREACHABLE", `${problem} (${code})`, { cause });
    }
  }

  #open({ method, path, body, signal }: HttpRequest): Promise<IncomingMessage> {
    const authorization = this.#authorization;
    const options = {
      method,
      path: `${this.#url.pathname.replace(/\/$/, "")}${path}`,
      agent: this.#agent,
      ...(signal && { signal }),
      headers: {
        accept: `${MEDIA_TYPE}, application/json`,
        "user-agent": "tidemark",
        ...(body && { "content-type": MEDIA_TYPE }),
        ...(authorization === null ? {} : { authorization }),
      },
    };
    return new Promise((resolve, reject) => {
      const sent = this.#http.request(this.#url, options, resolve).on("error", reject);
      sent.end(body && JSON.stringify(body));
    });
  }
}

function throwAsUnreachable(cause: Error): never {
  throw isTidemarkError(cause) ? cause : new TidemarkError("PEER_UNREACHABLE", cause.message, { cause });
}

/** Describes an HTTP status. The body is not quoted: a proxy's error page may repeat the request's headers. */
export function statusProblem({ status, text }: { readonly status: number; readonly text: string }): string {
  if (status === 400 && HTTPS_ONLY.test(text)) return "the registry requires TLS; change its URL to https://";
  if (status === 401) return "the registry requires valid credentials";
  if (status === 403) return "the registry denied access";
  if (status >= 300 && status < 400) return "the registry responded with a redirect, which is not followed";
  return "the registry responded with an error";
}
