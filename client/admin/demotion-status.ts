import { type DegradedBrokers, type DemotedBroker, NO_DEGRADED_BROKERS } from "#contract/degraded-brokers.ts";
import type { DemotionProgress, Evidence, Suspect } from "#contract/demotion.ts";
import {
  type DescribeDemotionsRequest,
  type DescribeDemotionsResponse,
  describeDemotions,
} from "#protocol/apis/32033-describe-demotions.ts";
import type { Connection } from "../network/connection.ts";
import type { AdminClient, PartitionView } from "./admin-client.ts";

/** The controller responds from memory, and a listing must not wait long for a controller that is down. */
const SUSPECTS_TIMEOUT_MS = 500;

type Selection = Pick<DescribeDemotionsRequest, "topic" | "partitionsMax">;

/** Counts the affected partitions of all topics, and names few enough for polling. */
export const SUMMARY: Selection = { topic: null, partitionsMax: 100 };

export function demotedBrokerOf(fields: DescribeDemotionsResponse["demotedBrokers"][number]): DemotedBroker {
  const { broker, isFenced, affected, reason, sinceMs, waitMs, peers, probationMs, isForced, isManaged } = fields;
  const details =
    reason === "Requested"
      ? { ...(isForced && { isForced }), ...(isManaged && { isManaged }) }
      : { waitMs, peers, probationMs };
  return { broker, demotion: { reason, sinceMs, ...details }, isFenced, affected } as DemotedBroker;
}

function progressOf(fields: NonNullable<DescribeDemotionsResponse["progress"]>[number]): DemotionProgress {
  const { broker, reason, waitMs, peers, healthyMs, lagPartitions, lagRecords } = fields;
  return {
    broker,
    ...(reason !== "" && { evidence: { reason, waitMs, peers } as Evidence }),
    healthyMs,
    ...(lagRecords >= 0 && { lag: { partitions: lagPartitions, records: lagRecords } }),
  };
}

/**
 * None if the broker does not support the request.
 * @param selection  Limits the affected partitions.
 */
export async function readDegradedBrokers(
  connection: Connection,
  selection: Selection = SUMMARY,
): Promise<DegradedBrokers> {
  if (!connection.supports(describeDemotions)) return NO_DEGRADED_BROKERS;
  const response = await connection.send(describeDemotions, { ...selection, timeoutMs: SUSPECTS_TIMEOUT_MS });
  const demotedBrokers = response.demotedBrokers.map((fields) => {
    const progress = response.progress.find(({ broker }) => broker === fields.broker);
    return { ...demotedBrokerOf(fields), ...(progress && { progress: progressOf(progress) }) };
  });
  return { demotedBrokers, suspects: response.suspects as Suspect[] };
}

/** The same from any broker, with retries. @throws TidemarkError */
export const degradedBrokers = (client: AdminClient, selection: Selection = SUMMARY): Promise<DegradedBrokers> =>
  client.call((kafka) => kafka.withRetries(async () => readDegradedBrokers(await kafka.anyConnection(), selection)));

/**
 * The brokers that have a replica of the topic, with its affected partitions. An empty list is omitted.
 * @param all  Must name every affected partition of the topic.
 */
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
