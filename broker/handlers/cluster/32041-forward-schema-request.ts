import { kafkaErrors } from "#base/error-codes.ts";
import {
  type ForwardSchemaRequestRequest,
  type ForwardSchemaRequestResponse,
  forwardSchemaRequest,
} from "#protocol/apis/32041-forward-schema-request.ts";
import type { BrokerContext } from "../../context/context.ts";
import { type Call, handler, NO_LISTENER } from "../handler.ts";

/*
 * ForwardSchemaRequest: 0, only on the inter-broker port. No ACL admits a client, because the request names the
 * principal that it is authorized for. ApiVersions does not list it.
 */

async function respond(
  { message }: ForwardSchemaRequestRequest,
  call: Call<ForwardSchemaRequestResponse>,
  { registry }: BrokerContext,
): Promise<void> {
  const reject = (errorCode: number): void => call.answer({ errorCode, message: new Uint8Array(0) });
  if (call.listener !== NO_LISTENER) return reject(kafkaErrors.CLUSTER_AUTHORIZATION_FAILED);
  if (registry === undefined) return reject(kafkaErrors.NOT_COORDINATOR);
  call.answer({ errorCode: 0, message: await registry.respond(message) });
}

export const forwardSchemaRequestHandler = handler(forwardSchemaRequest, { served: { min: 0, max: 0 } }, respond);
