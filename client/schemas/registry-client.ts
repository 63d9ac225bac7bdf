import type { Clock } from "#base/clock.ts";
import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import { list, nullable, object, optional, parseJson, text, whole } from "#base/shape.ts";
import { MEBIBYTE, SCHEMA_BYTES_MAX } from "#schemas/limits.ts";
import {
  type Reference,
  type RegisteredSchema,
  type SchemaRequest,
  type SchemaResponse,
  withReferences,
} from "./registered-schema.ts";
import { RegistryHttp, statusProblem } from "./registry/registry-http.ts";
import type { RegistrySettings } from "./registry-settings.ts";
import { type SchemaCatalog, versionText } from "./schema-selection.ts";

/** For a schema together with its references. */
const TIMEOUT_MS = 5000;

const isSchemaResponse = object({
  schema: text,
  subject: optional(nullable(text)),
  schemaType: optional(nullable(text)),
  references: optional(nullable(list(object({ name: optional(nullable(text)), subject: text, version: whole(-1) })))),
});

interface Access {
  readonly settings: RegistrySettings;
  readonly clock: Pick<Clock, "after">;
}

/**
 * Requests a schema by its id or GUID, and its references. Connects only to the registry's own address: it uses no
 * proxy and follows no redirect.
 * @throws TidemarkError with a message that names the schema, and neither credentials nor the registry's address.
 */
export function fetchSchema(request: SchemaRequest, access: Access): Promise<RegisteredSchema> {
  return withDownload(`schema ${request.id}`, access, (download) => download.withReferences(request));
}

export function externalCatalog(access: Access): SchemaCatalog {
  const idOf = (subject: string, version: number | "latest"): Promise<number> =>
    withDownload(versionText(subject, version), access, (download) => download.idOf(subject, version));
  return {
    async select(subject, selector) {
      const id = "id" in selector ? selector.id : await idOf(subject, selector.version);
      return { ...(await fetchSchema({ id, subject, isForEncoding: true }, access)), id };
    },
    hasSubject: (subject) =>
      idOf(subject, "latest").then(
        () => true,
        () => false,
      ),
  };
}

/** @param what  Names the schema in messages. */
async function withDownload<T>(
  what: string,
  { settings, clock }: Access,
  use: (download: Download) => Promise<T>,
): Promise<T> {
  const download = new Download(settings);
  const timeout = Promise.withResolvers<never>();
  const timer = clock.after(TIMEOUT_MS, () => {
    timeout.reject(new TidemarkError("PEER_UNREACHABLE", `the registry did not respond in ${TIMEOUT_MS / 1000} s`));
  });
  try {
    return await Promise.race([use(download), timeout.promise]);
  } catch (cause) {
    if (!isTidemarkError(cause)) throw cause;
    throw new TidemarkError(cause.code, `cannot load ${what}: ${cause.message}`, { cause });
  } finally {
    timer.cancel();
    download.close();
  }
}

const malformed = (problem: string): TidemarkError => new TidemarkError("PEER_MALFORMED", problem);

/** The requests for one schema. They share their connections and the limit on size. */
class Download {
  readonly #http: RegistryHttp;
  readonly #abort = new AbortController();
  #receivedBytes = 0;

  constructor(settings: RegistrySettings) {
    this.#http = new RegistryHttp(settings);
  }

  close(): void {
    this.#abort.abort();
    this.#http.close();
  }

  async withReferences(request: SchemaRequest): Promise<RegisteredSchema> {
    return await withReferences(await this.#root(request), (reference) => this.#version(reference), request);
  }

  async idOf(subject: string, version: number | "latest"): Promise<number> {
    const { id } = await this.#get(`/subjects/${encodeURIComponent(subject.toWellFormed())}/versions/${version}`, "it");
    if (typeof id === "number" && id > 0 && id === (id | 0)) return id;
    throw malformed("the registry's response has no valid schema id");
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
    const onBytes = (sizeBytes: number): void => this.#count(sizeBytes);
    const response = await this.#http.send({ method: "GET", path, onBytes, signal: this.#abort.signal });
    const { status } = response;
    if (status === 404 && fallback !== undefined) return await this.#get(fallback, what);
    if (status !== 200) {
      const problem = status === 404 ? `the registry does not have ${what}` : statusProblem(response);
      throw new TidemarkError("REFUSED", `${problem} (HTTP ${status})`);
    }
    const body = parseJson(response.text);
    if (!isSchemaResponse(body)) throw malformed("the registry's response is not a schema; check the registry's URL");
    return body as SchemaResponse;
  }

  #count(sizeBytes: number): void {
    this.#receivedBytes += sizeBytes;
    if (this.#receivedBytes <= SCHEMA_BYTES_MAX) return;
    throw malformed(`it is larger than ${SCHEMA_BYTES_MAX / MEBIBYTE} MiB, including its references`);
  }
}
