import type { TopicTiering } from "#contract/tiering.ts";
import type { Facts, PartitionFacts } from "./facts.ts";
import { confirmedLogStart } from "./invariant-1-deleted-stays-deleted.ts";
import { checkLogStart } from "./invariant-19-local-log-start.ts";
import type { MirroredManifest } from "./remote-records.ts";
import type { TieringOracle } from "./tiering.ts";

interface StoreFacts {
  /** The keys that restore points and pins name. */
  readonly named: ReadonlySet<string>;
  /** By prefix: the keys that were lost during its last list. */
  readonly unlisted: ReadonlyMap<string, readonly string[]>;
}

/** What tiered storage has yet to do after the last fault: a reason, or only an orphan to delete. Null if nothing. */
export type Untiered = string | { readonly orphanKey: string } | null;

export function notTiered(facts: Facts, oracle: TieringOracle, { named, unlisted }: StoreFacts): Untiered {
  const needed = new Set(named);
  for (const partition of facts.partitions.values()) {
    const tiering = oracle.tieringOf(partition);
    if (tiering === null) continue;
    const why = notUploaded(facts, partition);
    if (why !== null) return why;
    for (const key of neededKeys(oracle, partition, tiering)) needed.add(key);
  }
  for (const { topicId, name, config, tiering } of facts.topics.values()) {
    if (facts.partition(topicId, 0).isDeleted) continue;
    if (config["remote.storage.enable"] === "true" && tiering?.isEnabled !== true) return `topic ${name} is not tiered`;
    const prefixes = tiering?.purges.map((generation) => oracle.store.keys.generationPrefix(topicId, generation)) ?? [];
    // Brokers cannot tell a broker that is gone from a partitioned leader, so the claims stay, and nothing else.
    if (facts.goneBrokers.size > 0) {
      const keys = oracle.store.existing.values().filter((key) => prefixes.some((prefix) => key.startsWith(prefix)));
      for (const key of keys) if (oracle.store.keys.parse(key)?.kind === "claim") needed.add(key);
      continue;
    }
    const mustPurge = prefixes.some((prefix) => !named.values().some((key) => key.startsWith(prefix)));
    if (mustPurge) return `topic ${name} still lists generations to purge`;
  }
  // Only a purge lists a whole generation. No row permits the deletion of an object that returns after the purge.
  const hasReturnedLate = (key: string): boolean => {
    const { topicId, generation } = oracle.store.keys.parse(key)!;
    return unlisted.get(oracle.store.keys.generationPrefix(topicId, generation))?.includes(key) === true;
  };
  const orphan = oracle.store.existing
    .values()
    .find((key) => !needed.has(key) && !oracle.isInherited(key) && !hasReturnedLate(key));
  return orphan === undefined ? null : { orphanKey: orphan };
}

function notUploaded(facts: Facts, partition: PartitionFacts): string | null {
  const { name, row, remote, topicId } = partition;
  if (row?.awaitsStore === true) return `${name} awaits the store`;
  const leader = partition.mirrors.get(row?.leader ?? -1);
  if (remote === null || leader === undefined) return null;
  const config = facts.topics.get(topicId)?.config ?? {};
  const expires = Number(config["local.retention.ms"] ?? -1) >= 0;
  const dueEnd = expires ? leader.end : (leader.files.at(-1)?.start ?? 0);
  if (remote.end < dueEnd && dueEnd > partition.storedLogStart)
    return `${name} is uploaded to ${remote.end} of ${dueEnd}`;
  for (const { broker, start, end } of expires ? partition.mirrors.values() : []) {
    // A broker that never starts again deletes nothing.
    if (facts.goneBrokers.has(broker)) continue;
    if (start < end) return `${name} keeps the expired offsets ${start} to ${end} on broker ${broker}`;
  }
  const first = remote.newest?.manifest.segments[0];
  const logStart = confirmedLogStart(partition);
  if (first === undefined || first.endOffset > logStart) return null;
  return `${name} is deleted below ${logStart}, but the store keeps offsets ${first.baseOffset} to ${first.endOffset}`;
}

/** The newest manifest, its remote segments and the claims since. */
function* neededKeys({ store }: TieringOracle, partition: PartitionFacts, tiering: TopicTiering): Generator<string> {
  const { newest, names, manifests } = store.generationOf(partition, tiering.generation);
  for (const one of manifests.values()) {
    if (one !== newest && (newest === null || !hasOtherRecords(one, newest))) continue;
    yield one.key;
    for (const segment of one.manifest.segments) yield store.keys.segment(partition as never, segment);
  }
  for (const [key, { kind, leaderEpoch }] of names) {
    if (kind === "claim" && leaderEpoch >= (newest?.manifest.id.leaderEpoch ?? 0)) yield key;
  }
}

/** A deposed leader has uploaded records that a lossy election gave up. They stay until retention passes them. */
function hasOtherRecords({ manifest, batches }: MirroredManifest, newest: MirroredManifest): boolean {
  const { id, logStart, epochs, endOffset } = newest.manifest;
  const last = batches.at(-1);
  if (last === undefined || manifest.id.leaderEpoch >= id.leaderEpoch || manifest.endOffset <= logStart) return false;
  const epoch = epochs.findLast(({ startOffset }) => startOffset < manifest.endOffset)?.epoch;
  return manifest.endOffset > endOffset || epoch !== last.leaderEpoch;
}

/** Auditors have read all history that is not deleted. */
export function checkHistoryRead(facts: Facts): void {
  for (const partition of facts.partitions.values()) {
    checkLogStart(facts, partition, { who: "the auditor", logStart: partition.auditedFrom });
  }
}
