import { decodeCheckedFile, encodeCheckedFile } from "#base/checked-file.ts";
import type { EpochStart, RemoteState } from "./remote-state.ts";

const FORMAT = 1;

/** With a version and a checksum. */
export const encodeRemoteState = (state: RemoteState): Uint8Array => encodeCheckedFile(FORMAT, state);

/** Null if the bytes are damaged, have another version, or do not describe a valid state. */
export function decodeRemoteState(bytes: Uint8Array): RemoteState | null {
  const value = decodeCheckedFile(FORMAT, bytes);
  return isRemoteState(value) ? value : null;
}

export const isWholeNumber = (value: unknown): boolean => Number.isSafeInteger(value) && (value as number) >= 0;

export function isRemoteState(value: unknown): value is RemoteState {
  if (typeof value !== "object" || value === null) return false;
  const { tieringEpoch, manifest, startOffset, endOffset, sizeBytes, maxTimestampMs, cleanedEnd, epochs } =
    value as Partial<RemoteState>;
  const numbers = [tieringEpoch, manifest?.leaderEpoch, manifest?.sequence, startOffset, endOffset, cleanedEnd];
  return (
    [...numbers, sizeBytes].every(isWholeNumber) &&
    typeof manifest?.generation === "string" &&
    typeof manifest.writer === "string" &&
    typeof maxTimestampMs === "number" &&
    startOffset! <= endOffset! &&
    Array.isArray(epochs) &&
    areAscending(epochs)
  );
}

const areAscending = (epochs: readonly (EpochStart | null)[]): boolean =>
  epochs.every((one, index) => {
    if (!isWholeNumber(one?.epoch) || !isWholeNumber(one?.startOffset)) return false;
    const previous = epochs[index - 1];
    return previous === undefined || (previous!.epoch < one!.epoch && previous!.startOffset <= one!.startOffset);
  });
