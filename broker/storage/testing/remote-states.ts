import { FIRST_OFFSET, leaderEpoch, type Offset, offset } from "#base/ids.ts";
import type { LogTiering } from "../log-config.ts";
import type { PartitionLog } from "../partition-log.ts";
import type { EpochStart, RemoteState } from "../remote/remote-state.ts";

/** A tiered topic that keeps everything locally. */
export const TIERING: LogTiering = {
  localRetentionMs: -1,
  localRetentionBytes: -1,
  isCopyDisabled: false,
  copyLagMs: 0,
  copyLagBytes: 0,
};

export function remoteState(endOffset: number, more: Partial<RemoteState> = {}): RemoteState {
  return {
    tieringEpoch: 0,
    manifest: { generation: "a1", leaderEpoch: leaderEpoch(0), sequence: 1, writer: "b2" },
    startOffset: FIRST_OFFSET,
    endOffset: offset(endOffset),
    sizeBytes: 1000,
    maxTimestampMs: 1000,
    cleanedEnd: FIRST_OFFSET,
    epochs: [{ epoch: leaderEpoch(0), startOffset: FIRST_OFFSET }],
    ...more,
  };
}

/** The state of a store that has the records of `log` from `more.startOffset` (default: 0) to `endOffset`. */
export function uploadedOf(
  log: Pick<PartitionLog, "epochAt">,
  endOffset: number,
  more: Partial<RemoteState> = {},
): RemoteState {
  const epochs: EpochStart[] = [];
  for (let at: Offset = more.startOffset ?? FIRST_OFFSET; at < endOffset; at = offset(at + 1)) {
    if (log.epochAt(at) > (epochs.at(-1)?.epoch ?? -1)) epochs.push({ epoch: log.epochAt(at), startOffset: at });
  }
  return remoteState(endOffset, { epochs, ...more });
}
