import { isInternalTopic } from "#contract/internal-topics.ts";
import type { PartitionBackup } from "../../../broker/backup/format/restore-point.ts";
import { decodeManifest } from "../../../broker/remote/format/manifest-codec.ts";
import { ObjectKeys, parseObjectName } from "../../../broker/remote/format/object-keys.ts";
import { entryIn } from "../oracle/entry-in.ts";
import { type ExpectedLog, nameOfLog, outcomesOf } from "../oracle/invariant-23-restored-records.ts";
import type { SourceTransaction, SourceTransactions } from "../oracle/invariant-24-restored-transactions.ts";
import type { MissedTombstones } from "../oracle/missed-tombstones.ts";
import type { Oracle } from "../oracle/oracle.ts";
import type { SourceLog, SourceLogs } from "../oracle/source-logs.ts";
import type { Bucket } from "../world/object-store.ts";
import { WALL_START_MS } from "../world/process.ts";
import type { StoredPoint } from "./bucket-history.ts";

export const READERS_GROUP = "followers";

/** An offset commit of READERS_GROUP. Its offsets ascend. */
export interface ReaderCommit {
  readonly offset: number;
  readonly sentMs: number;
  confirmedMs: number;
}

/** What happened in the cluster that was backed up. */
export interface SourceHistory {
  readonly oracle: Oracle;
  readonly logs: SourceLogs;
  /** Of partition 0 of the first topic. */
  readonly commits: readonly ReaderCommit[];
  /** The topic that groups consume. */
  readonly input: string;
}

/** What a restore of one point must yield. */
export interface Expectation extends SourceTransactions {
  readonly logs: readonly ExpectedLog[];
  /** Whatever was confirmed before this time is in the restore point. */
  readonly coveredMs: number;
  readonly storedMs: number;
  /** The point is complete, so the partitions agree with each other. */
  readonly isConsistent: boolean;
}

/** The point's time is by the coordinator's clock. */
const coveredMsOf = ({ oracle }: SourceHistory, { point, storedMs }: Pick<StoredPoint, "point" | "storedMs">): number =>
  point.timeMs - WALL_START_MS - oracle.facts.clocks.aheadMs(storedMs) - 1;

/** The entries name only leader epochs and offsets. The records are those that the simulator saw the leaders commit. */
export function expectationOf(
  source: SourceHistory,
  { backup, point, storedMs }: StoredPoint,
  bucket: Bucket,
): Expectation {
  const keys = new ObjectKeys(backup.clusterId);
  const { facts } = source.oracle;
  const excused = source.oracle.transactions.excusedAt(storedMs);
  const logs = point.partitions.map((entry): ExpectedLog => {
    const { topicId, partition, leaderEpoch, logStart, endOffset } = entry;
    const [known, topic] = [facts.partition(topicId, partition), facts.nameOf(topicId)];
    const committed = source.logs.of(known).terms.get(leaderEpoch)?.records ?? [];
    const records = committed.slice(logStart, endOffset).filter((record) => record !== undefined);
    const doubtfulKeys = new Set(records.filter((one) => excused.has(one.transaction ?? "")).map(({ key }) => key));
    const missedTombstones = missedByUploaders(source.logs.of(known), uploadsOf(entry, { keys, bucket }));
    const kind = { isCompacted: known.isCompacted, isInternal: isInternalTopic(topic), doubtfulKeys, missedTombstones };
    return { topic, partition, logStart, endOffset, records, outcomes: outcomesOf(records), ...kind };
  });
  const isConsistent = point.outdated.length === 0;
  return {
    logs,
    transactions: transactionsOf(source),
    excused,
    coveredMs: coveredMsOf(source, { point, storedMs }),
    storedMs,
    isConsistent,
  };
}

/** The offsets of an entry that one leader has uploaded. */
interface Upload {
  readonly leaderEpoch: number;
  readonly from: number;
  readonly to: number;
}

function uploadsOf(entry: PartitionBackup, { keys, bucket }: { keys: ObjectKeys; bucket: Bucket }): Upload[] {
  const object = entry.history && bucket.get(keys.manifest(entry, entry.history.manifest));
  const segments = (object && decodeManifest(object.bytes))?.segments ?? [];
  const history = segments.map(({ name, baseOffset: from, endOffset: to }) => {
    return { leaderEpoch: parseObjectName(name)!.leaderEpoch, from, to };
  });
  return [...history, ...entry.tail];
}

/** A missed tombstone excuses only the upload of the leader that has missed it. */
function missedByUploaders({ terms }: SourceLog, uploads: readonly Upload[]): MissedTombstones {
  const missed = new Map<number, number[]>();
  for (const { leaderEpoch, from, to } of uploads) {
    for (const [tombstone, older] of terms.get(leaderEpoch)?.missedTombstones ?? []) {
      entryIn(missed, tombstone, () => []).push(...older.filter((offset) => from <= offset && offset < to));
    }
  }
  return missed;
}

function transactionsOf({ oracle: { facts, transactions }, logs }: SourceHistory): Map<string, SourceTransaction> {
  const all = new Map<string, SourceTransaction>();
  for (const [name, asked] of transactions.asked) all.set(name, { ...asked, records: new Map() });
  for (const partition of facts.partitions.values()) {
    const log = nameOfLog({ topic: facts.nameOf(partition.topicId), partition: partition.partition });
    // After a loss, a producer may have written a record again.
    const seen = new Set<string>();
    for (const record of logs
      .of(partition)
      .terms.values()
      .flatMap(({ records }) => records)) {
      if (record === undefined || record.transaction === null || seen.has(record.content)) continue;
      seen.add(record.content);
      const records = all.get(record.transaction)?.records;
      if (records !== undefined) entryIn(records, log, () => []).push(record);
    }
  }
  return all;
}

/** Null if the entry has all that was committed before the point's time, and nothing that its leader had not. */
export function entryProblem(source: SourceHistory, { point, storedMs }: StoredPoint, entry: PartitionBackup) {
  const { topicId, partition, leaderEpoch, logStart, endOffset } = entry;
  const known = source.oracle.facts.partition(topicId, partition);
  const log = source.logs.of(known);
  const term = log.terms.get(leaderEpoch);
  const highWatermark = term?.highWatermarks.findLast(({ atMs }) => atMs <= storedMs)?.offset ?? -1;
  if (term === undefined || endOffset > highWatermark) {
    return `ends at ${endOffset}, but the leader of epoch ${leaderEpoch} had committed only up to ${highWatermark}`;
  }
  // Records that an earlier leader has deleted stay deleted, even if its successor has missed the deletion.
  const deletedEnd = Math.max(...log.terms.values().map((one) => (one.leaderEpoch <= leaderEpoch ? one.logStart : 0)));
  if (logStart > deletedEnd)
    return `starts at ${logStart}, but no leader had deleted the records from ${deletedEnd} on`;
  const isOutdated = point.outdated.some((one) => one.topicId === topicId && one.partition === partition);
  const elections = known.lossyElections.filter(({ atMs }) => atMs <= storedMs);
  const committedEnd = isOutdated ? 0 : log.committedEndAt(coveredMsOf(source, { point, storedMs }), elections);
  return endOffset < committedEnd ? `ends at ${endOffset}, but ${committedEnd} was committed before its time` : null;
}
