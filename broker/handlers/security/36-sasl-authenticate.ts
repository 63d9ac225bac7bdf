import { kafkaErrors } from "#base/error-codes.ts";
import {
  saslAuthenticate,
  type SaslAuthenticateRequest,
  type SaslAuthenticateResponse,
} from "#protocol/apis/36-sasl-authenticate.ts";
import type { BrokerContext } from "../../context/context.ts";
import { type Call, handler } from "../handler.ts";
import { afterPause } from "../../security/login-pause.ts";

/*
 * SaslAuthenticate: 0–2, on listeners with authentication; elsewhere ILLEGAL_SASL_STATE, and the connection goes on.
 *
 * Behaviour: one message of the login that the last SaslHandshake began. A login that fails is told so after a pause,
 * in the same words whatever was wrong, and the connection is closed. Where too many clients of one address log in at
 * once, those that come last are closed without an answer, after which clients try again. So are clients whose token
 * the broker cannot verify because it lacks the issuer's key.
 */

const NOTHING = new Uint8Array(0);

async function authenticate(
  { authBytes }: SaslAuthenticateRequest,
  call: Call<SaslAuthenticateResponse>,
  broker: BrokerContext,
): Promise<void> {
  if (call.session === null) {
    const errorMessage = "this listener does not use SASL authentication";
    return call.answer({ errorCode: kafkaErrors.ILLEGAL_SASL_STATE, errorMessage, authBytes: NOTHING });
  }
  const answer = await call.session.authenticate(authBytes);
  if (answer === null) return call.close();
  const { isLast, token, lifetimeMs, ...outcome } = answer;
  const response = { ...outcome, authBytes: token, sessionLifetimeMs: lifetimeMs };
  if (!isLast) return call.answer(response);
  await afterPause(broker);
  call.answerLast(response);
}

export const saslAuthenticateHandler = handler(saslAuthenticate, { served: { min: 0, max: 2 } }, authenticate);
