import { WALL_START_MS } from "../world/process.ts";
import { entryIn } from "./entry-in.ts";
import type { Facts, PartitionFacts } from "./facts.ts";
import { lossyElectionsAfter } from "./lossy-elections.ts";
import { standingOf } from "./outcomes.ts";
import { GONE, type KeyedRecord } from "./record-names.ts";
import type { MirroredBatch } from "./mirrored-batch.ts";
import type { GoneRecord, ReplicaMirror } from "./replica-mirror.ts";

/*
 * What compaction may take: a record whose key has a later one in the log, committed by then, and a tombstone whose
 * time has come. Of each key the last record stays where it is.
 */

/** Where a record was written, and its name; whether it is there still is another question. */
export interface WrittenRecord {
  readonly offset: number;
  readonly leaderEpoch: number;
  readonly id: number;
}

/** Whether a replica has what is committed at an offset: the record, or its place and what took it. */
export function holds(
  facts: Facts,
  partition: PartitionFacts,
  { mirror, offset, id }: { mirror: ReplicaMirror | undefined; offset: number; id: number },
): boolean {
  const held = mirror?.idAt(offset);
  if (held === id) return true;
  if (mirror === undefined || held !== GONE) return false;
  const written = partition.ledger.writtenAt(offset);
  if (partition.damage.size > 0 && written.some((one) => one.id === id && partition.wasDeleted(one))) return true;
  if (!partition.isCompacted) return written.some((one) => one.id === id && partition.wasDestroyed(one));
  if (standingOf(partition, partition.goneIn[offset] ?? -1, offset) === "nothing") return true;
  const last = lastOfKeys(facts, partition, mirror).get(facts.contents.record(id)?.key ?? "");
  if (last === undefined) return false;
  return mirror.idAt(last.offset) === last.id || mayBeGone(partition, last);
}

/** Names the place of a record for ever. */
export const placeOf = ({ leaderEpoch, offset }: Pick<WrittenRecord, "leaderEpoch" | "offset">): string =>
  `${leaderEpoch}/${offset}`;

/**
 * Whether the last record of a key may be gone, and the key with it: a tombstone in its time, or one that went for a
 * record which is among what is listed as lost. Whoever copied the compacted log had nothing else of the key then.
 * Repair also writes placeholders for records below the log start.
 */
export function mayBeGone(partition: PartitionFacts, last: WrittenRecord): boolean {
  if (partition.damage.size > 0 && partition.wasDeleted(last)) return true;
  const place = placeOf(last);
  return partition.expired.has(place) || (partition.supersededBy.get(place) ?? -1) >= partition.lostFrom;
}

const counts = (partition: PartitionFacts, { leaderEpoch, offset }: WrittenRecord): boolean =>
  standingOf(partition, leaderEpoch, offset) === "counts";

const knownLasts = new WeakMap<ReplicaMirror, { version: number; lasts: ReadonlyMap<string, WrittenRecord> }>();

/** The last record of each key that was ever written into what a replica holds now, and was not aborted. */
export function lastOfKeys(
  facts: Facts,
  partition: PartitionFacts,
  mirror: ReplicaMirror,
): ReadonlyMap<string, WrittenRecord> {
  const { version } = mirror;
  const known = knownLasts.get(mirror);
  if (known?.version === version) return known.lasts;
  const lasts = new Map<string, WrittenRecord>();
  for (const record of everWritten(partition, mirror, mirror.start)) {
    const { key } = facts.contents.record(record.id) ?? {};
    if (key !== undefined && counts(partition, record)) lasts.set(key, record);
  }
  knownLasts.set(mirror, { version, lasts });
  return lasts;
}

/** What was written at each offset from `fromOffset` on, whether compaction has left it there or not. */
export function* everWritten(
  partition: PartitionFacts,
  mirror: ReplicaMirror,
  fromOffset: number,
): Generator<WrittenRecord> {
  for (let at = mirror.batchIndexOf(fromOffset); at < mirror.batches.length; at++) {
    const { baseOffset, count, leaderEpoch } = mirror.batches[at] as MirroredBatch;
    for (let offset = Math.max(fromOffset, baseOffset); offset < baseOffset + count; offset++) {
      const held = mirror.idAt(offset);
      const id = held === GONE ? partition.written.idAt(leaderEpoch, offset) : held;
      if (id !== undefined) yield { offset, leaderEpoch, id };
    }
  }
}

/** Whether `gone` went from a replica by right. */
export function checkGone(facts: Facts, partition: PartitionFacts, what: { mirror: ReplicaMirror; gone: GoneRecord }) {
  const { mirror, gone } = what;
  const { offset, id, batch } = gone;
  facts.counters.cleanedRecords++;
  partition.goneIn[offset] = batch.leaderEpoch;
  const standing = standingOf(partition, batch.leaderEpoch, offset);
  // Whether a marker went before its time is for readers to find out.
  if (standing === "nothing") return;
  if (standing === "open") {
    return facts.fail(1, `${partition.name}: broker ${mirror.broker} has compacted an open transaction at ${offset}`);
  }
  const place = placeOf({ offset, leaderEpoch: batch.leaderEpoch });
  const record = facts.contents.record(id) ?? { key: "", isTombstone: false, timestampMs: 0 };
  const { key, isTombstone } = record;
  if (isTombstone) entryIn(partition.tombstoneRemovers, place, () => new Set()).add(mirror.broker);
  if (isTooYoung(facts, partition, record)) {
    const lag = `${partition.minCompactionLagMs} ms`;
    return facts.fail(1, `${partition.name}: broker ${mirror.broker} has compacted offset ${offset} before ${lag}`);
  }
  const fault = isTombstone ? whyTooEarly(facts, partition, gone) : "it stood for its key";
  if (fault === null) {
    // Also where a later record of its key follows now: that may be cut off again.
    facts.counters.expiredTombstones++;
    partition.expired.add(place);
    return;
  }
  const next = nextOfKey(facts, partition, { mirror, key, offset });
  if (next !== undefined && wasCommitted(facts, partition, { offset: next, leaderEpoch: mirror.epochAt(next) ?? -1 })) {
    partition.supersededBy.set(place, next);
    return;
  }
  if (next === undefined && isFromPartialCopy(partition, { mirror, offset, place })) return;
  const follower = next === undefined ? "" : `; the next one, at ${next}, is not committed`;
  const lacks = `broker ${mirror.broker} has no more the record of key ${key} at offset ${offset}`;
  facts.fail(1, `${partition.name}: ${lacks}: ${fault}${follower}`);
}

/**
 * A follower that is still copying a compacted log has removals without the records that caused them, and no
 * `superseded-checkpoint` that says so. Repair passes such a removal on to another follower that is out of sync.
 */
function isFromPartialCopy(
  partition: PartitionFacts,
  { mirror, offset, place }: { mirror: ReplicaMirror; offset: number; place: string },
): boolean {
  const next = partition.supersededBy.get(place);
  const gapAt = partition.damage.get(mirror.broker)?.firstMissingFrom(offset) ?? null;
  if (next === undefined || gapAt === null || partition.members.includes(mirror.broker)) return false;
  return partition.mirrors.values().some((one) => one !== mirror && one.idAt(offset) === GONE && one.end <= next);
}

/** Whether a record went before its `min.compaction.lag.ms`, by any clock. */
export const isTooYoung = (facts: Facts, partition: PartitionFacts, { timestampMs }: KeyedRecord): boolean =>
  timestampMs + partition.minCompactionLagMs > WALL_START_MS + facts.nowMs + facts.clocks.aheadMs(facts.nowMs) + 1;

function nextOfKey(
  facts: Facts,
  partition: PartitionFacts,
  { mirror, key, offset }: { mirror: ReplicaMirror; key: string; offset: number },
): number | undefined {
  const isNext = (record: WrittenRecord): boolean =>
    facts.contents.record(record.id)?.key === key && counts(partition, record);
  return (everWritten(partition, mirror, offset + 1).find(isNext) ?? destroyedEnd(partition, mirror).find(isNext))
    ?.offset;
}

/** The records that a fault has destroyed at the end of a replica's log. A mirror lists only those between batches. */
function* destroyedEnd(partition: PartitionFacts, { broker, end }: ReplicaMirror): Generator<WrittenRecord> {
  for (let offset = end; ; offset++) {
    const leaderEpoch = partition.damage.get(broker)?.epochOfMissing(offset);
    if (leaderEpoch === undefined) return;
    const id = partition.written.idAt(leaderEpoch, offset);
    if (id !== undefined) yield { offset, leaderEpoch, id };
  }
}

/** A committed record is on all members, unless a lossy election has discarded it, or the leader awaits the store. */
function wasCommitted(
  facts: Facts,
  partition: PartitionFacts,
  record: { offset: number; leaderEpoch: number },
): boolean {
  const { offset, leaderEpoch } = record;
  const isDiscarded = lossyElectionsAfter(partition, leaderEpoch).some(({ keptTo }) => keptTo <= offset);
  if ((partition.hasLost || partition.unclean !== null) && (isDiscarded || offset < partition.adoptableTo)) return true;
  const members = partition.members.filter((id) => !facts.unsettled.has(id) && !partition.torn.has(id));
  const endOf = (id: number): number =>
    Math.max(partition.mirrors.get(id)?.end ?? 0, partition.damage.get(id)?.end ?? 0);
  return offset < Math.min(...members.map(endOf));
}

/** Null when a tombstone could go: a compaction had set it a time, `delete.retention.ms` ahead, and that has come. */
export function whyTooEarly(facts: Facts, partition: PartitionFacts, { offset, batch }: GoneRecord): string | null {
  const { deleteHorizonMs } = batch;
  if (deleteHorizonMs === null) return "it had no time to go";
  const writtenMs = WALL_START_MS + (partition.writtenAtUs[offset] ?? 0) / 1000;
  if (deleteHorizonMs < writtenMs + partition.deleteRetentionMs - facts.clocks.behindMs)
    return "it was to go too early";
  return deleteHorizonMs > WALL_START_MS + facts.nowMs + facts.clocks.aheadMs(facts.nowMs) + 1
    ? "its time had not come"
    : null;
}
