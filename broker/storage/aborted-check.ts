import type { Offset } from "#base/ids.ts";
import type { LogFolder } from "./log-folder.ts";
import { replayProducers } from "./producers/producer-replay.ts";
import { type AbortedTransaction, ProducerStates } from "./producers/producer-state.ts";
import type { Segment } from "./segment.ts";

/**
 * Makes the index of aborted transactions of the last of `segments` again out of the log, when its entries cannot be
 * true. `segments` are the log's from the first on, `snapshots` the offsets of its producer snapshots, rising. What
 * stands at or above `end` is not looked at.
 */
export async function checkAborted(
  folder: LogFolder,
  log: { readonly segments: readonly Segment[]; readonly snapshots: readonly Offset[]; readonly end: Offset },
): Promise<void> {
  const segment = log.segments.at(-1)!;
  if (segment.aborted === null || (await segment.aborted.isSane(segment.baseOffset))) return;
  const logStart = log.segments[0]!.baseOffset;
  const supersededEnd = await folder.readSuperseded();
  const range = { from: logStart, to: segment.baseOffset, supersededEnd, nowMs: 0 };
  const known = await folder.newestSnapshot(log.snapshots, range);
  const found: AbortedTransaction[] = [];
  await replayProducers(folder.shared, {
    segments: log.segments,
    known: known ?? { states: new ProducerStates(), upTo: logStart },
    nowMs: 0,
    endOffset: log.end,
    onAborted: (where, aborted) => {
      if (where === segment) found.push(aborted);
    },
  });
  await segment.aborted.replaceBy(found);
}
