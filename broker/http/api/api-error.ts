import { REGISTRY_OFF } from "#contract/keys/http-keys.ts";

/**
 * An error response in the format of REST Proxy v2: a status, and a body with `error_code` and `message`. A code is the
 * status itself, or five digits that start with it. Source: Confluent REST Proxy API reference, "Errors".
 */
export class ApiError {
  readonly status: number;
  readonly errorCode: number;
  readonly message: string;
  readonly headers: Readonly<Record<string, string>>;

  constructor(
    { status, errorCode = status }: { status: number; errorCode?: number },
    message: string,
    headers: Readonly<Record<string, string>> = {},
  ) {
    this.status = status;
    this.errorCode = errorCode;
    this.message = message;
    this.headers = headers;
  }

  get body(): { readonly error_code: number; readonly message: string } {
    return { error_code: this.errorCode, message: this.message };
  }
}

export const isApiError = (value: unknown): value is ApiError => value instanceof ApiError;

/** Codes of errors within a response, or in a stream that has started. */
export const KAFKA_ERROR = 50002;
export const KAFKA_RETRIABLE_ERROR = 50003;

export const badRequest = (message: string): ApiError => new ApiError({ status: 400 }, message);
export const forbidden = (operation: string, resource: string): ApiError =>
  new ApiError(
    { status: 403, errorCode: 40301 },
    `not authorized: the request requires the ${operation} permission on ${resource}`,
  );
export const permissionRevoked = (): ApiError =>
  new ApiError({ status: 403, errorCode: 40301 }, "not authorized: the permission to read was revoked");
export const noSuchRoute = (): ApiError => new ApiError({ status: 404 }, "HTTP 404 Not Found");
export const recordsOff = (): ApiError =>
  new ApiError({ status: 404 }, "producing and reading over HTTP is off; enable it with spec.http.records");
export const registryOff = (): ApiError => new ApiError({ status: 404 }, REGISTRY_OFF);
export const topicNotFound = (): ApiError => new ApiError({ status: 404, errorCode: 40401 }, "Topic not found.");
export const partitionNotFound = (): ApiError =>
  new ApiError({ status: 404, errorCode: 40402 }, "Partition not found.");
export const methodNotAllowed = (allowed: readonly string[]): ApiError =>
  new ApiError({ status: 405 }, "HTTP 405 Method Not Allowed", { allow: allowed.join(", ") });
export const notAcceptable = (served: string): ApiError =>
  new ApiError({ status: 406 }, `HTTP 406 Not Acceptable: this endpoint returns ${served}`);
export const conflict = (message: string): ApiError => new ApiError({ status: 409 }, message);
export const bodyTooLarge = (bytesMax: number): ApiError =>
  new ApiError({ status: 413 }, `the body is larger than ${bytesMax} bytes; split it into smaller requests`);
export const unsupportedMediaType = (why: string): ApiError =>
  new ApiError({ status: 415 }, `HTTP 415 Unsupported Media Type: ${why}`);
export const unprocessable = (message: string): ApiError => new ApiError({ status: 422 }, message);
/** The client has exceeded a quota. The request had no effect. */
export const overQuota = (waitMs: number): ApiError => {
  const seconds = Math.ceil(waitMs / 1000);
  const says = `quota exceeded; retry in ${seconds} s`;
  return new ApiError({ status: 429 }, says, { "retry-after": String(seconds) });
};
/** The request had no effect, and the client may retry it. */
export const serviceUnavailable = (message: string): ApiError =>
  new ApiError({ status: 503, errorCode: KAFKA_RETRIABLE_ERROR }, message, { "retry-after": "1" });
