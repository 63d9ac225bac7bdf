import { kafkaErrors } from "#base/error-codes.ts";
import type { BrokerId } from "#base/ids.ts";
import { commonRanges, type OffsetRanges, withoutRange } from "#base/offset-ranges.ts";
import type { AdminRequest, AdminResponse } from "#contract/control.ts";
import { REPORTED_RANGES_MAX, type SkipDamaged } from "#contract/damage.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { damagedOnAll, damageOf } from "../machine/damage.ts";
import { type State, topicByName } from "../machine/state.ts";

type Response = Extract<AdminResponse, { kind: "skipDamaged" }>;

export interface SkipLinks {
  state(): State;
  hasSession(broker: BrokerId): boolean;
  send(broker: BrokerId, message: SkipDamaged): boolean;
}

const rejected = (errorCode: number, errorMessage: string): Response => ({
  kind: "skipDamaged",
  errorCode,
  errorMessage,
  ranges: [],
});

/** Tells every replica to skip the offsets that no replica can read. Nothing is stored: the request can be repeated. */
export function skipDamaged(request: Extract<AdminRequest, { kind: "skipDamaged" }>, links: SkipLinks): Response {
  const state = links.state();
  const topic = topicByName(state, request.topic);
  const row = topic === null ? undefined : state.partitions.get(topic.topicId)?.[request.partition];
  if (row === undefined) {
    const name = `${request.topic}-${request.partition}`;
    return rejected(kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION, `There is no partition '${name}'.`);
  }
  const absent = row.replicas.find((broker) => !links.hasSession(broker));
  if (absent !== undefined) {
    const problem = `Broker ${absent} is unavailable and may have an intact copy. Start it, or replace its disk, and retry.`;
    return rejected(kafkaErrors.BROKER_NOT_AVAILABLE, problem);
  }
  const failed = row.replicas.find((broker) => damageOf(row, broker).failure !== undefined);
  if (failed !== undefined) {
    const problem = `The replica on broker ${failed} has failed and may have an intact copy. Repair or replace its disk, and retry.`;
    return rejected(kafkaErrors.KAFKA_STORAGE_ERROR, problem);
  }
  const ranges = unreadableRanges(row);
  if (ranges.length === 0) {
    const problem =
      row.damaged === undefined
        ? "No replica of the partition reports damage."
        : "No offset is damaged on every replica. The replicas repair each other automatically.";
    return rejected(kafkaErrors.INVALID_REQUEST, problem);
  }
  const message: SkipDamaged = { type: "skipDamaged", topicId: row.topicId, partition: row.partition, ranges };
  if (!request.validateOnly) for (const broker of row.replicas) links.send(broker, message);
  return { kind: "skipDamaged", errorCode: kafkaErrors.NONE, errorMessage: null, ranges };
}

/**
 * The offsets that every replica reports as damaged. An intact replica outside the ISR may be waiting behind the damage
 * without the records: it counts as lacking the offsets that repair has requested from it in vain.
 */
function unreadableRanges(row: PartitionRow): OffsetRanges {
  const holders = row.replicas.filter((broker) => row.isr.includes(broker) || damageOf(row, broker).ranges.length > 0);
  if (holders.length === 0) return [];
  let ranges = damagedOnAll(row, holders);
  for (const broker of holders) {
    const { ranges: own, unavailable = [] } = damageOf(row, broker);
    // The last range of a full report may cover intact records. A later request gets to it.
    if (own.length >= REPORTED_RANGES_MAX) ranges = withoutRange(ranges, own.at(-1)!);
    if (holders.length < row.replicas.length) ranges = commonRanges(ranges, unavailable);
  }
  return ranges;
}
