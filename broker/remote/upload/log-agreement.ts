import { lowerOffset, NO_EPOCH, type Offset, plusRecords } from "#base/ids.ts";
import type { PartitionLog } from "../../storage/partition-log.ts";
import type { EpochStart } from "../../storage/remote/remote-state.ts";
import type { Manifest } from "../format/manifest.ts";

type History = Pick<PartitionLog, "logStart" | "logEnd" | "epochAt" | "epochStart" | "endOffsetFor">;
type Uploaded = Pick<Manifest, "endOffset" | "epochs"> & { readonly id: Pick<Manifest["id"], "leaderEpoch"> };

/**
 * The end of the common prefix of a log and a manifest of the same cluster. It is the manifest's end if the manifest is
 * a prefix of the log. Unlike a RemoteState, a manifest without records can be compared too, by its writer's epoch.
 */
export function commonEnd(log: History, manifest: Uploaded): Offset {
  const { endOffset, epochs } = manifest;
  // The manifest's writer cannot have had the records of later leader epochs.
  const { endOffset: writerEnd } = log.endOffsetFor(manifest.id.leaderEpoch);
  let end = lowerOffset(endOffset, writerEnd < 0 ? log.logEnd : lowerOffset(writerEnd, log.logEnd));
  for (const theirs of epochs.toReversed()) {
    while (end > theirs.startOffset) {
      const mine = log.epochAt(plusRecords(end, -1));
      // Without an epoch nothing contradicts the manifest: the log has lost its epochs, or has deleted these records.
      if (mine === theirs.epoch || mine === NO_EPOCH) return end;
      const start = log.epochStart(mine) ?? theirs.startOffset;
      end = start > theirs.startOffset && start < end ? start : theirs.startOffset;
    }
  }
  return end;
}

/** Whether the manifest has nothing that differs from the log or goes beyond it. */
export const isPrefixOf = (log: History, manifest: Manifest): boolean =>
  commonEnd(log, manifest) === manifest.endOffset;

/** The leader epochs of the log's records in `[from, to)`, as far as the log knows them. */
export function epochsBetween(log: History, { from, to }: { from: Offset; to: Offset }): EpochStart[] {
  const epochs: EpochStart[] = [];
  for (let end = to; end > from;) {
    const epoch = log.epochAt(plusRecords(end, -1));
    const startOffset = epoch === NO_EPOCH ? null : log.epochStart(epoch);
    if (startOffset === null || startOffset >= end) break;
    epochs.push({ epoch, startOffset });
    end = startOffset;
  }
  return epochs.reverse();
}
