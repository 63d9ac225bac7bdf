import { kafkaErrors } from "#base/error-codes.ts";
import { LOG_DIR } from "#contract/log-dir.ts";
import { alterReplicaLogDirs } from "#protocol/apis/34-alter-replica-log-dirs.ts";
import { clusterDenial } from "../shared/cluster-authorization.ts";
import type { BrokerContext } from "../../context/context.ts";
import { handler } from "../handler.ts";

/*
 * AlterReplicaLogDirs: 1–2, at the broker that has the replicas.
 *
 * Behaviour: a broker has one data folder, "data", so nothing is ever moved. Another folder is LOG_DIR_NOT_FOUND. A
 * partition without a replica on this broker is REPLICA_NOT_AVAILABLE.
 */

function problemOf(broker: BrokerContext, at: { path: string; topic: string; partition: number }): number {
  if (at.path !== LOG_DIR) return kafkaErrors.LOG_DIR_NOT_FOUND;
  return broker.replicas.getByName(at.topic, at.partition) === undefined ? kafkaErrors.REPLICA_NOT_AVAILABLE : 0;
}

export const alterReplicaLogDirsHandler = handler(
  alterReplicaLogDirs,
  { served: { min: 1, max: 2 } },
  ({ dirs }, call, broker) => {
    const denial = clusterDenial(call, "ALTER");
    const results = dirs.flatMap(({ path, topics }) =>
      topics.map(({ name, partitions }) => ({
        topicName: name,
        partitions: partitions.map((partitionIndex) => {
          const at = { path, topic: name, partition: partitionIndex };
          return { partitionIndex, errorCode: denial?.errorCode ?? problemOf(broker, at) };
        }),
      })),
    );
    call.answer({ throttleTimeMs: 0, results });
  },
);
