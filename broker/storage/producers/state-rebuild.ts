import type { Offset } from "#base/ids.ts";
import { type OffsetRange, overlaps } from "#base/offset-ranges.ts";
import type { Clock } from "#base/clock.ts";
import type { LogDamage } from "../damage/log-damage.ts";
import type { LeaderEpochCache } from "../leader-epoch-cache.ts";
import type { LogFolder } from "../log-folder.ts";
import { firstReadable, type Tiers } from "../remote/tiers-state.ts";
import type { Segment } from "../segment.ts";
import type { KnownProducers } from "./producer-rebuild.ts";
import { type ProducerReplay, replayProducers } from "./producer-replay.ts";
import { type AbortedTransaction, ProducerStates } from "./producer-state.ts";

interface RebuiltLog {
  producers: ProducerStates;
  readonly isClosed: boolean;
  readonly clock: Clock;
  readonly folder: LogFolder;
  readonly segments: readonly Segment[];
  readonly tiers: Tiers | null;
  readonly epochs: LeaderEpochCache;
  readonly damage: LogDamage;
  readonly ends: { readonly writtenEnd: Offset; readonly logEnd: Offset };
  readonly persistence: { readonly snapshots: readonly Offset[] };
  readonly aborted: { cutTo(end: Offset): void };
  readonly indexes: { verifyAborted(segment: Segment): Promise<unknown> };
  whenWritten(offset: Offset): Promise<void>;
}

type Found = [Segment, AbortedTransaction][];

/**
 * Replays the log again if its producer state has a gap, and replaces that state. Runs in a turn of the log, beside
 * appends. If another damaged range follows, the new state has its gap there.
 */
export async function closeStateGap(log: RebuiltLog): Promise<void> {
  const old = log.producers;
  if (old.gap === null || log.isClosed) return;
  const { states, upTo } = await stateAtOrBelow(log, old.gap.at);
  const { abortedEnd } = old.gap;
  const found: Found = [];
  const onAborted = (segment: Segment, aborted: AbortedTransaction): void => {
    if (aborted.lastOffset >= abortedEnd) found.push([segment, aborted]);
  };
  const writtenEnd = log.ends.writtenEnd;
  await replay(log, { known: { states, upTo }, endOffset: writtenEnd, onAborted });
  // A busy log has always more to read, so the last batches are taken from the appends.
  const appended = old.recordUpdates();
  try {
    const endOffset = log.ends.logEnd;
    await log.whenWritten(endOffset);
    await replay(log, { known: { states, upTo: writtenEnd }, endOffset, onAborted });
    for (const segment of log.segments.filter((one) => one.endOffset > abortedEnd)) {
      await segment.aborted?.truncateTo(abortedEnd);
    }
  } finally {
    old.stopRecording();
  }
  for (const { batch, lastOffset, nowMs } of appended) {
    const aborted = states.update(batch, 0, { lastOffset, nowMs });
    if (aborted !== null) onAborted(log.segments.findLast((one) => one.baseOffset <= lastOffset)!, aborted);
  }
  for (const [segment, aborted] of found) segment.noteAborted(aborted);
  states.noteAbortedEnd(abortedEnd);
  log.aborted.cutTo(log.ends.logEnd);
  log.producers = states;
}

/** Whether the damaged range that caused a gap in the producer state was repaired or deleted. */
export function canCloseStateGap(log: RebuiltLog): boolean {
  const { gap } = log.producers;
  if (gap === null) return false;
  const range = log.damage.firstFrom(gap.at);
  return range === undefined || range.from > gap.at;
}

/** Rebuilds the `.txnindex` files for `range` that were lost with its records. Runs in a turn of the log. */
export async function rebuildAborted(log: RebuiltLog, range: OffsetRange): Promise<void> {
  for (const segment of [...log.segments]) {
    const isAffected = overlaps(range, { from: segment.baseOffset, to: segment.endOffset });
    if (isAffected && !log.isClosed) await log.indexes.verifyAborted(segment);
  }
}

/** The newest usable snapshot at or below `to`; without one, no producers at the first local record. */
export async function stateAtOrBelow(log: RebuiltLog, to: Offset): Promise<KnownProducers> {
  const from = firstReadable(log);
  const range = { from, to, supersededEnd: await log.folder.readSuperseded(), nowMs: log.clock.now() };
  const snapshot = await log.folder.newestSnapshot(log.persistence.snapshots, range);
  return snapshot ?? { states: new ProducerStates(), upTo: from };
}

async function replay(log: RebuiltLog, what: Pick<ProducerReplay, "known" | "endOffset" | "onAborted">): Promise<void> {
  const { epochs, folder } = log;
  const all = { ...what, segments: [...log.segments], epochs, nowMs: log.clock.now() };
  const { skipped } = await replayProducers(folder.shared, all);
  for (const range of skipped) log.damage.add(range, { foundBy: "producer replay" });
}
