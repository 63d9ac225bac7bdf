import { kafkaErrors } from "#base/error-codes.ts";
import type { Call } from "../handler.ts";

/*
 * Answers for features that this broker does not have. Kafka gives the same answers where the feature is switched off,
 * so admin clients and web interfaces know them.
 */

/** For access control lists. */
export const withoutAuthorizer = {
  errorCode: kafkaErrors.SECURITY_DISABLED,
  errorMessage: "No Authorizer is configured: all operations are allowed.",
};

/** For delegation tokens. Kafka first asks whether a client has logged in, then whether there are any. */
export const withoutTokens = ({ session }: Pick<Call<unknown>, "session">) => ({
  errorCode:
    session === null ? kafkaErrors.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED : kafkaErrors.DELEGATION_TOKEN_AUTH_DISABLED,
  throttleTimeMs: 0,
});

/** Kafka's principal for clients that have not authenticated. */
export const ANONYMOUS = { principalType: "User", principalName: "ANONYMOUS" };
