import type { ControllerEpoch } from "#base/ids.ts";
import type { MetadataVersion } from "#contract/rows.ts";

/** Which versions this store has had: the last version of each earlier controller epoch. */
export interface History {
  /** Versions of lower epochs than this are not judged any more. */
  readonly floor: ControllerEpoch;
  readonly ends: readonly MetadataVersion[];
  /** Version 0.3.0 or later created the store. A controller of an earlier version drops this marker. */
  readonly healsByDefault?: true;
  /**
   * The epoch of the last controller that rejected brokers older than 0.7.0. A controller of 0.7.0 admits them again:
   * it keeps this field, but has a higher epoch.
   */
  readonly checkedEpoch?: ControllerEpoch;
}

/** Takeovers that are remembered. */
const ENDS_MAX = 1000;

/** After a takeover: the epoch before ended at `last`. */
export function withEnd(history: History, last: MetadataVersion): History {
  const ends = [...history.ends, last].slice(-ENDS_MAX);
  const isCut = ends.length <= history.ends.length;
  return { ...history, floor: isCut ? ends[0]!.controllerEpoch : history.floor, ends };
}

/**
 * Whether a broker was told a version that this store never had: then the store was lost or set back. Comparing with
 * the newest version is not enough, because every start of a controller raises it.
 */
export function isForeign(
  told: MetadataVersion,
  { history, version }: { history: History; version: MetadataVersion },
): boolean {
  if (told.controllerEpoch > version.controllerEpoch) return true;
  if (told.controllerEpoch === version.controllerEpoch) return told.sequence > version.sequence;
  if (told.controllerEpoch < history.floor) return false;
  const end = history.ends.find(({ controllerEpoch }) => controllerEpoch === told.controllerEpoch);
  return end === undefined || told.sequence > end.sequence;
}
