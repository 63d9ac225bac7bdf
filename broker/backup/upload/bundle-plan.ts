import { lowerOffset, type Offset } from "#base/ids.ts";
import type { PartitionCoverage } from "./partition-coverage.ts";
import type { TailPiece } from "./tail-state.ts";
import type { BackupContext } from "./upload-context.ts";

/** A backlog of this many remote segments skips the bundles. */
const BACKLOG_SEGMENTS = 4;
/** A restore reads the runs of a tail one after the other, and each leader adds one. */
const RUNS_MAX = 8;

/** A partition whose tail is to reach `to`. */
export interface Target {
  readonly coverage: PartitionCoverage;
  readonly to: Offset;
}

/**
 * The targets that go into bundles. The others have a large backlog, which would be uploaded twice and would delay all
 * partitions. Records of open transactions do not count, because no remote segment may have them.
 */
export function withoutBacklogs<One extends Target>(context: BackupContext, targets: readonly One[]): One[] {
  const { remoteSegmentBytes, remotePendingBytesMax } = context.config();
  const { backlogBytesMin } = context.limits;
  const partitionBytesMax = Math.max(BACKLOG_SEGMENTS * remoteSegmentBytes, backlogBytesMin);
  // Under a steady load the pending bytes stay just above their limit, which is no backlog.
  const brokerBytesMax = Math.max(2 * remotePendingBytesMax, backlogBytesMin);
  let totalBytes = 0;
  const sized = targets.map((target) => {
    const { coverage, to } = target;
    return { target, sizeBytes: coverage.bytesUpTo(lowerOffset(to, coverage.term.replica.lastStableOffset)) };
  });
  const kept: One[] = [];
  for (const { target, sizeBytes } of sized.sort((one, other) => one.sizeBytes - other.sizeBytes)) {
    totalBytes += sizeBytes;
    if (sizeBytes <= partitionBytesMax && totalBytes <= brokerBytesMax) kept.push(target);
  }
  return kept;
}

/**
 * Renews the tails that need old bundles, oldest first. Bundles are old after `remote.log.segment.ms`, or once twice
 * `remote.log.pending.max.bytes` have followed them. One round copies about one bundle.
 */
export function renewOldTails(context: BackupContext, targets: readonly Target[], now: TailPiece["since"]): void {
  const { remoteSegmentMs, remotePendingBytesMax } = context.config();
  const bytesMax = 2 * Math.max(remotePendingBytesMax, context.limits.backlogBytesMin);
  const isOld = ({ tail }: PartitionCoverage): boolean => {
    const { atMs, bundledBytes } = tail[0]?.since ?? now;
    if (now.atMs - atMs >= remoteSegmentMs || now.bundledBytes - bundledBytes >= bytesMax) return true;
    return tail[RUNS_MAX - 1]?.isInherited === true;
  };
  const old = targets.map(({ coverage }) => coverage).filter((one) => one.tail.length > 0 && isOld(one));
  let leftBytes = context.limits.bundleBytes;
  for (const coverage of old.sort((one, other) => one.tail[0]!.since.atMs - other.tail[0]!.since.atMs)) {
    if (leftBytes > 0) leftBytes -= coverage.renewTail();
  }
}
