import { kafkaErrors } from "#base/error-codes.ts";
import type { Outcome } from "#contract/admin-calls.ts";
import {
  ADMIN_USER,
  type ScramMechanism,
  scramMechanismNames,
  scramMechanisms,
  type VerifierChange,
} from "#contract/users.ts";
import { verifierFrom } from "#contract/verifier.ts";
import {
  alterUserScramCredentials,
  type AlterUserScramCredentialsRequest,
  type AlterUserScramCredentialsResponse,
} from "#protocol/apis/51-alter-user-scram-credentials.ts";
import { adopted, askController } from "../../context/controller-calls.ts";
import { clusterDenial } from "../shared/cluster-authorization.ts";
import type { BrokerContext } from "../../context/context.ts";
import { type Call, handler } from "../handler.ts";
import { repeated } from "../shared/repeated.ts";

/*
 * AlterUserScramCredentials: 0, at any broker; the controller decides.
 *
 * Behaviour: one result for each user: the first error of what was asked for it. Answered when this broker's metadata
 * has the change. A user may get or lose the passwords of both mechanisms in one request, which Kafka refuses.
 * Where clients log in, the first user is the cluster's own: commands log in with the password that stands in its file
 * or Secret.
 */

type Named = AlterUserScramCredentialsRequest["deletions"][number];
type Upsertion = AlterUserScramCredentialsRequest["upsertions"][number];

/** The controller's own limit is longer: a request names no time-out. */
const TIMEOUT_MS = 30_000;

const mechanismOf = ({ mechanism }: Named): ScramMechanism | undefined =>
  scramMechanismNames.find((name) => scramMechanisms[name].number === mechanism);

const keyOf = ({ name, mechanism }: Named): string => `${mechanism} ${name}`;

const KEPT: Outcome = {
  errorCode: kafkaErrors.POLICY_VIOLATION,
  errorMessage:
    `User ${ADMIN_USER} is managed by the cluster. To change its password, edit the file admin-password in the data ` +
    "directory, or the Secret NAME-admin on Kubernetes.",
};

/** What is asked of the controller, or why it need not be asked. */
function changeOf(asked: Named | Upsertion, twice: ReadonlySet<string>): VerifierChange | Outcome {
  const mechanism = mechanismOf(asked);
  if (mechanism === undefined) {
    const errorMessage = `Unknown SCRAM mechanism ${asked.mechanism}; use 1 for SCRAM-SHA-256 or 2 for SCRAM-SHA-512.`;
    return { errorCode: kafkaErrors.UNSUPPORTED_SASL_MECHANISM, errorMessage };
  }
  if (twice.has(keyOf(asked))) {
    return {
      errorCode: kafkaErrors.DUPLICATE_RESOURCE,
      errorMessage: `User ${asked.name} appears more than once in the request.`,
    };
  }
  return { user: asked.name, mechanism, verifier: "salt" in asked ? verifierFrom(mechanism, asked) : null };
}

async function alter(
  { deletions, upsertions }: AlterUserScramCredentialsRequest,
  call: Call<AlterUserScramCredentialsResponse>,
  broker: BrokerContext,
): Promise<void> {
  const asked: readonly (Named | Upsertion)[] = [...deletions, ...upsertions];
  const denial = clusterDenial(call, "ALTER");
  const twice = repeated(asked.map(keyOf));
  const outcomes = new Map<string, Outcome>(asked.map(({ name }) => [name, denial ?? DONE]));
  const tell = (user: string, outcome: Outcome): void => {
    if (outcomes.get(user)?.errorCode === kafkaErrors.NONE) outcomes.set(user, outcome);
  };
  const changes: VerifierChange[] = [];
  for (const one of denial === null ? asked : []) {
    const change = broker.keepsFirstUser && one.name === ADMIN_USER ? KEPT : changeOf(one, twice);
    if ("errorCode" in change) tell(one.name, change);
    else changes.push(change);
  }
  if (changes.length > 0) {
    const response = await askController(broker, { kind: "alterUsers", changes }, TIMEOUT_MS);
    const outcomeAt = (at: number): Outcome => (response.kind === "failed" ? response : (response.changes[at] ?? DONE));
    for (const [at, { user }] of changes.entries()) tell(user, outcomeAt(at));
    const made = changes.filter((_, at) => outcomeAt(at).errorCode === kafkaErrors.NONE);
    await adopted(broker, () => made.every((change) => isAdopted(broker, change)));
  }
  const results = [...outcomes].map(([user, { errorCode, errorMessage }]) => ({ user, errorCode, errorMessage }));
  call.answer({ throttleTimeMs: 0, results });
}

const DONE: Outcome = { errorCode: kafkaErrors.NONE, errorMessage: null };

const isAdopted = ({ image }: BrokerContext, { user, mechanism, verifier }: VerifierChange): boolean =>
  image.security?.users.get(user)?.verifiers[mechanism]?.storedKey === verifier?.storedKey;

export const alterUserScramCredentialsHandler = handler(
  alterUserScramCredentials,
  { served: { min: 0, max: 0 } },
  alter,
);
