import { kafkaErrors } from "#base/error-codes.ts";
import {
  saslHandshake,
  type SaslHandshakeRequest,
  type SaslHandshakeResponse,
} from "#protocol/apis/17-sasl-handshake.ts";
import type { BrokerContext } from "../../context/context.ts";
import { type Call, handler } from "../handler.ts";
import { afterPause } from "../../security/login-pause.ts";

/*
 * SaslHandshake: 0–1, on listeners with authentication; elsewhere ILLEGAL_SASL_STATE, and the connection goes on.
 *
 * Behaviour: begins a login, or, on a connection that has a lifetime, the next one (KIP-368). A mechanism that the
 * listener does not have is answered with those that it has, after a pause, and the connection is closed.
 */

const BARE_TOKENS = 0;

async function shake(
  { mechanism }: SaslHandshakeRequest,
  call: Call<SaslHandshakeResponse>,
  broker: BrokerContext,
): Promise<void> {
  const { session, header } = call;
  if (session === null) return call.answer({ errorCode: kafkaErrors.ILLEGAL_SASL_STATE, mechanisms: [] });
  const { errorCode, isLast } = session.handshake(mechanism, { hasBareTokens: header.apiVersion === BARE_TOKENS });
  const response = { errorCode, mechanisms: session.mechanisms };
  if (!isLast) return call.answer(response);
  await afterPause(broker);
  call.answerLast(response);
}

export const saslHandshakeHandler = handler(saslHandshake, { served: { min: 0, max: 1 } }, shake);
