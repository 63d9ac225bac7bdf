import { kafkaErrors } from "#base/error-codes.ts";
import { type BrokerId, NO_BROKER } from "#base/ids.ts";
import type { MetadataResponse } from "#protocol/apis/03-metadata.ts";
import type { BrokerContext } from "../../context/context.ts";

/*
 * A broker with suspended partitions sends its clients to other brokers. Clients prefer an open connection for
 * Metadata, and reconnect to any broker that leads one of their partitions. So the broker must both disappear from the
 * response and close the connection (docs/adr/0082).
 */

const { LEADER_NOT_AVAILABLE, UNKNOWN_TOPIC_OR_PARTITION } = kafkaErrors;

/** A client stays if it uses a partition that this broker still leads, and no suspended partition. */
export function mustRedirect({ brokers, topics }: MetadataResponse, broker: BrokerContext): boolean {
  const me = broker.brokerId;
  if (!broker.hasStaleMetadata || brokers.every(({ nodeId }) => nodeId === me)) return false;
  const usesThisLeader = topics.some(({ partitions }) => partitions.some(({ leaderId }) => leaderId === me));
  const usesSuspended = topics.some(({ name, partitions }) =>
    partitions.some(({ partitionIndex }) => broker.replicas.getByName(name ?? "", partitionIndex)?.isSuspended),
  );
  return usesSuspended || !usesThisLeader;
}

/** The response without broker `me`. An unknown topic may exist by now, so its error is one that clients retry. */
export function redirected(response: MetadataResponse, me: BrokerId): MetadataResponse {
  const brokers = response.brokers.filter(({ nodeId }) => nodeId !== me);
  const topics = response.topics.map((topic) => ({
    ...topic,
    errorCode: topic.errorCode === UNKNOWN_TOPIC_OR_PARTITION ? LEADER_NOT_AVAILABLE : topic.errorCode,
    partitions: topic.partitions.map((partition) =>
      partition.leaderId === me ? { ...partition, leaderId: NO_BROKER, errorCode: LEADER_NOT_AVAILABLE } : partition,
    ),
  }));
  return { ...response, brokers, topics, controllerId: brokers[0]?.nodeId ?? NO_BROKER };
}
