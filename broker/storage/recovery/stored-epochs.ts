import { assert } from "#base/assert.ts";
import type { LeaderEpoch, Offset } from "#base/ids.ts";
import { orUnreadable } from "#ports/stored-file.ts";
import { baseOffsetOf, hasValidCrc, lastOffsetOf, leaderEpochOf } from "#protocol/records/record-batch.ts";
import { type BatchVisitor, ScanBlock } from "../read/batch-scan.ts";
import { placeBefore } from "../damage/indexed-place.ts";
import type { LogFolder } from "../log-folder.ts";
import { type Segment, segmentHolding } from "../segment.ts";
import type { EpochCandidate } from "./decide/epoch-evidence.ts";

const PROBE_BYTES = 16 * 1024;

/** The first of the candidates that the batches confirm. */
export async function confirmedEpochs(
  folder: LogFolder,
  segments: readonly Segment[],
  [candidate, ...others]: readonly EpochCandidate[],
): Promise<EpochCandidate> {
  assert(candidate !== undefined, "the last candidate for a log's epochs needs no confirmation");
  for (const at of candidate.probes) {
    const found = await orUnreadable(epochOfBatch(folder, segmentHolding(segments, at)!, at), null);
    if (found !== candidate.known.epochAt(at)) return await confirmedEpochs(folder, segments, others);
  }
  return candidate;
}

/** Null if no batch with a valid CRC holds `offset`. */
async function epochOfBatch({ shared }: LogFolder, segment: Segment, offset: Offset): Promise<LeaderEpoch | null> {
  let { position } = await placeBefore(shared, segment, offset);
  let epoch: LeaderEpoch | null = null;
  const visit: BatchVisitor = (bytes, at) => {
    if (lastOffsetOf(bytes, at) < offset) return true;
    if (baseOffsetOf(bytes, at) <= offset && hasValidCrc(bytes, at)) epoch = leaderEpochOf(bytes, at);
    return false;
  };
  await shared.files.use(segment.path, { create: false }, async (file) => {
    const block = new ScanBlock(PROBE_BYTES);
    for (let isDone = false; !isDone;) {
      const step = await block.scan(file, { from: position, to: file.sizeBytes }, visit);
      position = step.position;
      isDone = step.kind !== "more";
    }
  });
  return epoch;
}
