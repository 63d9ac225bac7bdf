import { isTidemarkError } from "#base/errors.ts";
import type { Logger } from "#base/logging.ts";
import { isInDoubt } from "../../../client/admin/change-request.ts";
import { denialIn, type KafkaError, kafkaErrorIn } from "../../../client/errors.ts";
import { unknownOutcome } from "../../api/changes.ts";
import { isProblemError, type Problem, ProblemError } from "../../api/problem.ts";

const STATUSES: Readonly<Record<Problem["kind"], number>> = {
  invalid: 400,
  "no-session": 401,
  denied: 403,
  "read-only": 403,
  "not-found": 404,
  gone: 410,
  limit: 429,
  internal: 500,
  unavailable: 503,
  disconnected: 503,
  "unknown-outcome": 503,
};

/** A problem for which HTTP has a more specific status than that of its kind. */
export class HttpError extends ProblemError {
  readonly status: number;

  constructor(status: number, problem: Problem) {
    super(problem);
    this.status = status;
  }
}

const NOT_FOUND = [
  "UNKNOWN_TOPIC_OR_PARTITION",
  "UNKNOWN_TOPIC_ID",
  "GROUP_ID_NOT_FOUND",
  "TRANSACTIONAL_ID_NOT_FOUND",
  "RESOURCE_NOT_FOUND",
];

function kindOf(error: KafkaError): Problem["kind"] {
  if (denialIn(error) !== null) return "denied";
  if (NOT_FOUND.includes(error.errorName)) return "not-found";
  return error.isRetriable ? "unavailable" : "invalid";
}

/** Null for a bug. */
function expectedProblem(error: unknown): Problem | null {
  if (isProblemError(error)) return error.problem;
  const kafkaError = kafkaErrorIn(error);
  if (isTidemarkError(error)) {
    const { code, message } = error;
    if (kafkaError !== null) return { kind: kindOf(kafkaError), message };
    if (code === "BAD_INPUT")
      return { kind: /^topic \S+ does not exist/.test(message) ? "not-found" : "invalid", message };
    if (code === "REFUSED") return { kind: message.includes("_AUTHORIZATION_FAILED") ? "denied" : "invalid", message };
    return { kind: "unavailable", message };
  }
  if (kafkaError === null) return null;
  return { kind: kindOf(kafkaError), message: denialIn(error) ?? kafkaError.description };
}

/** What the browser gets for an error. Only the log has the details of a bug. */
export function problemOf(
  error: unknown,
  { logger, request }: { logger: Logger; request: string },
): { status: number; problem: Problem } {
  const problem = expectedProblem(error);
  if (problem !== null) return { status: error instanceof HttpError ? error.status : STATUSES[problem.kind], problem };
  logger.error("internal error in a request", { request, error: Error.isError(error) ? error.stack : String(error) });
  const message = "this is a bug in Tidemark, please report it; the console's log has the details";
  return { status: STATUSES.internal, problem: { kind: "internal", message } };
}

/** Like `problemOf`, for a change. Only a rejection shows that a change was not applied. */
export function changeProblemOf(
  error: unknown,
  context: { logger: Logger; request: string },
): { status: number; problem: Problem } {
  const { status, problem } = problemOf(error, context);
  const unknown = unknownOutcome(problem.message);
  if (problem.kind === "no-session") {
    return { status, problem: { ...problem, message: `${problem.message} (the outcome of your change is unknown)` } };
  }
  const isUnconfirmed =
    problem.kind === "unavailable" ||
    problem.kind === "internal" ||
    isInDoubt(error) ||
    kafkaErrorIn(error)?.errorName === "UNKNOWN_SERVER_ERROR";
  return isUnconfirmed && !isProblemError(error)
    ? { status: STATUSES[unknown.kind], problem: unknown }
    : { status, problem };
}
