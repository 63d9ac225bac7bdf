import type { Agent, IncomingMessage } from "node:http";
import type { Clock } from "#base/clock.ts";
import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import { isObject, list, nullable, object, optional, parseJson, text, whole } from "#base/shape.ts";
import { MEBIBYTE, SCHEMA_BYTES_MAX } from "#schemas/limits.ts";
import {
  type Reference,
  type RegisteredSchema,
  type SchemaRequest,
  type SchemaResponse,
  withReferences,
} from "./registered-schema.ts";
import type { RegistrySettings } from "./registry-settings.ts";

/** For a schema together with its references. */
const TIMEOUT_MS = 5000;

const isSchemaResponse = object({
  schema: text,
  subject: optional(nullable(text)),
  schemaType: optional(nullable(text)),
  references: optional(nullable(list(object({ name: optional(nullable(text)), subject: text, version: whole(-1) })))),
});

/**
 * Requests a schema by its id or GUID, and its references. Connects only to the registry's own address: it uses no
 * proxy and follows no redirect.
 * @throws TidemarkError with a message that names the schema, and neither credentials nor the registry's address.
 */
export async function fetchSchema(
  request: SchemaRequest,
  { settings, clock }: { readonly settings: RegistrySettings; readonly clock: Pick<Clock, "after"> },
): Promise<RegisteredSchema> {
  const download = new Download(settings);
  const timeout = Promise.withResolvers<never>();
  const timer = clock.after(TIMEOUT_MS, () => {
    timeout.reject(new TidemarkError("PEER_UNREACHABLE", `the registry did not respond in ${TIMEOUT_MS / 1000} s`));
  });
  try {
    return await Promise.race([download.withReferences(request), timeout.promise]);
  } catch (cause) {
    if (!isTidemarkError(cause)) throw cause;
    throw new TidemarkError(cause.code, `cannot load schema ${request.id}: ${cause.message}`, { cause });
  } finally {
    timer.cancel();
    download.close();
  }
}

const malformed = (problem: string): TidemarkError => new TidemarkError("PEER_MALFORMED", problem);

/** The requests for one schema. They share their connections and the limit on size. */
class Download {
  readonly #settings: RegistrySettings;
  readonly #url: URL;
  /** Loaded here, because an import would cost memory in every process that has no registry. */
  readonly #http: typeof import("node:http") | typeof import("node:https");
  readonly #agent: Agent;
  readonly #abort = new AbortController();
  #receivedBytes = 0;

  constructor(settings: RegistrySettings) {
    this.#settings = settings;
    this.#url = new URL(settings.url);
    const isHttps = this.#url.protocol === "https:";
    this.#http = isHttps ? process.getBuiltinModule("node:https") : process.getBuiltinModule("node:http");
    const trust = settings.ca === null ? {} : { ca: settings.ca };
    this.#agent = new this.#http.Agent({ keepAlive: true, ...trust });
  }

  close(): void {
    this.#abort.abort();
    this.#agent.destroy();
  }

  async withReferences(request: SchemaRequest): Promise<RegisteredSchema> {
    return await withReferences(await this.#root(request), (reference) => this.#version(reference));
  }

  async #root({ id, subject }: SchemaRequest): Promise<SchemaResponse> {
    if (typeof id === "string") return await this.#get(`/schemas/guids/${id}`, "it");
    // With another subject name strategy, Confluent's registry falls back to the default context, but others may not.
    return await this.#get(`/schemas/ids/${id}?subject=${encodeURIComponent(subject)}`, "it", `/schemas/ids/${id}`);
  }

  async #version({ subject, version }: Reference): Promise<SchemaResponse> {
    // A server would resolve these as steps in the path.
    if (/^\.{0,2}$/.test(subject)) throw malformed(`it references the invalid subject "${subject}"`);
    const path = `/subjects/${encodeURIComponent(subject.toWellFormed())}/versions/${version < 0 ? "latest" : version}`;
    return await this.#get(`${path}?deleted=true`, `version ${version} of the referenced subject ${subject}`);
  }

  /**
   * @param what  Names the schema in messages.
   * @param fallback  Is requested if `path` is not found.
   */
  async #get(path: string, what: string, fallback?: string): Promise<SchemaResponse> {
    let body: unknown;
    try {
      const response = await this.#request(path);
      if (response.statusCode === 404 && fallback !== undefined) return await this.#get(fallback, what);
      if (response.statusCode !== 200) throw statusError(response.statusCode ?? 0, what);
      body = parseJson(await this.#body(response));
    } catch (cause) {
      if (isTidemarkError(cause)) throw cause;
      const code = isObject(cause) && typeof cause["code"] === "string" ? cause["code"] : "connection failed";
      const problem = /CERT|SIGNATURE|TLS|SSL|EPROTO/.test(code)
        ? "TLS to the registry failed"
        : "the registry is unreachable";
      throw new TidemarkError("PEER_UNREACHABLE", `${problem} (${code})`, { cause });
    }
    if (!isSchemaResponse(body)) throw malformed("the registry's response is not a schema; check the registry's URL");
    return body as SchemaResponse;
  }

  #request(path: string): Promise<IncomingMessage> {
    const { authorization } = this.#settings;
    const options = {
      path: `${this.#url.pathname.replace(/\/$/, "")}${path}`,
      agent: this.#agent,
      signal: this.#abort.signal,
      headers: {
        accept: "application/vnd.schemaregistry.v1+json, application/json",
        "user-agent": "tidemark",
        ...(authorization === null ? {} : { authorization }),
      },
    };
    return new Promise((resolve, reject) => void this.#http.get(this.#url, options, resolve).on("error", reject));
  }

  async #body(response: IncomingMessage): Promise<string> {
    const chunks: Buffer[] = [];
    for await (const chunk of response as AsyncIterable<Buffer>) {
      this.#receivedBytes += chunk.length;
      if (this.#receivedBytes > SCHEMA_BYTES_MAX) {
        throw malformed(`it is larger than ${SCHEMA_BYTES_MAX / MEBIBYTE} MiB, including its references`);
      }
      chunks.push(chunk);
    }
    return Buffer.concat(chunks).toString();
  }
}

/** The body is not quoted: a proxy's error page may repeat the request's headers. */
function statusError(status: number, what: string): TidemarkError {
  let problem = "the registry responded with an error";
  if (status === 404) problem = `the registry does not have ${what}`;
  else if (status === 401) problem = "the registry requires valid credentials";
  else if (status === 403) problem = "the registry denied access";
  else if (status >= 300 && status < 400) problem = "the registry responded with a redirect, which is not followed";
  return new TidemarkError("REFUSED", `${problem} (HTTP ${status})`);
}
