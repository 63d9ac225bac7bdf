import { ask } from "#adapters/http-question.ts";
import type { Credentials } from "#adapters/tls/credentials.ts";

const BODY_BYTES_MAX = 256 * 1024 * 1024;

/** JsonResponse of a process on this machine; null when it does not answer in time, or not in JSON. */
interface JsonResponse {
  readonly status: number;
  readonly body: unknown;
}

/** One JSON request to an HTTP server on this machine: GET without a `body`, else POST. */
export async function requestJson(
  url: string,
  options: { timeoutMs: number; token?: string; body?: unknown; credentials?: Credentials | null },
): Promise<JsonResponse | null> {
  const { hostname, port, pathname, search } = new URL(url);
  const { timeoutMs, token = "", body, credentials = null } = options;
  const text = body === undefined ? null : JSON.stringify(body);
  const method = text === null ? "GET" : "POST";
  const address = { host: hostname.replace(/^\[(.*)\]$/, "$1"), port: Number(port) };
  const question = { method, path: pathname + search, body: text, timeoutMs, token } as const;
  const reply = await ask(address, question, { credentials, bytesMax: BODY_BYTES_MAX });
  return "errorCode" in reply ? null : parse(reply.status, reply.text);
}

function parse(status: number, text: string): JsonResponse | null {
  try {
    return { status, body: JSON.parse(text) as unknown };
  } catch {
    return status >= 400 ? { status, body: text } : null;
  }
}
