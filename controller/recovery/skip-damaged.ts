import { kafkaErrors } from "#base/error-codes.ts";
import { type BrokerId, type Offset, offset } from "#base/ids.ts";
import { commonRanges, type OffsetRanges, withRange } from "#base/offset-ranges.ts";
import type { AdminResponse } from "#contract/admin-calls.ts";
import type { PartitionName } from "#contract/control.ts";
import { REPORTED_RANGES_MAX, type SkipDamaged, type SkipRequest } from "#contract/damage.ts";
import { damageOf, hasFailed } from "#contract/partition-damage.ts";
import { copyHolders, isDeclaredLost } from "#contract/replica-standing.ts";
import type { PartitionRow } from "#contract/rows.ts";
import { declareLostArguments } from "#contract/skip-advice.ts";
import { declarationProblem } from "../machine/decide/loss-declaration-requested.ts";
import type { Event } from "../machine/events.ts";
import { hasLeader, isAlive, partitionOf, type State, topicByName } from "../machine/state.ts";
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

/**
 * Tells every replica to skip the offsets that no replica can read. Only the copies that are declared lost are stored,
 * so the request can be repeated.
 * @param decide  resolves once the event's changes are committed
 */
export async function skipDamaged(
  request: SkipRequest,
  links: SkipLinks,
  decide: (event: Event) => Promise<AdminResponse>,
): Promise<AdminResponse> {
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
  const lost = (request.declaredLost ?? []).filter((broker) => !isDeclaredLost(row, broker));
  const invalid = declarationProblem(links.state(), row, lost);
  if (invalid !== null) return rejected(kafkaErrors.INVALID_REQUEST, invalid);
  const replicas = row.replicas.filter((broker) => !lost.includes(broker) && !isDeclaredLost(row, broker));
  const rejection = absentCopy(links.state(), row, lost) ?? unreadCopy({ ...row, replicas }, ends, links);
  if (rejection !== null) return rejection;
  const ranges = skippableRanges({ ...row, replicas }, ends);
  if (ranges.length === 0) {
    const problem = "No offset is damaged on every replica. The replicas repair each other automatically.";
    return rejected(kafkaErrors.INVALID_REQUEST, problem);
  }
  const message: SkipDamaged = { type: "skipDamaged", ...name, ranges };
  if (!request.validateOnly) {
    if (lost.length > 0) {
      const response = await decide({ kind: "lossDeclarationRequested", partition: name, brokers: lost });
      if (response.kind !== "skipDamaged" || response.errorCode !== kafkaErrors.NONE) return response;
    }
    for (const broker of replicas) links.send(broker, message);
    const changes = [{ topic: request.topic, effect: "records-discarded", partitions: [row.partition] }] as const;
    links.publishEvent({ cause: "damage-skipped", brokers: [], isClusterWide: false, isPartial: false, changes });
  }
  return { kind: "skipDamaged", errorCode: kafkaErrors.NONE, errorMessage: null, ranges };
}

/** Rejects the skip while a broker with a copy is down, unless `lost` lists that broker. */
function absentCopy(state: State, row: PartitionRow, lost: readonly BrokerId[]): Response | null {
  const down = copyHolders(row).filter((broker) => !isAlive(state, broker));
  const awaited = down.filter((broker) => !lost.includes(broker));
  if (awaited.length === 0) return null;
  const election = hasLeader(row) ? "" : "elect a leader, and then ";
  return rejected(
    kafkaErrors.BROKER_NOT_AVAILABLE,
    `Broker ${awaited.join(", ")} is unavailable and may have an intact copy. Start it, and retry. If it will not ` +
      `return, ${election}use ${declareLostArguments(down).join(" ")} to declare its copy of the partition lost.`,
  );
}

/** Rejects the skip while the replica of a running broker has failed, or has not reported its log end. */
function unreadCopy(row: PartitionRow, ends: ReadonlyMap<BrokerId, Offset | null>, links: SkipLinks): Response | null {
  const failed = row.replicas.find((broker) => hasFailed(row, broker));
  if (failed !== undefined) {
    const problem = `The replica on broker ${failed} has failed and may have an intact copy.`;
    return rejected(kafkaErrors.KAFKA_STORAGE_ERROR, `${problem} Repair or replace its disk, and retry.`);
  }
  const silent = row.replicas.find((broker) => !links.hasSession(broker) || ends.get(broker) === null);
  if (silent === undefined) return null;
  const problem = `Broker ${silent} has not reported its log and may have an intact copy.`;
  return rejected(kafkaErrors.BROKER_NOT_AVAILABLE, `${problem} Check the broker's log, and retry.`);
}

/**
 * The offsets that some replica reports as damaged, and that every other replica reports too or does not have yet.
 * Status derives `unreadableRanges` from the row alone. A skip destroys records, so it checks the log ends too.
 */
function skippableRanges(row: PartitionRow, ends: ReadonlyMap<BrokerId, Offset | null>): OffsetRanges {
  const reported = row.replicas.flatMap((broker) => damageOf(row, broker).ranges).reduce(withRange, []);
  return row.replicas
    .map((broker): OffsetRanges => {
      // The last range of a full report may cover intact records. A later request gets to it.
      const damaged = damageOf(row, broker).ranges.slice(0, REPORTED_RANGES_MAX - 1);
      const from = ends.get(broker) ?? null;
      return from === null ? damaged : withRange(damaged, { from, to: offset(Number.MAX_SAFE_INTEGER) });
    })
    .reduce(commonRanges, reported);
}
