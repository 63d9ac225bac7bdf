import { TidemarkError } from "#base/errors.ts";
import { type LeaderEpoch, NO_EPOCH, type Offset, plusRecords } from "#base/ids.ts";
import { historyStart } from "./log-history.ts";

/** How a leader epoch named by a peer or a client compares with the one in force on this broker. */
export type EpochStanding = "current" | "stale" | "unknown";

/**
 * Fences by leader epoch. A stale epoch is never acted on: its leader was replaced. An unknown epoch is ahead of this
 * broker's metadata: the peer or client tries again later.
 */
export function leaderEpochStanding(epochs: { named: LeaderEpoch; current: LeaderEpoch }): EpochStanding {
  if (epochs.named === epochs.current) return "current";
  return epochs.named < epochs.current ? "stale" : "unknown";
}

/** A log whose records can be asked for their leader epoch. */
export interface EpochLookup {
  /** Offset of the first local record. */
  readonly copyStart: Offset;
  /** Below `copyStart` if records are only in the object store. */
  readonly logStart?: Offset;
  readonly logEnd: Offset;
  epochAt(offset: Offset): LeaderEpoch;
}

/**
 * Leader epoch of the last record below `end`; −1 when neither tier has one. This may be older than the newest epoch
 * that was started: an epoch without records says nothing about what the log holds.
 */
export function epochBefore(log: EpochLookup, end: Offset): LeaderEpoch {
  if (end <= historyStart(log) || end > log.logEnd) return NO_EPOCH;
  return log.epochAt(plusRecords(end, -1));
}

/** Null unless the log has records of a later epoch than `issued`. Such a log must neither lead nor follow. */
export function newerEpochError(log: EpochLookup, issued: LeaderEpoch): TidemarkError | null {
  const lastEpoch = epochBefore(log, log.logEnd);
  if (lastEpoch <= issued) return null;
  const found = `the log has records of a newer leader epoch (${lastEpoch}) than the metadata (${issued})`;
  return new TidemarkError("LOG_CORRUPT", `${found}; the log is damaged, or the metadata must be recovered`);
}
