import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import { type Check, isObject, parseJson } from "#base/shape.ts";
import { MEBIBYTE } from "#schemas/limits.ts";
import { pause } from "../../retry-budget.ts";
import { type HttpRequest, type RegistryEndpoint, RegistryHttp, statusProblem } from "./registry-http.ts";

/** A broker itself retries for 10 s while the registry has no leader. */
const TIMEOUT_MS = 20_000;
const ROUNDS_MAX = 3;
const RETRY_MS = 250;
const RESPONSE_BYTES_MAX = 64 * MEBIBYTE;
const RETRIABLE_STATUSES: readonly number[] = [429, 502, 503, 504];

export interface RegistryLocation {
  /** Begins every error message. It contains no credentials. */
  readonly name: string;
  /** Addresses of the same registry. The next one is used when one fails. */
  readonly endpoints: readonly RegistryEndpoint[];
}

/** The registry's error response. */
export class RegistryRejection extends TidemarkError {
  readonly status: number;
  /** Confluent's `error_code`; null if the response is not in that form. */
  readonly errorCode: number | null;
  /** The message without the registry's name. */
  readonly reason: string;

  constructor(name: string, { status, errorCode, reason }: Pick<RegistryRejection, "status" | "errorCode" | "reason">) {
    super("REFUSED", `${name}: ${reason}`);
    this.status = status;
    this.errorCode = errorCode;
    this.reason = reason;
  }
}

export const isRejection = (error: unknown): error is RegistryRejection =>
  isTidemarkError(error) && "errorCode" in error;

type Request = Pick<HttpRequest, "method" | "path" | "body">;

/** Sends requests to a registry, and retries them. Every request must be safe to repeat. */
export class RegistrySession {
  readonly name: string;
  readonly #connections: readonly RegistryHttp[];
  #current = 0;
  #isClosed = false;

  constructor({ name, endpoints }: RegistryLocation) {
    this.name = name;
    this.#connections = endpoints.map((endpoint) => new RegistryHttp(endpoint));
  }

  close(): void {
    this.#isClosed = true;
    for (const connection of this.#connections) connection.close();
  }

  /** @throws RegistryRejection; TidemarkError PEER_UNREACHABLE, or PEER_MALFORMED if the body fails `isExpected`. */
  async request<Body>(request: Request, isExpected: Check): Promise<Body> {
    const { status, text } = await this.#sendWithRetries(request);
    const body = parseJson(text);
    if (status < 200 || status >= 300) throw this.#rejection({ status, text }, body);
    if (isExpected(body)) return body as Body;
    const says = `the response to ${request.method} ${request.path} is not a schema registry's; check the URL`;
    throw new TidemarkError("PEER_MALFORMED", `${this.name}: ${says}`);
  }

  async #sendWithRetries(request: Request): Promise<{ status: number; text: string }> {
    const { length } = this.#connections;
    const [first, deadlineMs] = [this.#current, performance.now() + TIMEOUT_MS];
    for (let attempt = 1; ; attempt++) {
      const index = (first + attempt - 1) % length;
      const endsRound = attempt % length === 0;
      const isLast = (): boolean =>
        this.#isClosed || (endsRound && (attempt === ROUNDS_MAX * length || performance.now() >= deadlineMs));
      try {
        const response = await this.#send(this.#connections[index]!, request);
        this.#current = index;
        if (!RETRIABLE_STATUSES.includes(response.status) || isLast()) return response;
      } catch (cause) {
        if (!isTidemarkError(cause)) throw cause;
        if (cause.code !== "PEER_UNREACHABLE" || isLast()) {
          throw new TidemarkError(cause.code, `${this.name}: ${cause.message}`, { cause });
        }
      }
      if (endsRound) await pause(RETRY_MS * (attempt / length));
    }
  }

  async #send(connection: RegistryHttp, request: Request): Promise<{ status: number; text: string }> {
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    let receivedBytes = 0;
    const onBytes = (sizeBytes: number): void => {
      receivedBytes += sizeBytes;
      if (receivedBytes <= RESPONSE_BYTES_MAX) return;
      throw new TidemarkError("PEER_MALFORMED", `the response is larger than ${RESPONSE_BYTES_MAX / MEBIBYTE} MiB`);
    };
    try {
      return await connection.send({ ...request, signal, onBytes });
    } catch (cause) {
      if (!signal.aborted) throw cause;
      throw new TidemarkError("PEER_UNREACHABLE", `the registry did not respond in ${TIMEOUT_MS / 1000} s`, { cause });
    }
  }

  #rejection({ status, text }: { status: number; text: string }, body: unknown): RegistryRejection {
    const { error_code: code, message } = isObject(body) ? body : {};
    const errorCode = typeof code === "number" ? code : null;
    // A response to rejected credentials is the most likely one to repeat them.
    const isQuoted = errorCode !== null && typeof message === "string" && message !== "" && status !== 401;
    const reason = isQuoted ? this.quoted(message) : `${statusProblem({ status, text })} (HTTP ${status})`;
    return new RegistryRejection(this.name, { status, errorCode, reason });
  }

  /** A message of the registry as one line, without the credentials. */
  quoted(message: string): string {
    const secrets = this.#connections.flatMap(({ authorization }) => secretsOf(authorization ?? ""));
    const safe = secrets.reduce((text, secret) => text.replaceAll(secret, "[hidden]"), message);
    return safe.replaceAll(/\s+/g, " ").trim();
  }
}

/** The forms in which a server could repeat an Authorization header. */
function secretsOf(authorization: string): string[] {
  const [scheme, value] = authorization.split(" ");
  if (value === undefined) return [];
  return scheme === "Basic" ? [value, Buffer.from(value, "base64").toString()] : [value];
}
