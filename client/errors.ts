import { isRetriableCode, type KafkaErrorName, kafkaErrorName } from "#base/error-codes.ts";
import { isTidemarkError } from "#base/errors.ts";
import type { AclResource } from "#contract/denial-advice.ts";

const SEE_INTERNAL_TOPICS = "see the internal topics in `tidemark topics list`";

/** For errors that users see, and that brokers may send without a message. */
const DESCRIPTIONS: Readonly<Record<string, string>> = {
  CORRUPT_MESSAGE: "the batch failed its CRC check or is otherwise corrupt",
  UNKNOWN_TOPIC_OR_PARTITION: "the broker does not know the topic or partition",
  LEADER_NOT_AVAILABLE: "the partition has no leader",
  NOT_LEADER_OR_FOLLOWER: "the broker is not the partition's leader",
  REQUEST_TIMED_OUT: "the request timed out on the broker",
  MESSAGE_TOO_LARGE: "the batch is larger than the topic's max.message.bytes",
  RECORD_LIST_TOO_LARGE: "the batch is larger than the topic's segment.bytes",
  NOT_ENOUGH_REPLICAS: "the partition has fewer in-sync replicas than min.insync.replicas",
  NOT_ENOUGH_REPLICAS_AFTER_APPEND: "the records were written to fewer in-sync replicas than min.insync.replicas",
  INVALID_TIMESTAMP: "a record's timestamp is outside the range that the topic accepts",
  KAFKA_STORAGE_ERROR: "the broker cannot access the partition's files",
  INVALID_RECORD: "a record failed the broker's validation",
  OFFSET_NOT_AVAILABLE:
    "a new leader cannot confirm its offsets until min.insync.replicas replicas are in sync; " +
    "start the brokers that are down",
  COORDINATOR_NOT_AVAILABLE: `the coordinator is unavailable; ${SEE_INTERNAL_TOPICS}`,
  COORDINATOR_LOAD_IN_PROGRESS: `the coordinator is loading, or waits for its followers; ${SEE_INTERNAL_TOPICS}`,
  NOT_COORDINATOR:
    "the coordinator is moving, or has too few in-sync replicas to confirm that it is still the coordinator; " +
    SEE_INTERNAL_TOPICS,
} satisfies Partial<Record<KafkaErrorName, string>>;

/** An error code in a broker's response. `message` is the broker's error message, or else the error's name. */
export class KafkaError extends Error {
  override readonly name = "KafkaError";
  /** Kafka's name of the code, such as NOT_COORDINATOR. */
  readonly errorName: string;
  readonly isRetriable: boolean;
  /** Like `message`, but with a sentence in place of a bare name where there is one. */
  readonly description: string;

  constructor(errorCode: number, errorMessage: string | null = null) {
    const errorName = kafkaErrorName(errorCode);
    // Kafka sends an empty message where a handler sets none.
    super(errorMessage || errorName);
    this.errorName = errorName;
    this.isRetriable = isRetriableCode(errorCode);
    const sentence = DESCRIPTIONS[errorName];
    this.description = errorMessage || (sentence === undefined ? errorName : `${sentence} (${errorName})`);
  }
}

/** The issuer of the client's tokens has failed, and a retry can succeed. The message says what to check. */
export class TokenUnavailableError extends Error {
  override readonly name = "TokenUnavailableError";
}

/** Whether a broker has rejected the credentials (client/network/sasl.ts). Their Kafka client is then unusable. */
export const isAuthenticationFailure = (error: unknown): boolean =>
  isTidemarkError(error) && error.code === "REFUSED" && error.message.startsWith("authentication failed");

/** Returns `response` if every `errorCode` in it, at any depth, is 0. @throws KafkaError for the first other one. */
export function throwIfError<T>(response: T): T {
  if (typeof response !== "object" || response === null || ArrayBuffer.isView(response)) return response;
  const { errorCode = 0, errorMessage } = response as { errorCode?: number; errorMessage?: string | null };
  if (errorCode !== 0) throw new KafkaError(errorCode, errorMessage);
  for (const part of Object.values(response)) throwIfError(part);
  return response;
}

/** `error` and its causes, outermost first. Node reports a host with several addresses as an AggregateError. */
const errorsIn = (error: unknown): Error[] =>
  Error.isError(error) ? [error, ...[...((error as AggregateError).errors ?? []), error.cause].flatMap(errorsIn)] : [];

/** The KafkaError that `error` is or was caused by; null if no broker responded with an error code. */
export const kafkaErrorIn = (error: unknown): KafkaError | null =>
  errorsIn(error).find((one): one is KafkaError => one.name === "KafkaError") ?? null;

/** Why a request failed, in one line: the name of Kafka's error, or the innermost message. */
export const reasonOf = (error: unknown): string =>
  kafkaErrorIn(error)?.errorName ?? (errorsIn(error).at(-1)?.message.split("\n", 1)[0] || "no reason given");

export const isTokenUnavailable = (error: unknown): boolean =>
  errorsIn(error).some(({ name }) => name === "TokenUnavailableError");

/** Why no broker has responded, and what to check. */
export const unreachableText = (error: unknown): string =>
  isTokenUnavailable(error) ? reasonOf(error) : `${reasonOf(error)}; is the cluster running?`;

/** Why a request failed, for the user. Asks whether the cluster is running only if no broker sent an error code. */
export const failureText = (error: unknown): string => kafkaErrorIn(error)?.description ?? unreachableText(error);

export const isConnectionRefused = (error: unknown): boolean =>
  errorsIn(error).some((one) => (one as NodeJS.ErrnoException).code === "ECONNREFUSED");

/** A RangeError is not a bug: a port may be out of range, and so may bytes. */
const isBug = (error: Error): boolean =>
  ["TypeError", "ReferenceError", "SyntaxError", "AssertionError", "InvariantError"].includes(error.name) ||
  String((error as NodeJS.ErrnoException).code).endsWith("MODULE_NOT_FOUND");

/** Throws a bug, or a TidemarkError that no retry can fix, if `error` is or holds one. */
export function throwIfPermanent(error: unknown): void {
  const cause = errorsIn(error).find((one) => (isTidemarkError(one) ? !one.isRetriable : isBug(one)));
  if (cause !== undefined) throw cause;
}

const DENIED: ReadonlyMap<string, AclResource> = new Map([
  ["TOPIC_AUTHORIZATION_FAILED", "topic"],
  ["GROUP_AUTHORIZATION_FAILED", "group"],
  ["CLUSTER_AUTHORIZATION_FAILED", "cluster"],
  ["TRANSACTIONAL_ID_AUTHORIZATION_FAILED", "transactional-id"],
]);

/** Ends the message of a denial, unless its cause was looked up. */
export const GENERAL_DENIAL_ADVICE = "; an Allow is missing or a Deny applies, so see `tidemark acls`";

/** The type of resource of one of Kafka's authorization errors, by its name; null for any other error. */
export const deniedResourceOf = (name: string): AclResource | null => DENIED.get(name) ?? null;

/** The message for one of Kafka's authorization errors, by its name; null for any other error. */
export function denialText(name: string): string | null {
  const type = deniedResourceOf(name)?.replace("-", " ");
  if (type === undefined) return null;
  return `not authorized: the ACLs on the ${type} do not allow this to your user (${name})${GENERAL_DENIAL_ADVICE}`;
}

/** The type of resource of the `denialText` in a message; null if it has none. */
export const deniedResourceIn = (message: string): AclResource | null =>
  DENIED.entries().find(([name]) => message.includes(denialText(name)!))?.[1] ?? null;

/** The message for the authorization error in `error`; null if there is none. */
export const denialIn = (error: unknown): string | null => denialText(kafkaErrorIn(error)?.errorName ?? "");

/** For `catch`, after a lookup that the user may lack the permission for. Throws any other error. */
export function nullIfDenied(error: unknown): null {
  if (denialIn(error) === null) throw error;
  return null;
}
