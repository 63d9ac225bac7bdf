import { kafkaErrors } from "#base/error-codes.ts";
import { type ScramMechanism, scramMechanisms, type UserRow } from "#contract/users.ts";
import {
  describeUserScramCredentials,
  type DescribeUserScramCredentialsResponse,
} from "#protocol/apis/50-describe-user-scram-credentials.ts";
import { repeated } from "../shared/repeated.ts";
import { clusterDenial } from "../shared/cluster-authorization.ts";
import type { BrokerContext } from "../../context/context.ts";
import { handler } from "../handler.ts";

/*
 * DescribeUserScramCredentials: 0, at any broker.
 *
 * Behaviour: mechanisms and numbers of rounds, never anything that a password follows from. All users, or those that
 * are named: RESOURCE_NOT_FOUND for one that does not exist, DUPLICATE_RESOURCE for one that is named twice.
 */

type Result = DescribeUserScramCredentialsResponse["results"][number];

const told = ({ name, verifiers }: UserRow): Result => ({
  user: name,
  errorCode: kafkaErrors.NONE,
  errorMessage: null,
  credentialInfos: Object.entries(verifiers).map(([mechanism, { iterations }]) => ({
    mechanism: scramMechanisms[mechanism as ScramMechanism].number,
    iterations,
  })),
});

/** Some users prove by other means who they are. */
const hasPassword = ({ verifiers }: UserRow): boolean => Object.keys(verifiers).length > 0;

const refused = (user: string, errorCode: number, errorMessage: string): Result => ({
  user,
  errorCode,
  errorMessage,
  credentialInfos: [],
});

function describe({ image }: BrokerContext, names: readonly string[]): Result[] {
  const users = image.security?.users;
  if (names.length === 0) return [...(users?.values() ?? [])].filter(hasPassword).map(told);
  const twice = repeated(names);
  return [...new Set(names)].map((name) => {
    if (twice.has(name))
      return refused(name, kafkaErrors.DUPLICATE_RESOURCE, `User ${name} appears more than once in the request.`);
    const user = users?.get(name);
    if (user !== undefined && hasPassword(user)) return told(user);
    return refused(name, kafkaErrors.RESOURCE_NOT_FOUND, `User ${name} has no SCRAM credentials.`);
  });
}

export const describeUserScramCredentialsHandler = handler(
  describeUserScramCredentials,
  { served: { min: 0, max: 0 } },
  ({ users }, call, broker) => {
    const denial = clusterDenial(call, "DESCRIBE");
    if (denial !== null) {
      const { errorCode, errorMessage } = denial;
      return call.answer({ throttleTimeMs: 0, errorCode, errorMessage, results: [] });
    }
    const names = (users ?? []).map(({ name }) => name);
    call.answer({ throttleTimeMs: 0, errorCode: 0, errorMessage: null, results: describe(broker, names) });
  },
);
