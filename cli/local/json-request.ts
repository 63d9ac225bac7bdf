import { ask } from "#adapters/http-question.ts";
import type { Credentials } from "#adapters/tls/credentials.ts";
import { parseJson } from "#base/shape.ts";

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
  if ("errorCode" in reply) return null;
  const value = parseJson(reply.text);
  if (value !== undefined) return { status: reply.status, body: value };
  return reply.status >= 400 ? { status: reply.status, body: reply.text } : null;
}
