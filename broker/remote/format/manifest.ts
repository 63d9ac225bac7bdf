import { type LeaderEpoch, NO_EPOCH, type Offset } from "#base/ids.ts";
import type { EpochStart, ManifestId } from "../../storage/remote/remote-state.ts";

/** A manifest's entry for one remote segment: an object with record batches, followed by a footer. */
export interface RemoteSegment {
  /** The generation whose prefix has the object. Only objects of the topic's current generation may be deleted. */
  readonly generation: string;
  /** The last part of the object's key. */
  readonly name: string;
  readonly baseOffset: Offset;
  /** The offset after the last batch. */
  readonly endOffset: Offset;
  /** Of the batches; the footer starts at this position. */
  readonly sizeBytes: number;
  readonly footerBytes: number;
  /** −1 if no record has a timestamp. */
  readonly maxTimestampMs: number;
  readonly uploadedMs: number;
}

/** A partition's index in the object store. It is never changed: a leader uploads a new manifest. */
export interface Manifest {
  readonly id: ManifestId;
  readonly tieringEpoch: number;
  /** The leader's log start when it wrote the manifest. */
  readonly logStart: Offset;
  /** Where the next remote segment starts. */
  readonly endOffset: Offset;
  /** See `RemoteState.cleanedEnd`. */
  readonly cleanedEnd: Offset;
  readonly epochs: readonly EpochStart[];
  /** Ascending, without gaps or overlaps; the last one ends at `endOffset`. */
  readonly segments: readonly RemoteSegment[];
}

/** An object that no live manifest names. */
export interface Released {
  readonly key: string;
  /** By the store's clock, if the caller has listed the object. */
  readonly modifiedMs?: number;
  /** No confirmed manifest has ever named it, so no restore point does. Expiry cannot tell it from a pending upload. */
  readonly isAbandoned?: boolean;
}

export const epochAt = (epochs: readonly EpochStart[], offset: number): LeaderEpoch =>
  epochs.findLast(({ startOffset }) => startOffset <= offset)?.epoch ?? NO_EPOCH;

/** The time from which retention counts the age of a remote segment. */
export const retentionTimeOf = ({ maxTimestampMs, uploadedMs }: RemoteSegment): number =>
  maxTimestampMs < 0 ? uploadedMs : maxTimestampMs;

export const bytesOf = (segments: readonly RemoteSegment[]): number =>
  segments.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);

/** The remote segments with offsets in `[from, to)`. */
export const segmentsBetween = (
  segments: readonly RemoteSegment[],
  { from, to }: { readonly from: Offset; readonly to: Offset },
): RemoteSegment[] =>
  from >= to ? [] : segments.filter(({ baseOffset, endOffset }) => endOffset > from && baseOffset < to);
