import { type DegradedBrokers, type DemotedBroker, NO_DEGRADED_BROKERS } from "#contract/degraded-brokers.ts";
import type { Suspect } from "#contract/demotion.ts";
import { type DescribeDemotionsResponse, describeDemotions } from "#protocol/apis/32033-describe-demotions.ts";
import type { Connection } from "../network/connection.ts";
import type { AdminClient, PartitionView } from "./admin-client.ts";

/** The controller responds from memory, and a listing must not wait long for a controller that is down. */
const SUSPECTS_TIMEOUT_MS = 500;

export function demotedBrokerOf(fields: DescribeDemotionsResponse["demotedBrokers"][number]): DemotedBroker {
  const { broker, isFenced, affected, reason, sinceMs, waitMs, peers, probationMs, isForced, isManaged } = fields;
  const details =
    reason === "Requested"
      ? { ...(isForced && { isForced }), ...(isManaged && { isManaged }) }
      : { waitMs, peers, probationMs };
  return { broker, demotion: { reason, sinceMs, ...details }, isFenced, affected } as DemotedBroker;
}

/**
 * None if the broker does not support the request.
 * @param topic  Limits the affected partitions.
 */
export async function readDegradedBrokers(connection: Connection, topic: string | null): Promise<DegradedBrokers> {
  if (!connection.supports(describeDemotions)) return NO_DEGRADED_BROKERS;
  const response = await connection.send(describeDemotions, { topic, timeoutMs: SUSPECTS_TIMEOUT_MS });
  return { demotedBrokers: response.demotedBrokers.map(demotedBrokerOf), suspects: response.suspects as Suspect[] };
}

/** The same from any broker, with retries. @throws TidemarkError */
export const degradedBrokers = (client: AdminClient, topic: string | null): Promise<DegradedBrokers> =>
  client.call((kafka) => kafka.withRetries(async () => readDegradedBrokers(await kafka.anyConnection(), topic)));

/** The brokers that have a replica of the topic, with its affected partitions. An empty list is omitted. */
export function degradedFieldsOf(
  all: DegradedBrokers,
  topic: string,
  rows: readonly PartitionView[],
): Partial<DegradedBrokers> {
  const hasReplica = ({ broker }: { broker: number }): boolean =>
    rows.some(({ replicas }) => replicas.includes(broker));
  const demotedBrokers = all.demotedBrokers.filter(hasReplica).map((demoted) => ({
    ...demoted,
    affected: demoted.affected.flatMap((group) => {
      const partitions = group.partitions.filter((partition) => partition.topic === topic);
      return partitions.length === 0 ? [] : { cause: group.cause, count: partitions.length, partitions };
    }),
  }));
  const suspects = all.suspects.filter(hasReplica);
  return { ...(demotedBrokers.length > 0 && { demotedBrokers }), ...(suspects.length > 0 && { suspects }) };
}
