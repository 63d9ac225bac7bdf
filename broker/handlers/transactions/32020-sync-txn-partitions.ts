import { kafkaErrors } from "#base/error-codes.ts";
import { NO_EPOCH, plusRecords } from "#base/ids.ts";
import type { BrokerContext } from "../../context/context.ts";
import type { HostedReplica } from "../../replication/hosted-replica.ts";
import {
  type SyncTxnPartitionsRequest,
  type SyncTxnPartitionsResponse,
  syncTxnPartitions,
} from "#protocol/apis/32020-sync-txn-partitions.ts";
import { type Call, handler, NO_LISTENER } from "../handler.ts";
import { findLeader, topicByName } from "../shared/leaders.ts";

/*
 * SyncTxnPartitions: 0, only on the inter-broker port. ApiVersions does not list it.
 *
 * Behaviour: the leader responds when all in-sync replicas have synced every record that the partitions have now. The
 * connection's next request does not wait for it.
 */

const WAIT = { timeoutMs: 3000 };

async function respond(
  { topics, transactionAgeMs }: SyncTxnPartitionsRequest,
  call: Call<SyncTxnPartitionsResponse>,
  broker: BrokerContext,
): Promise<void> {
  const refuse = (errorCode: number): void => call.answer({ errorCode, mayLackRecords: false });
  if (call.listener !== NO_LISTENER) return refuse(kafkaErrors.CLUSTER_AUTHORIZATION_FAILED);
  const replicas: HostedReplica[] = [];
  for (const { name, partitions } of topics) {
    for (const partition of partitions) {
      const found = findLeader(broker, topicByName(broker, name), { partition, leaderEpoch: NO_EPOCH });
      if (found.kind === "refused") return refuse(found.errorCode);
      replicas.push(found.replica);
    }
  }
  const mayLackRecords = replicas.some(({ lossyElectionAgeMs }) => lossyElectionAgeMs <= transactionAgeMs);
  const codes = await Promise.all(
    replicas.flatMap((replica) => [
      // A leader that was replaced may lack the transaction's records.
      new Promise<number>((resolve) => replica.checkLeader(WAIT, resolve)),
      new Promise<number>((resolve) => replica.writes.whenSynced(plusRecords(replica.log.logEnd, -1), WAIT, resolve)),
    ]),
  );
  call.answer({ errorCode: codes.find((code) => code !== 0) ?? 0, mayLackRecords });
}

export const syncTxnPartitionsHandler = handler(
  syncTxnPartitions,
  { served: { min: 0, max: 0 } },
  (request, call, broker) => {
    respond(request, call, broker).catch((error: unknown) => call.fail(error));
  },
);
