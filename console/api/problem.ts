import type { NeededAcl } from "#contract/denial-advice.ts";

export interface PageLink {
  readonly label: string;
  readonly href: string;
}

/** Why a request failed. It is the body of every error response of the API. */
export interface Problem {
  readonly kind:
    | "invalid"
    | "no-session"
    | "denied"
    | "read-only"
    | "not-found"
    /** The topic has another id than the request names. */
    | "gone"
    | "limit"
    /** Brokers or the schema registry do not respond. */
    | "unavailable"
    /** The browser cannot reach the console's server. */
    | "disconnected"
    /** A change may have been applied, or may still be. */
    | "unknown-outcome"
    | "internal";
  /** One line that says what is wrong and what to do. */
  readonly message: string;
  /** A command that resolves the problem. */
  readonly command?: string;
  /** What was denied. `access.explainDenial` says why. */
  readonly acl?: NeededAcl;
  /** The page that shows whether a change with an unknown outcome was applied. The browser adds it. */
  readonly page?: PageLink;
}

export class ProblemError extends Error {
  override readonly name = "ProblemError";
  readonly problem: Problem;

  constructor(problem: Problem) {
    super(problem.message);
    this.problem = problem;
  }
}

export const isProblemError = (value: unknown): value is ProblemError =>
  (value as { name?: unknown } | null | undefined)?.name === "ProblemError";
