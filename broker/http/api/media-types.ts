import Negotiator from "negotiator";
import { notAcceptable, type ApiError, unsupportedMediaType } from "./api-error.ts";

/** How keys and values stand in JSON: as JSON, in base64, or as text. */
export type Format = "json" | "binary" | "text";

const V2 = "application/vnd.kafka.v2+json";
/** A type that names no format means binary. Source: REST Proxy API reference, "Content Types". */
const formatsByType: ReadonlyMap<string, Format> = new Map([
  ["application/vnd.kafka.json.v2+json", "json"],
  ["application/vnd.kafka.binary.v2+json", "binary"],
  ["application/vnd.kafka.text.v2+json", "text"],
  [V2, "binary"],
  ["application/vnd.kafka+json", "binary"],
  ["application/json", "binary"],
]);
const EMBEDDED = /application\/vnd\.kafka\.\w+\.v2\+json/gi;
const PARAMETERS_BUT_Q = /;(?!\s*q=)[^;,]*/gi;
const NDJSON_TYPES: ReadonlySet<string> = new Set(["application/x-ndjson", "application/ndjson", "application/jsonl"]);

/** Types of answers, the preferred one first. */
const ANSWER_TYPES = [V2, "application/vnd.kafka+json", "application/json"] as const;

export const REGISTRY_TYPE = "application/vnd.schemaregistry.v1+json";
/** Types of the schema registry's responses, the preferred one first. */
const REGISTRY_TYPES = [REGISTRY_TYPE, "application/vnd.schemaregistry+json", "application/json"];

/** The headers of a request that describe its body. */
export interface BodyHeaders {
  readonly contentType: string | undefined;
  readonly contentEncoding: string | undefined;
}

/** The format of keys and values in a produce request's body. */
export function formatOf(headers: BodyHeaders): Format | ApiError {
  const type = plainType(headers);
  if (typeof type !== "string") return type;
  const format = formatsByType.get(type);
  if (format !== undefined) return format;
  const schema = /^application\/vnd\.kafka\.(avro|protobuf|jsonschema)\.v\d\+json$/.exec(type)?.[1];
  if (schema !== undefined)
    return unsupportedMediaType(`${schema} requires schemas, which are not supported; use ${SERVED}`);
  return unsupportedMediaType(type === "" ? `the content-type header is missing; use ${SERVED}` : `use ${SERVED}`);
}

const SERVED = "application/vnd.kafka.json.v2+json, .binary.v2+json or .text.v2+json";

/** Null when the body is newline-delimited JSON. */
export function ndjsonProblem(headers: BodyHeaders): ApiError | null {
  const type = plainType(headers);
  if (typeof type !== "string") return type;
  return NDJSON_TYPES.has(type) ? null : unsupportedMediaType("use application/x-ndjson");
}

/** Null when the body is JSON without records. */
export function jsonProblem(headers: BodyHeaders): ApiError | null {
  const type = plainType(headers);
  if (typeof type !== "string") return type;
  return formatsByType.has(type) ? null : unsupportedMediaType("use application/json");
}

/** Null when the schema registry accepts the body. A body without a type is read as JSON. */
export function registryBodyProblem(headers: BodyHeaders): ApiError | null {
  const type = plainType(headers);
  if (typeof type !== "string") return type;
  const isAccepted = type === "" || type === "application/octet-stream" || REGISTRY_TYPES.includes(type);
  return isAccepted ? null : unsupportedMediaType(`use ${REGISTRY_TYPE} or application/json`);
}

/** The type without its parameters, in lower case. Refuses charsets and encodings that cannot be read. */
function plainType({ contentType = "", contentEncoding = "identity" }: BodyHeaders): string | ApiError {
  if (contentEncoding.toLowerCase() !== "identity") {
    return unsupportedMediaType(`content-encoding ${contentEncoding} is not supported; send the body uncompressed`);
  }
  const [type = "", ...parameters] = contentType.split(";").map((part) => part.trim().toLowerCase());
  for (const parameter of parameters) {
    const charset = /^charset="?([^"]*)"?$/.exec(parameter)?.[1];
    if (charset !== undefined && charset !== "utf-8" && charset !== "utf8") {
      return unsupportedMediaType(`charset ${charset} is not supported; send UTF-8`);
    }
  }
  return type;
}

/** The first of the `served` types that a request's Accept header allows. They all have the same body. */
export function acceptedOf(accept: string | undefined, served: readonly string[]): string | ApiError {
  if (accept === undefined || accept.trim() === "") return served[0]!;
  // Clients add parameters such as `charset`, which the served types lack and would not match. Some clients put the
  // type of their produce requests into Accept, though responses hold no records.
  const ranges = accept.replace(PARAMETERS_BUT_Q, "").replace(EMBEDDED, V2);
  const allowed = new Negotiator({ headers: { accept: ranges } }).mediaTypes([...served]);
  return served.find((type) => allowed.includes(type)) ?? notAcceptable(served.join(" or "));
}

/** The type of an answer that is no stream. */
export const answerType = (accept: string | undefined): string | ApiError => acceptedOf(accept, ANSWER_TYPES);
export const registryAnswerType = (accept: string | undefined): string | ApiError => acceptedOf(accept, REGISTRY_TYPES);
/** Health checks of both APIs request `/`. */
export const rootAnswerType = (accept: string | undefined): string | ApiError =>
  acceptedOf(accept, [...new Set([...ANSWER_TYPES, ...REGISTRY_TYPES])]);
/** The type of errors, whatever the client accepts. */
export const ERROR_TYPE = V2;
export const NDJSON_TYPE = "application/x-ndjson";
export const EVENTS_TYPE = "text/event-stream";
