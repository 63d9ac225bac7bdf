import { lowerOffset, type Offset, plusRecords } from "#base/ids.ts";
import { describeRanges, type OffsetRange, type OffsetRanges, withRange } from "#base/offset-ranges.ts";
import { baseOffsetOf, isPlaceholder, lastOffsetOf, producerIdOf } from "#protocol/records/record-batch.ts";
import { withoutRecords } from "#protocol/records/record-filter.ts";
import { logName } from "../files/file-names.ts";
import type { LogCore } from "../log-core.ts";
import { stateAtOrBelow } from "../producers/state-rebuild.ts";
import type { Segment } from "../segment.ts";
import { hasTransactionalRecords, type Outcome, outcomeOf, resolved, withoutDeadValues } from "./batch-merge.ts";
import { askAll, copiesIn } from "./gap-fill.ts";
import { readIntact } from "./intact-read.ts";
import { keepAside } from "./quarantine.ts";
import { SegmentCopy } from "./segment-copy.ts";
import type { SegmentEditor } from "./segment-editor.ts";
import type { SourceCursor } from "./source-cursor.ts";

const READ_BYTES = 1024 * 1024;

export interface PrefixRewrite {
  readonly log: LogCore;
  readonly editor: SegmentEditor;
  readonly local: SourceCursor;
  /** The other replicas. Their responses must include the outcomes of transactions. */
  readonly peers: readonly SourceCursor[];
  readonly gap: OffsetRange;
  /** The gap is being skipped: only transactions are resolved, and an unknown outcome is treated as an abort. */
  readonly isFinal: boolean;
  /** Awaited before each segment is replaced. */
  beforeSwap(): Promise<void>;
}

interface RewriteState {
  /** By producer id, the first offset of the transaction that is open at the gap. */
  readonly open: ReadonlyMap<number, Offset>;
  /** By producer id, the offsets that were removed because no replica knows the outcome of their transaction. */
  readonly removed: Map<number, OffsetRanges>;
}

/**
 * Prepares the log for a gap that is filled without all of its tombstones and markers. Values below the gap that
 * another replica has removed are removed, and the transactions that are open at the gap no longer depend on a marker.
 * Each of these changes is safe by itself, so a crash between two segments does no harm.
 */
export async function rewritePrefix(job: PrefixRewrite): Promise<void> {
  const open = await openTransactionsAt(job);
  const { log, gap } = job;
  const firstOpen = open.values().reduce(lowerOffset, gap.from);
  // A replay from one of these snapshots would wait for a marker that never comes.
  await log.turns.run(async () => {
    job.editor.check();
    await log.persistence.dropSnapshots((at) => at > firstOpen && at < gap.to);
    await log.folder.shared.disk.syncFolder(log.folder.path);
  });
  const from = job.isFinal ? firstOpen : 0;
  for (const segment of [...log.segments]) {
    if (segment.endOffset <= from || segment.baseOffset >= gap.from) continue;
    const state: RewriteState = { open, removed: new Map() };
    await rewriteSegment(job, segment, (batch) => rewritten(job, batch, state));
    for (const [producerId, ranges] of state.removed) {
      log.logger.error("removed intact records of a transaction: its marker may be among the lost offsets", {
        folder: log.folder.path,
        producerId,
        offsets: describeRanges(ranges),
        skippedOffsets: describeRanges([gap]),
      });
    }
  }
}

/** By producer id, the first offset of the transaction. */
async function openTransactionsAt({ log, local, gap: { from: end } }: PrefixRewrite): Promise<Map<number, Offset>> {
  const { states, upTo } = await stateAtOrBelow(log, end);
  for (let from = upTo; from < end;) {
    const found = await local.at({ from, to: end });
    if (found.kind === "copy") states.update(found.batch, 0, { lastOffset: plusRecords(found.end, -1), nowMs: 0 });
    from = found.end;
  }
  const open = [...states.describe()].filter(({ openSince }) => openSince >= 0);
  return new Map(open.map(({ producerId, openSince }) => [producerId, openSince]));
}

async function rewritten(job: PrefixRewrite, batch: Uint8Array, { open, removed }: RewriteState): Promise<Uint8Array> {
  if (isPlaceholder(batch, 0)) return batch;
  const range = { from: baseOffsetOf(batch, 0), to: job.gap.from };
  const producerId = producerIdOf(batch, 0);
  const copies = job.isFinal ? [] : copiesIn(await askAll(job.peers, range));
  const live = withoutDeadValues(batch, { copies });
  if (!hasTransactionalRecords(live) || range.from < (open.get(producerId) ?? Infinity)) return live;
  const outcome = outcomeOf([...copiesIn([await job.local.at(range)]), ...copies]);
  if (outcome !== "unknown" || !job.isFinal) return resolved(live, outcome);
  const elsewhere = await outcomeElsewhere(job, range);
  if (elsewhere !== "unknown") return resolved(live, elsewhere);
  const offsets = { from: range.from, to: plusRecords(lastOffsetOf(batch, 0), 1) };
  // Records below the local log start are deleted already or in the object store, so their removal is no loss.
  if (offsets.to > job.log.localStart) removed.set(producerId, withRange(removed.get(producerId) ?? [], offsets));
  return withoutRecords(live, 0);
}

/** A replica that saw the marker before it was damaged still knows the outcome. */
async function outcomeElsewhere({ peers }: PrefixRewrite, range: OffsetRange): Promise<Outcome> {
  const outcome = outcomeOf(copiesIn(await askAll(peers, range)));
  // A replica for which the transaction is open may not have replicated the marker yet.
  return outcome === "open" ? "unknown" : outcome;
}

async function rewriteSegment(
  job: PrefixRewrite,
  segment: Segment,
  rewrite: (batch: Uint8Array) => Promise<Uint8Array>,
): Promise<void> {
  const { log, editor } = job;
  const copy = new SegmentCopy(log, segment);
  const to = lowerOffset(segment.endOffset, job.gap.from);
  let firstChange: number | null = null;
  await copy.using(async () => {
    for (let from = segment.baseOffset; from < to;) {
      const run = await log.turns.stable(() => readIntact(log, segment, { from, to, maxBytes: READ_BYTES }));
      editor.check(segment);
      if (!("batches" in run)) {
        from = run.end.offset;
        continue;
      }
      let { position } = run;
      for (const batch of run.batches) {
        const next = await rewrite(batch);
        if (next !== batch) {
          if (firstChange === null) await editor.close(segment);
          firstChange ??= position;
          await copy.replace({ from: position, to: position + batch.length }, [next]);
        }
        position += batch.length;
      }
      from = run.batches.length === 0 ? to : plusRecords(lastOffsetOf(run.batches.at(-1)!, 0), 1);
    }
    if (firstChange === null) return;
    if (job.isFinal) await keepAside(log.folder, { name: logName(segment.baseOffset), from: firstChange });
    await job.beforeSwap();
    await editor.swapIn(segment, copy);
  });
}
