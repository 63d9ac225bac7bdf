import type { Api } from "./api.ts";
import { Reader } from "./reader.ts";
import type { Draft, Infer, Shape } from "./schema.ts";
import { Scratch, Writer } from "./writer.ts";

/** Every request and response begins with its size, which does not count these bytes. */
export const SIZE_BYTES = 4;
/** The response header of ApiVersions never has tagged fields, so that every client can read a refusal (KIP-511). */
const API_VERSIONS_KEY = 18;

/** The part of a request's header that is the same in all versions. */
export interface RequestStart {
  readonly apiKey: number;
  readonly apiVersion: number;
  readonly correlationId: number;
}

export interface RequestHeader extends RequestStart {
  /** Null or "" when the client has no name. */
  readonly clientId: string | null;
}

interface Flexibility {
  isFlexible(version: number): boolean;
}

/** Reads the first eight bytes of a request. They are enough to find its handler, or to refuse it. */
export function readRequestStart(reader: Reader): RequestStart {
  return { apiKey: reader.int16(), apiVersion: reader.int16(), correlationId: reader.int32() };
}

/**
 * Reads the rest of the header: the client id, which is never compact, and the tagged fields of flexible versions,
 * which are skipped. Leaves the reader at the body.
 */
export function readRequestHeaderRest(reader: Reader, start: RequestStart, api: Flexibility): RequestHeader {
  const clientId = reader.nullableString();
  if (api.isFlexible(start.apiVersion)) reader.skipTags();
  return { apiKey: start.apiKey, apiVersion: start.apiVersion, correlationId: start.correlationId, clientId };
}

/** Reads a whole request of a known API, without its size. */
export function decodeRequest<Q extends Shape, S extends Shape>(
  api: Api<Q, S>,
  frame: Uint8Array,
): { header: RequestHeader; body: Infer<Q> } {
  const reader = new Reader(frame);
  const start = readRequestStart(reader);
  const header = readRequestHeaderRest(reader, start, api);
  return { header, body: api.readRequest(reader, start.apiVersion) };
}

/**
 * Writes a response with its size. The chunks have to be sent in order. Record batches of 1 KiB and more are the views
 * that `body` has, not copies.
 */
export const encodeResponse = <Q extends Shape, S extends Shape>(
  api: Api<Q, S>,
  request: { readonly version: number; readonly correlationId: number },
  body: Draft<S>,
): Uint8Array[] => writeResponse(api, request, body).chunks();

/** Responses are encoded synchronously, so they can share it. */
const SCRATCH = new Scratch(32 * 1024);

/** Like `encodeResponse`, for a body that may have file ranges. */
export function writeResponse<Q extends Shape, S extends Shape>(
  api: Api<Q, S>,
  { version, correlationId }: { readonly version: number; readonly correlationId: number },
  body: Draft<S>,
): Writer {
  const writer = new Writer(SCRATCH);
  writer.cutsStrings = true;
  writer.int32(0);
  writer.int32(correlationId);
  if (hasTaggedResponseHeader(api, version)) writer.int8(0);
  api.writeResponse(writer, version, body);
  writer.detach(SCRATCH);
  return sized(writer);
}

/** Writes a request with its size, for a client. */
export function encodeRequest<Q extends Shape, S extends Shape>(
  api: Api<Q, S>,
  header: { readonly version: number; readonly correlationId: number; readonly clientId: string | null },
  body: Draft<Q>,
): Uint8Array[] {
  const writer = new Writer();
  writer.int32(0);
  writer.int16(api.key);
  writer.int16(header.version);
  writer.int32(header.correlationId);
  writer.nullableString(header.clientId);
  if (api.isFlexible(header.version)) writer.int8(0);
  api.writeRequest(writer, header.version, body);
  return sized(writer).chunks();
}

/** The correlation id of a response, without its size. It names the request that is answered. */
export const correlationIdOf = (frame: Uint8Array): number => new Reader(frame).int32();

/** Reads a response without its size, for a client. `elementsMax` replaces the limit that is meant for requests. */
export function decodeResponse<Q extends Shape, S extends Shape>(
  api: Api<Q, S>,
  version: number,
  frame: Uint8Array,
  elementsMax?: number,
): { correlationId: number; body: Infer<S> } {
  const reader = new Reader(frame);
  if (elementsMax !== undefined) reader.elementsLeft = reader.entriesMax = elementsMax;
  const correlationId = reader.int32();
  if (hasTaggedResponseHeader(api, version)) reader.skipTags();
  return { correlationId, body: api.readResponse(reader, version) };
}

/** Chunks in one piece of memory. Copies them, so it is for small messages. */
export const joined = (chunks: readonly Uint8Array[]): Buffer => {
  const [only] = chunks;
  if (chunks.length === 1 && Buffer.isBuffer(only)) return only;
  return Buffer.concat(chunks);
};

const hasTaggedResponseHeader = (api: Flexibility & { readonly key: number }, version: number): boolean =>
  api.key !== API_VERSIONS_KEY && api.isFlexible(version);

function sized(writer: Writer): Writer {
  writer.patchInt32(0, writer.sizeBytes - SIZE_BYTES);
  return writer;
}
