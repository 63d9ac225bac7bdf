import { kafkaErrors } from "#base/error-codes.ts";
import type { BrokerContext } from "../../context/context.ts";
import { type BackupRoundRequest, type BackupRoundResponse, backupRound } from "#protocol/apis/32005-backup-round.ts";
import { type Call, handler, NO_LISTENER } from "../handler.ts";

/*
 * BackupRound: 0, only on the inter-broker port, whose token stands for CLUSTER_ACTION. No ACL admits a client, because
 * the request pauses transactions. ApiVersions does not list it.
 */

const NO_MESSAGE = new Uint8Array(0);

async function respond(
  request: BackupRoundRequest,
  call: Call<BackupRoundResponse>,
  broker: BrokerContext,
): Promise<void> {
  if (call.listener !== NO_LISTENER) {
    return call.answer({ errorCode: kafkaErrors.CLUSTER_AUTHORIZATION_FAILED, message: NO_MESSAGE });
  }
  const message = (await broker.backup?.respond(request.message)) ?? null;
  call.answer({ errorCode: message === null ? kafkaErrors.NOT_COORDINATOR : 0, message: message ?? NO_MESSAGE });
}

export const backupRoundHandler = handler(backupRound, { served: { min: 0, max: 0 } }, respond);
