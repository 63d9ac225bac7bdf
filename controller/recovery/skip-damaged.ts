import { kafkaErrors } from "#base/error-codes.ts";
import { type BrokerId, type Offset, offset } from "#base/ids.ts";
import { commonRanges, type OffsetRanges, withRange } from "#base/offset-ranges.ts";
import type { AdminRequest, AdminResponse, PartitionName } from "#contract/control.ts";
import { REPORTED_RANGES_MAX, type SkipDamaged } from "#contract/damage.ts";
import { damageOf, hasFailed } from "#contract/partition-damage.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { partitionOf, type State, topicByName } from "../machine/state.ts";
import type { UntimedEvent } from "../timeline/commit-events.ts";

type Response = Extract<AdminResponse, { kind: "skipDamaged" }>;

export interface SkipLinks {
  state(): State;
  hasSession(broker: BrokerId): boolean;
  askEnd(broker: BrokerId, partition: PartitionName): Promise<Offset | null>;
  send(broker: BrokerId, message: SkipDamaged): boolean;
  publishEvent(event: UntimedEvent): void;
}

const rejected = (errorCode: number, errorMessage: string): Response => ({
  kind: "skipDamaged",
  errorCode,
  errorMessage,
  ranges: [],
});

const NO_PARTITION = rejected(kafkaErrors.UNKNOWN_TOPIC_OR_PARTITION, "No such partition.");

/** Tells every replica to skip the offsets that no replica can read. Nothing is stored: the request can be repeated. */
export async function skipDamaged(
  request: Extract<AdminRequest, { kind: "skipDamaged" }>,
  links: SkipLinks,
): Promise<Response> {
  const topic = topicByName(links.state(), request.topic);
  const asked = topic === null ? undefined : links.state().partitions.get(topic.topicId)?.[request.partition];
  if (asked === undefined) return NO_PARTITION;
  const name = { topicId: asked.topicId, partition: asked.partition };
  // A replica that waits behind a damaged range does not report it. Its log end shows that it lacks the records too.
  const ends = new Map<BrokerId, Offset | null>();
  await Promise.all(
    asked.replicas
      .filter((broker) => links.hasSession(broker))
      .map(async (broker) => ends.set(broker, await links.askEnd(broker, name))),
  );
  const row = partitionOf(links.state(), name);
  if (row === null) return NO_PARTITION;
  if (row.damaged === undefined)
    return rejected(kafkaErrors.INVALID_REQUEST, "No replica of the partition reports damage.");
  const isSilent = (broker: BrokerId): boolean => ends.get(broker) === null && !hasFailed(row, broker);
  const absent = row.replicas.find((broker) => !links.hasSession(broker) || isSilent(broker));
  if (absent !== undefined) {
    const problem = `Broker ${absent} is unavailable and may have an intact copy.`;
    return rejected(
      kafkaErrors.BROKER_NOT_AVAILABLE,
      `${problem} Start it, with an empty disk if its disk is lost, and retry.`,
    );
  }
  const failed = row.replicas.find((broker) => hasFailed(row, broker));
  if (failed !== undefined) {
    const problem = `The replica on broker ${failed} has failed and may have an intact copy.`;
    return rejected(kafkaErrors.KAFKA_STORAGE_ERROR, `${problem} Repair or replace its disk, and retry.`);
  }
  const ranges = skippableRanges(row, ends);
  if (ranges.length === 0) {
    const problem = "No offset is damaged on every replica. The replicas repair each other automatically.";
    return rejected(kafkaErrors.INVALID_REQUEST, problem);
  }
  const message: SkipDamaged = { type: "skipDamaged", ...name, ranges };
  if (!request.validateOnly) {
    for (const broker of row.replicas) links.send(broker, message);
    const changes = [{ topic: request.topic, effect: "records-discarded", partitions: [row.partition] }] as const;
    links.publishEvent({ cause: "damage-skipped", brokers: [], isClusterWide: false, isPartial: false, changes });
  }
  return { kind: "skipDamaged", errorCode: kafkaErrors.NONE, errorMessage: null, ranges };
}

/**
 * The offsets that some replica reports as damaged, and that every other replica reports too or does not have yet.
 * Status derives `unreadableRanges` from the row alone. A skip destroys records, so it checks the log ends too.
 */
function skippableRanges(row: PartitionRow, ends: ReadonlyMap<BrokerId, Offset | null>): OffsetRanges {
  const reported = (row.damaged ?? []).flatMap(({ ranges }) => ranges).reduce(withRange, []);
  return row.replicas
    .map((broker): OffsetRanges => {
      // The last range of a full report may cover intact records. A later request gets to it.
      const damaged = damageOf(row, broker).ranges.slice(0, REPORTED_RANGES_MAX - 1);
      const from = ends.get(broker) ?? null;
      return from === null ? damaged : withRange(damaged, { from, to: offset(Number.MAX_SAFE_INTEGER) });
    })
    .reduce(commonRanges, reported);
}
