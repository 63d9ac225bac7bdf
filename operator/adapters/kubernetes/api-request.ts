export interface ApiRequest {
  readonly method: "GET" | "POST" | "PUT" | "PATCH" | "DELETE";
  /** With its query. */
  readonly path: string;
  readonly body?: unknown;
  /** Of the body; JSON when absent. */
  readonly contentType?: string;
  /** Types of the answer; JSON when absent. */
  readonly accept?: string;
  readonly timeoutMs: number;
  /** A larger body is not read to its end: the answer has `isTooLarge`. */
  readonly bytesMax?: number;
  /** With status 200, the body is returned as a string, as for a pod's log. */
  readonly isText?: boolean;
}

/** `status` 0: no answer, or half of one; then `body` is null. */
export interface ApiAnswer {
  readonly status: number;
  readonly body: unknown;
  /** One line: the API server's own words where it had any. */
  readonly message: string;
  /** Of the body's text, where there is a body. */
  readonly sizeBytes?: number;
  readonly isTooLarge?: boolean;
}

export interface Requester {
  /** Never rejects. */
  request(request: ApiRequest): Promise<ApiAnswer>;
}

export const noAnswer = (message: string): ApiAnswer => ({ status: 0, body: null, message });

/**
 * The API server answers every success with an object. Without one a proxy answered in its place, or the answer was cut
 * off: what became of the request is not known.
 */
export function answerOf(status: number, text: string): ApiAnswer {
  let body: unknown = null;
  try {
    body = parsedJson(text);
  } catch {
    // Told in the message.
  }
  const isSuccess = status >= 200 && status < 300;
  if (typeof body !== "object" || body === null) {
    const words = text.slice(0, 300).replaceAll("\n", " ");
    const message = isSuccess ? `the response is not from the API server: ${words}` : words;
    return { status: isSuccess ? 0 : status, body: null, message };
  }
  const message = (body as { message?: unknown }).message;
  return { status, body, message: typeof message === "string" ? message : `status ${status}`, sizeBytes: text.length };
}

export const LONG_NUMBER = /[:,[]\s*-?\d{16}/;

/** JSON in which whole numbers above 2^53, which would be others as numbers here, stay the text that they are. */
export function parsedJson(text: string): unknown {
  if (!LONG_NUMBER.test(text)) return JSON.parse(text);
  const exact = (_: string, value: unknown, { source = "" }: { source?: string }): unknown =>
    typeof value === "number" && Number.isInteger(value) && !Number.isSafeInteger(value) ? source : value;
  return JSON.parse(text, exact as (this: unknown, key: string, value: unknown) => unknown);
}
