import { kafkaErrors } from "#base/error-codes.ts";
import {
  type DemoteBrokerRequest,
  type DemoteBrokerResponse,
  demoteBroker,
} from "#protocol/apis/32032-demote-broker.ts";
import type { BrokerContext } from "../../context/context.ts";
import { askController } from "../../context/controller-calls.ts";
import { type Call, handler } from "../handler.ts";
import { clusterDenial } from "../shared/cluster-authorization.ts";

/*
 * DemoteBroker: 0, at any broker. The controller decides. It requires ALTER on the cluster. The response does not wait
 * for the leadership transfers.
 */

/** The controller closes the session of a broker that forwards a malformed request. */
const NEGATIVE_ID = { errorCode: kafkaErrors.INVALID_REQUEST, errorMessage: "The broker id must not be negative." };

async function demote(
  { broker, isDemoted, isForced, timeoutMs }: DemoteBrokerRequest,
  call: Call<DemoteBrokerResponse>,
  context: BrokerContext,
): Promise<void> {
  const request = { kind: "demoteBroker", broker, isDemoted, isForced } as const;
  const { errorCode, errorMessage } =
    clusterDenial(call, "ALTER") ?? (broker < 0 ? NEGATIVE_ID : await askController(context, request, timeoutMs));
  call.answer({ throttleTimeMs: 0, errorCode, errorMessage });
}

export const demoteBrokerHandler = handler(demoteBroker, { served: { min: 0, max: 0 } }, demote);
