import { assert } from "#base/assert.ts";
import { encodeRecord } from "#base/checked-record.ts";
import type { LeaderEpoch, Offset, PartitionIndex, TopicId } from "#base/ids.ts";
import type { PartitionRef } from "../../remote/format/object-keys.ts";
import { isIntegerList, readVersioned } from "../../remote/format/versioned-record.ts";
import { parsePointId } from "./backup-keys.ts";
import { NameTable } from "./name-table.ts";
import type { BundleRun, History, PartitionBackup, RestorePoint } from "./restore-point.ts";

const VERSION = 1;

/** A partition takes about 80 bytes. Topic ids, generations and writers are indexes in `StoredPoint.names`. */
type StoredEntry = readonly [
  /** Topic, partition, leader epoch, log start, end offset. */
  bounds: readonly number[],
  /** Empty, or the manifest's generation, leader epoch, sequence and writer, its end offset and its bytes. */
  history: readonly number[],
  /** For each run: writer, leader epoch, first sequence, last sequence, from, to, bytes. */
  tail: readonly number[],
  /** Leader epoch and start offset, alternately. */
  epochs: readonly number[],
];

const ENTRY_FIELDS = [5, 6, 7, 2] as const;

interface StoredPoint extends Pick<RestorePoint, "id" | "previous" | "metadata" | "writers" | "intervalMs"> {
  readonly names: readonly string[];
  readonly partitions: readonly StoredEntry[];
  /** Topic and partition, alternately. */
  readonly outdated: readonly number[];
  /** Start and end, alternately. */
  readonly gaps?: readonly number[];
}

export function encodePoint(point: RestorePoint): Uint8Array {
  const { id, previous, metadata, writers, intervalMs, gaps } = point;
  const name = parsePointId(id);
  assert(name?.timeMs === point.timeMs, "a restore point's id has its time");
  assert(name.isPartial === point.outdated.length > 0, "a restore point's id says whether it is partial");
  const table = new NameTable();
  const partitions = point.partitions.map((entry) => storedEntry(entry, table));
  const outdated = point.outdated.flatMap(({ topicId, partition }) => [table.indexOf(topicId), partition]);
  const stored: StoredPoint = {
    id,
    previous,
    metadata,
    writers,
    names: table.names,
    partitions,
    outdated,
    ...(intervalMs !== undefined && { intervalMs }),
    ...(gaps && { gaps: gaps.flatMap(({ fromMs, toMs }) => [fromMs, toMs]) }),
  };
  return encodeRecord(VERSION, stored);
}

function storedEntry(entry: PartitionBackup, table: NameTable): StoredEntry {
  const storedHistory = ({ manifest: id, endOffset, sizeBytes }: History): number[] => [
    ...[table.indexOf(id.generation), id.leaderEpoch, id.sequence, table.indexOf(id.writer)],
    ...[endOffset, sizeBytes],
  ];
  return [
    [table.indexOf(entry.topicId), entry.partition, entry.leaderEpoch, entry.logStart, entry.endOffset],
    entry.history === null ? [] : storedHistory(entry.history),
    entry.tail.flatMap((run) => [
      ...[table.indexOf(run.writer), run.leaderEpoch, run.firstSequence, run.lastSequence],
      ...[run.from, run.to, run.sizeBytes],
    ]),
    entry.epochs.flatMap(({ epoch, startOffset }) => [epoch, startOffset]),
  ];
}

/** Null if the content is damaged. Throws ObjectStoreError if a newer release wrote it. */
export function decodePoint(bytes: Uint8Array): RestorePoint | null {
  const record = readVersioned(bytes, { what: "restore point", version: VERSION });
  if (record === null || record.end !== bytes.length || !isStoredPoint(record.value)) return null;
  const { id, previous, metadata, writers, names, partitions, outdated, intervalMs, gaps } = record.value;
  return {
    ...{ id, timeMs: parsePointId(id)!.timeMs, previous, metadata, writers },
    partitions: partitions.map((entry) => entryOf(entry, names)),
    outdated: groupsOf(outdated, 2).map((fields) => partitionOf(fields, names)),
    ...(intervalMs !== undefined && { intervalMs }),
    ...(gaps && { gaps: groupsOf(gaps, 2).map((times) => ({ fromMs: times[0]!, toMs: times[1]! })) }),
  };
}

const isPointId = (value: unknown): boolean => typeof value === "string" && parsePointId(value) !== null;

function isStoredPoint(value: unknown): value is StoredPoint {
  const { id, metadata, writers, names, partitions, outdated, intervalMs, gaps } = (value ??
    {}) as Partial<StoredPoint>;
  const isEntry = (entry: unknown): boolean =>
    Array.isArray(entry) && ENTRY_FIELDS.every((count, index) => isIntegerList(entry[index], count));
  return (
    isPointId(id) &&
    isPointId(metadata) &&
    isIntegerList(Object.values(writers ?? [null])) &&
    isIntegerList(outdated, 2) &&
    isIntegerList([intervalMs ?? 0]) &&
    isIntegerList(gaps ?? [], 2) &&
    Array.isArray(names) &&
    // The names become parts of keys.
    names.every((name) => typeof name === "string" && /^[0-9a-f]+$/.test(name)) &&
    Array.isArray(partitions) &&
    partitions.every(isEntry)
  );
}

const groupsOf = (fields: readonly number[], size: number): number[][] =>
  Array.from({ length: fields.length / size }, (_, index) => fields.slice(index * size, (index + 1) * size));

const partitionOf = (fields: readonly number[], names: readonly string[]): PartitionRef => ({
  topicId: names[fields[0]!] as TopicId,
  partition: fields[1] as PartitionIndex,
});

function entryOf([bounds, history, tail, epochs]: StoredEntry, names: readonly string[]): PartitionBackup {
  return {
    ...partitionOf(bounds, names),
    leaderEpoch: bounds[2] as LeaderEpoch,
    logStart: bounds[3] as Offset,
    endOffset: bounds[4] as Offset,
    history: history.length === 0 ? null : historyOf(history, names),
    tail: groupsOf(tail, 7).map((fields) => runOf(fields, names)),
    epochs: groupsOf(epochs, 2).map(([epoch, start]) => ({
      epoch: epoch as LeaderEpoch,
      startOffset: start as Offset,
    })),
  };
}

const historyOf = (fields: readonly number[], names: readonly string[]): History => ({
  manifest: {
    generation: names[fields[0]!]!,
    leaderEpoch: fields[1] as LeaderEpoch,
    sequence: fields[2]!,
    writer: names[fields[3]!]!,
  },
  endOffset: fields[4] as Offset,
  sizeBytes: fields[5]!,
});

const runOf = (fields: readonly number[], names: readonly string[]): BundleRun => ({
  writer: names[fields[0]!]!,
  leaderEpoch: fields[1] as LeaderEpoch,
  firstSequence: fields[2]!,
  lastSequence: fields[3]!,
  from: fields[4] as Offset,
  to: fields[5] as Offset,
  sizeBytes: fields[6]!,
});
