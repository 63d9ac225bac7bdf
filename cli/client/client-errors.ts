import { isTidemarkError, TidemarkError } from "#base/errors.ts";
import type { ClientSecurity } from "./client-security.ts";

/** Errors as the client library nests them: of several brokers, each with the cause that it has. */
interface Nested {
  readonly errors?: readonly unknown[];
  /** Name of one of Kafka's errors. */
  readonly apiId?: unknown;
  /** What the broker said about it. */
  readonly serverErrorMessage?: unknown;
  /** Of Kafka's errors: whether the same request may be answered later. */
  readonly canRetry?: unknown;
  /** Of a rejected SaslHandshake. */
  readonly response?: { readonly mechanisms?: readonly string[] };
}

const innerOf = (error: Error): unknown[] =>
  [...((error as Nested).errors ?? []), error.cause].filter((one) => one !== undefined);

/** `error` and every error in it, outermost first. */
const errorsIn = (error: unknown): Error[] =>
  Error.isError(error) ? [error, ...innerOf(error).flatMap(errorsIn)] : [];

/** All that a client learns from a broker that rejects its certificate without a TLS alert. */
const CLOSED = "Connection closed";
const CLOSED_HINT = `${CLOSED} (the broker's log may say why)`;

/** The reasons inside an error of the client library, innermost last. */
export function reasons(error: unknown): string[] {
  if (!Error.isError(error)) return [String(error)];
  const own = (error as Nested).apiId;
  const text = typeof own === "string" ? own : error.message.split("\n", 1)[0]!;
  return [text === CLOSED ? CLOSED_HINT : text, ...innerOf(error).flatMap(reasons)];
}

/** Errors of a program, not of what it asked for. RangeError is none: a port may be out of range, and so may bytes. */
const isBug = (error: Error): boolean =>
  ["TypeError", "ReferenceError", "SyntaxError", "AssertionError"].includes(error.name) ||
  String((error as NodeJS.ErrnoException).code).endsWith("MODULE_NOT_FOUND");

/** Throws the bug that an error of the client library is, or holds: the user cannot mend it, and is to report it. */
export function throwIfBug(error: unknown): void {
  if (!Error.isError(error)) return;
  if (isBug(error)) throw error;
  for (const inner of innerOf(error)) throwIfBug(inner);
}

/** Throws a bug, or the cause for which a connection will never succeed, if `error` holds one. */
export function throwIfPermanent(error: unknown): void {
  const cause = errorsIn(error).find((one) => isTidemarkError(one) && !one.isRetriable);
  if (cause !== undefined) throw cause;
  throwIfBug(error);
}

/** Why a broker rejected the client's SASL authentication; null for any other error, such as a closed connection. */
export function authenticationFailure(error: unknown, { sasl }: ClientSecurity): TidemarkError | null {
  if (sasl === undefined) return null;
  const errors = errorsIn(error);
  const ours = errors.find(isTidemarkError);
  if (ours !== undefined) return ours;
  const failed = (says: string): TidemarkError => new TidemarkError("REFUSED", says);
  const refusal = refusalIn(error);
  if (refusal?.error === "ILLEGAL_SASL_STATE") {
    return failed("the listener does not use SASL; set security.protocol to PLAINTEXT or SSL, or use another port");
  }
  if (refusal?.error === "UNSUPPORTED_SASL_MECHANISM") {
    const enabled = errors.flatMap((one) => (one as Nested).response?.mechanisms ?? []).join(", ");
    return failed(`the listener does not enable ${sasl.mechanism}; set sasl.mechanism to one of: ${enabled}`);
  }
  // With SCRAM the client verifies the broker too, and the library then gives no further cause.
  const innermost = errors.at(-1);
  const isOwnVerdict = (innermost as NodeJS.ErrnoException | undefined)?.code === "PLT_KFK_AUTHENTICATION";
  if (refusal?.error !== "SASL_AUTHENTICATION_FAILED" && !isOwnVerdict) return null;
  const why = refusal?.text ?? innermost?.message;
  if (!("username" in sasl)) return failed(`authentication failed (OAUTHBEARER): ${why}; check the token`);
  return failed(`authentication failed for user ${sasl.username} (${sasl.mechanism}): ${why}; check the password`);
}

const DENIED: Readonly<Record<string, string>> = {
  TOPIC_AUTHORIZATION_FAILED: "the topic",
  GROUP_AUTHORIZATION_FAILED: "the group",
  CLUSTER_AUTHORIZATION_FAILED: "the cluster",
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED: "the transactional id",
};

/** What one of Kafka's authorization errors means, by its name; null for any other error. */
export function denialText(name: string): string | null {
  if (!Object.hasOwn(DENIED, name)) return null;
  return `not authorized: the ACLs on ${DENIED[name]} do not allow this to your user (${name}); see \`tidemark acls\``;
}

/** The same of an error of the client library. */
export const denialIn = (error: unknown): string | null =>
  reasons(error)
    .map(denialText)
    .find((text) => text !== null) ?? null;

/** One of Kafka's errors, as a broker answered it. */
export interface Refusal {
  readonly error: string;
  /** The broker's own words; the error's name where it had none. */
  readonly text: string;
  /** What the client library says that the error means. */
  readonly meaning: string;
  readonly isRetriable: boolean;
}

/** Null when no broker answered one. */
export function refusalIn(error: unknown): Refusal | null {
  if (!Error.isError(error)) return null;
  const { apiId, serverErrorMessage, canRetry } = error as Nested;
  if (typeof apiId === "string") {
    const text = typeof serverErrorMessage === "string" ? serverErrorMessage : apiId;
    return { error: apiId, text, meaning: error.message, isRetriable: canRetry === true };
  }
  for (const inner of innerOf(error)) {
    const found = refusalIn(inner);
    if (found !== null) return found;
  }
  return null;
}
