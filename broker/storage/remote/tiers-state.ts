import { FIRST_OFFSET, higherOffset, lowerOffset, type Offset, plusRecords } from "#base/ids.ts";
import { LeaderEpochCache } from "../leader-epoch-cache.ts";
import type { RemoteState } from "./remote-state.ts";

/**
 * How one log is divided between the object store and the local disk: the content of `remote-state`. The store has
 * every offset from `logStart` to `localStart`, and copyStart ≤ localStart ≤ log end.
 */
export interface Tiers {
  /** Never ends above the log end. */
  readonly remote: RemoteState;
  /** The log starts here or above, whatever the broker's checkpoint says. */
  readonly logStart: Offset;
  /** Records below this offset are read from the store. */
  readonly localStart: Offset;
  /**
   * The base offset of the first segment that was kept, or the end of a damaged range that was left to the store. The
   * local bytes below this offset mean nothing, and the log was flushed up to it.
   */
  readonly copyStart: Offset;
  /** A full disk has kept these values from being written. */
  readonly isUnstored?: boolean;
}

export interface TieredLog {
  readonly tiers: Tiers | null;
  readonly segments: readonly { readonly baseOffset: Offset }[];
}

/** The first offset that the segments can be read from, to rebuild producer state or to repair another replica. */
export const firstReadable = ({ tiers, segments }: TieredLog): Offset =>
  higherOffset(segments[0]!.baseOffset, tiers?.copyStart ?? FIRST_OFFSET);

/** The lowest log start at which every offset is in one of the tiers. */
export function lowestLogStart({ tiers, segments }: TieredLog): Offset {
  const { baseOffset } = segments[0]!;
  if (tiers === null) return baseOffset;
  // Only retention removes segments above the local log start, and it moves the log start first.
  return baseOffset <= tiers.localStart ? tiers.logStart : higherOffset(baseOffset, tiers.logStart);
}

/** Whether the store has every offset from `from` to `to`. */
export const storeCovers = (remote: RemoteState, { from, to }: { from: Offset; to: Offset }): boolean =>
  to <= from || (remote.startOffset <= from && to <= remote.endOffset);

/**
 * What a log that ends at `end` may know of the store: other records may follow that end. The size of that part is not
 * known, and must not be overestimated, because retention deletes by it.
 */
export function remoteBelow(remote: RemoteState, end: Offset): RemoteState {
  if (remote.endOffset <= end) return remote;
  return {
    ...remote,
    startOffset: lowerOffset(remote.startOffset, end),
    endOffset: end,
    sizeBytes: 0,
    cleanedEnd: lowerOffset(remote.cleanedEnd, end),
    epochs: remote.epochs.filter(({ startOffset }) => startOffset < end),
  };
}

/** The tiers of a log that is truncated to `end`; the same object if nothing changes. */
export function tiersBelow(tiers: Tiers, end: Offset): Tiers {
  if (Math.max(tiers.remote.endOffset, tiers.localStart, tiers.logStart) <= end) return tiers;
  return {
    remote: remoteBelow(tiers.remote, end),
    logStart: lowerOffset(tiers.logStart, end),
    localStart: lowerOffset(tiers.localStart, end),
    copyStart: lowerOffset(tiers.copyStart, end),
  };
}

export function epochsOf(remote: RemoteState): LeaderEpochCache {
  const epochs = new LeaderEpochCache();
  for (const { epoch, startOffset } of remote.epochs) epochs.assign(epoch, startOffset);
  epochs.truncateFromEnd(remote.endOffset);
  return epochs;
}

/** A pair of leader epoch and offset identifies a record, and with it all records before it. */
export function endsInSameEpoch(remote: RemoteState, epochs: LeaderEpochCache): boolean {
  if (remote.endOffset <= remote.startOffset) return true;
  const last = plusRecords(remote.endOffset, -1);
  const [own, stored] = [epochs.epochAt(last), epochsOf(remote).epochAt(last)];
  return own < 0 || stored < 0 || own === stored;
}

/**
 * No local record confirms the leader epochs from the log start `from` to the first segment at `to`, so those of the
 * store take precedence. True if `epochs` changed.
 */
export function adoptRemoteEpochs(
  epochs: LeaderEpochCache,
  remote: RemoteState,
  { from, to }: { from: Offset; to: Offset },
): boolean {
  const stored = epochsOf(remote);
  if (to <= from || stored.size === 0 || !storeCovers(remote, { from, to })) return false;
  const boundaries = [...stored.entries(), ...epochs.entries()].map(([, start]) => higherOffset(start, from));
  if (boundaries.every((at) => at >= to || stored.epochAt(at) === epochs.epochAt(at))) return false;
  epochs.replaceBelow(to, stored);
  return true;
}
