import type { Semaphore } from "#base/semaphore.ts";
import type { ConfigMap } from "#contract/config-values.ts";
import type { PromotionRow } from "#contract/mirror.ts";
import { readEndMarker } from "#protocol/records/end-marker.ts";
import { baseOffsetOf } from "#protocol/records/record-batch.ts";
import { BatchComparison, type Mismatch } from "./batch-comparison.ts";
import { type Difference, different, documented, REMEDIES, type Subject, unverified } from "./differences.ts";
import { liveKeyMismatch } from "./live-keys.ts";
import type { Both, Log, Range } from "./log.ts";
import { hasPolicy, isExpiredInSource, mayHaveExpiredInTarget } from "./log-start.ts";

export interface PartitionPair {
  readonly subject: Subject;
  readonly logs: Both<Log>;
  /** The topic's effective settings. */
  readonly configs: Both<ConfigMap>;
  /** `closedEnd` is the target's end offset after its closing markers. */
  readonly promotion: (Pick<PromotionRow, "isForced" | "timeMs"> & { readonly closedEnd: number }) | null;
}

export interface PartitionOptions {
  readonly isFull: boolean;
  readonly nowMs: number;
  /** Limits how many large partitions have their keys in memory. */
  readonly keyScans: Semaphore;
  readonly counts: { batches: number };
}

const SMALL_PARTITION_OFFSETS = 10_000;

export const offsetsText = ({ from, to }: Range): string =>
  to - from === 1 ? `offset ${from}` : `offsets ${from} to ${to - 1}`;
const remedyOf = ({ promotion }: PartitionPair): string => (promotion ? REMEDIES.reconcile : REMEDIES.copyAgain);

async function markerAt(log: Log, offset: number): Promise<ReturnType<typeof readEndMarker>> {
  const batch = await log.firstBatch({ from: offset, to: offset + 1 });
  return batch === undefined ? null : readEndMarker(batch, 0);
}

async function startDifferences(pair: PartitionPair, to: number, options: PartitionOptions): Promise<Difference[]> {
  const { subject, promotion } = pair;
  const { source, target } = pair.logs;
  const range = { from: source.start, to: Math.min(target.start, to) };
  const deletion = { ...pair, ...options, range };
  const isExpired = range.from >= range.to || (await isExpiredInSource(deletion));
  const message = `the log starts at offset ${source.start} in the source, and at ${target.start} in the target`;
  if (target.start < source.start) return [documented(subject, "LowerLogStart", message)];
  if (source.start >= range.to) return [];
  if (isExpired) return [documented(subject, "LocalRetention", message)];
  if (promotion === null && !(await mayHaveExpiredInTarget(deletion))) {
    return [different(subject, "MissingRecords", { message, remedy: remedyOf(pair) })];
  }
  const loss = `the target has deleted ${offsetsText(range)}, which the source keeps`;
  const remedy = `give the topic the source's retention; ${remedyOf(pair)}`;
  return [different(subject, "LocalRetention", { message: loss, remedy })];
}

function mismatchDifference(pair: PartitionPair, { offset, lacking }: Mismatch): Difference {
  const report = (reason: string, message: string): Difference =>
    different(pair.subject, reason, { message, remedy: remedyOf(pair) });
  if (lacking === null) return report("RecordsDiffer", `the clusters have different records at offset ${offset}`);
  if (lacking === "target") return report("MissingRecords", `only the source has a record at offset ${offset}`);
  return report("ExtraRecords", `only the target has a record at offset ${offset}`);
}

async function batchDifferences(pair: PartitionPair, to: number, options: PartitionOptions): Promise<Difference[]> {
  const { subject, logs, configs } = pair;
  const range = { from: Math.max(logs.source.start, logs.target.start), to };
  const isCompacted = hasPolicy(configs.source, "compact");
  // The replicas of the source compact independently, so even a target that never compacts may lack more records.
  const comparison = new BatchComparison(logs, {
    source: isCompacted,
    target: isCompacted || hasPolicy(configs.target, "compact"),
  });
  const mayLoseHistory = !isCompacted && hasPolicy(configs.target, "compact");
  await (options.isFull || mayLoseHistory ? comparison.compareAll(range) : comparison.compareSamples(range));
  const { mismatch, lastRemoved, batchCount } = comparison;
  options.counts.batches += batchCount;
  if (mismatch !== null) return [mismatchDifference(pair, mismatch)];
  if (lastRemoved.source < 0 && lastRemoved.target < 0) return [];
  const compareKeys = () => liveKeyMismatch(logs, { ...range, lastRemoved });
  const isSmall = Math.max(logs.source.end, logs.target.end) - range.from <= SMALL_PARTITION_OFFSETS;
  const lost = await (isSmall ? compareKeys() : options.keyScans.pass(compareKeys));
  if (lost === null && mayLoseHistory) {
    const message = "only the target compacts the topic, and it has removed records that the source keeps";
    const remedy = `give the topic the source's cleanup.policy; ${remedyOf(pair)}`;
    return [different(subject, "Compaction", { message, remedy })];
  }
  if (lost === null) return [documented(subject, "Compaction", "the clusters have removed different records")];
  const writableMs = options.nowMs - (pair.promotion?.timeMs ?? Infinity);
  if (lost.lacking === "target" && writableMs > Number(configs.target["delete.retention.ms"])) {
    const message = `the target lacks the key at offset ${lost.offset}, which a client may have deleted there`;
    return [unverified(subject, message, "exclude the topic: its promotion is older than delete.retention.ms")];
  }
  return [mismatchDifference(pair, lost)];
}

async function commonDifferences(pair: PartitionPair, to: number, options: PartitionOptions): Promise<Difference[]> {
  const { target } = pair.logs;
  const listedStart = target.start;
  const ofStart = await startDifferences(pair, to, options);
  const ofBatches = await batchDifferences(pair, to, options);
  // The comparison of batches skips the records that the target deletes meanwhile.
  return [...(target.start > listedStart ? await startDifferences(pair, to, options) : ofStart), ...ofBatches];
}

/** The source's first offset after the copied ones that matters. An abort marker changes nothing for consumers. */
async function firstUncopied(source: Log, closing: Range): Promise<number | null> {
  const isDeleted = (): boolean => source.start > Math.max(0, closing.to - 1);
  for await (const batch of source.batches({ from: closing.from, to: source.end })) {
    if (isDeleted()) break;
    if (readEndMarker(batch, 0)?.isCommit !== false) return Math.max(closing.from, baseOffsetOf(batch, 0));
  }
  return isDeleted() ? closing.from : null;
}

/** The offsets of the abort markers with which the promotion closed the log. */
async function closingRange(target: Log, to: number): Promise<Range> {
  // An empty log gets no marker.
  if (to === 0) return { from: 0, to: 0 };
  let from = to - 1;
  while ((await markerAt(target, from - 1))?.isCommit === false) from--;
  return { from, to };
}

async function endDifference(pair: PartitionPair, closing: Range): Promise<Difference> {
  const { subject, promotion } = pair;
  const { source, target } = pair.logs;
  const from = await firstUncopied(source, closing);
  if (from !== null) {
    const offsets = offsetsText({ from, to: source.end });
    const [reason, message] = promotion?.isForced
      ? ["NotCopiedBeforePromotion", `${offsets} of the source had not been copied when the promotion was forced`]
      : ["WrittenAfterPromotion", `clients wrote ${offsets} to the source after the promotion`];
    return different(subject, reason, { message, remedy: `stop the source's producers; ${REMEDIES.reconcile}` });
  }
  if (target.end < closing.from) return mismatchDifference(pair, { offset: target.end, lacking: "target" });
  const extra = await target.firstBatch({ from: source.end, to: closing.from });
  if (extra !== undefined) return mismatchDifference(pair, { offset: baseOffsetOf(extra, 0), lacking: "source" });
  return documented(subject, "Promoted", `the target's own records start at offset ${closing.to}`);
}

/** Compares the offsets that both logs should have, and after a promotion their ends. @throws TidemarkError */
export async function partitionDifferences(pair: PartitionPair, options: PartitionOptions): Promise<Difference[]> {
  const { logs, promotion } = pair;
  const end = Math.min(logs.source.end, logs.target.end);
  if (promotion === null) return commonDifferences(pair, end, options);
  const closing = await closingRange(logs.target, promotion.closedEnd);
  return [...(await commonDifferences(pair, Math.min(end, closing.from), options)), await endDifference(pair, closing)];
}
