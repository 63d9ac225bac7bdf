import { kafkaErrors } from "#base/error-codes.ts";
import type { Outcome } from "#contract/admin-calls.ts";
import { repeated } from "./repeated.ts";

/** How the things that an administrative request names are decided: topics, or resources with configuration. */
export interface Decider<Asked, Proposal extends object, Result extends Outcome> {
  keyOf(asked: Asked): string;
  /** The error message for a thing that the request names more than once. */
  readonly namedTwice: string;
  /** What the controller is asked for, or why this broker refuses without asking. */
  proposalOf(asked: Asked): Proposal | Outcome;
  /** Calls the controller, which returns one result per proposal, in order, or one error for all. */
  decide(proposals: readonly Proposal[]): Promise<readonly Result[] | Outcome>;
}

/** The outcome of each thing that a request names, by its key. Those that this broker refuses come first. */
export async function decideEach<Asked, Proposal extends object, Result extends Outcome>(
  all: readonly Asked[],
  { keyOf, namedTwice, proposalOf, decide }: Decider<Asked, Proposal, Result>,
): Promise<Map<string, Outcome & Partial<Result>>> {
  const twice = repeated(all.map(keyOf));
  const outcomes = new Map<string, Outcome & Partial<Result>>();
  const proposals = new Map<string, Proposal>();
  for (const asked of all) {
    const key = keyOf(asked);
    const proposal = twice.has(key) ? refused(kafkaErrors.INVALID_REQUEST, namedTwice) : proposalOf(asked);
    if ("errorCode" in proposal) outcomes.set(key, proposal as Outcome & Partial<Result>);
    else proposals.set(key, proposal);
  }
  if (proposals.size === 0) return outcomes;
  const decided = await decide([...proposals.values()]);
  for (const [index, key] of [...proposals.keys()].entries()) {
    const outcome = "errorCode" in decided ? decided : (decided[index] ?? MISSING_RESULT);
    outcomes.set(key, outcome as Outcome & Partial<Result>);
  }
  return outcomes;
}

export const refused = (errorCode: number, errorMessage: string): Outcome => ({ errorCode, errorMessage });

/** Several times the keys that exist. One resource is never handled in parts, so it needs a limit of its own. */
export const CONFIGS_MAX = 1000;
export const TOO_MANY_CONFIGS = refused(
  kafkaErrors.INVALID_CONFIG,
  `a resource can have at most ${CONFIGS_MAX} configs`,
);

const MISSING_RESULT = refused(
  kafkaErrors.UNKNOWN_SERVER_ERROR,
  "the controller's response has no result for this resource",
);
