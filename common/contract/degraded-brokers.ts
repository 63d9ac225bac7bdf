/* What status, the commands and the console report about demoted and suspect brokers. */
import type { BrokerId } from "../base/ids.ts";
import { isAvailableBroker, needsDemotedReplicas } from "./demoted-replicas.ts";
import type { Demotion, DemotionProgress, Suspect } from "./demotion.ts";
import { isIntactHolder } from "./replica-standing.ts";
import type { BrokerRow, PartitionRow } from "./rows.ts";

/** Why a partition still depends on a demoted broker. A reader must accept unknown causes. */
export type AffectedCause =
  /** The broker leads, although another replica could. */
  | "TransferPending"
  /** The broker leads, and has the only replica. */
  | "OnlyReplica"
  /** The broker leads, and no other replica can be elected. */
  | "NoSuccessor"
  /** The broker is in the ISR, although the partition can spare it. */
  | "RemovalPending"
  /** The broker is in the ISR, which would be too small without it. */
  | "NeededInIsr";

export interface AffectedPartitions {
  readonly cause: AffectedCause;
  readonly count: number;
  /** Up to the requested number, and without the partitions of topics that the reader may not describe. */
  readonly partitions: readonly { readonly topic: string; readonly partition: number }[];
}

export interface DemotedBroker {
  readonly broker: BrokerId;
  readonly demotion: Demotion;
  readonly isFenced: boolean;
  readonly affected: readonly AffectedPartitions[];
  /** Absent if the broker is fenced, or the controller was not asked or did not respond. */
  readonly progress?: DemotionProgress;
}

export interface DegradedBrokers {
  readonly demotedBrokers: readonly DemotedBroker[];
  readonly suspects: readonly Suspect[];
}

export const NO_DEGRADED_BROKERS: DegradedBrokers = { demotedBrokers: [], suspects: [] };

type Broker = Pick<BrokerRow, "id" | "isFenced" | "isShuttingDown" | "demotion">;

interface PartitionSource {
  /** How many partitions to name for each broker and cause; all by default. */
  readonly partitionsMax?: number;
  readonly progress?: readonly DemotionProgress[] | undefined;
  /** Called only if a broker is demoted. */
  rows(): readonly PartitionRow[];
  /** Undefined if the reader may not describe the topic. */
  topicOf(row: PartitionRow): string | undefined;
}

function causeOf(row: PartitionRow, demoted: BrokerId, brokerOf: (id: BrokerId) => Broker | undefined): AffectedCause {
  if (row.leader !== demoted) return needsDemotedReplicas(row, brokerOf) ? "NeededInIsr" : "RemovalPending";
  if (row.replicas.length === 1) return "OnlyReplica";
  const canLead = (id: BrokerId): boolean => isAvailableBroker(brokerOf(id)) && isIntactHolder(row, id);
  // A forced election replaces the only ISR member with an ELR member.
  const candidates = row.isr.length === 1 ? row.elr : row.isr;
  return candidates.some(canLead) ? "TransferPending" : "NoSuccessor";
}

/** The demoted brokers by id, each with the online partitions that have it as their leader or in their ISR. */
export function demotedBrokersOf(brokers: readonly Broker[], source: PartitionSource): DemotedBroker[] {
  const byId = new Map(brokers.map((broker) => [broker.id, broker]));
  const nameOf = (row: PartitionRow): AffectedPartitions["partitions"] => {
    const topic = source.topicOf(row);
    return topic === undefined ? [] : [{ topic, partition: row.partition }];
  };
  const demoted = brokers.flatMap(({ id: broker, demotion, isFenced }) => {
    if (demotion === undefined) return [];
    const dependent = source.rows().filter(({ leader, isr }) => leader >= 0 && isr.includes(broker));
    const byCause = Map.groupBy(dependent, (row) => causeOf(row, broker, (id) => byId.get(id)));
    const affected = [...byCause].map(([cause, rows]) => ({
      cause,
      count: rows.length,
      partitions: rows
        .values()
        .flatMap(nameOf)
        .take(source.partitionsMax ?? rows.length)
        .toArray(),
    }));
    const progress = source.progress?.find((entry) => entry.broker === broker);
    return { broker, demotion, isFenced, affected, ...(progress && { progress }) };
  });
  return demoted.sort((a, b) => a.broker - b.broker);
}

/** The ids of the demoted and the suspect brokers. */
export const degradedIds = ({ demotedBrokers, suspects }: DegradedBrokers): number[] =>
  [...demotedBrokers, ...suspects].map(({ broker }) => broker);
