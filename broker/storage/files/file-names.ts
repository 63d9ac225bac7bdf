import { type Offset, offset } from "#base/ids.ts";

const DIGITS = 20;

const digitsOf = (at: Offset): string => String(at).padStart(DIGITS, "0");

/** File names of a partition folder, as Kafka's: 20 digits of the first offset, then what the file is. */
export const logName = (base: Offset): string => `${digitsOf(base)}.log`;
export const indexName = (base: Offset): string => `${digitsOf(base)}.index`;
export const timeIndexName = (base: Offset): string => `${digitsOf(base)}.timeindex`;
export const abortedIndexName = (base: Offset): string => `${digitsOf(base)}.txnindex`;
/** What one segment has beside its records. */
export const indexNames = (base: Offset): string[] => [indexName(base), timeIndexName(base), abortedIndexName(base)];
/** Of everything that one segment is made of, its records first. */
export const segmentNames = (base: Offset): string[] => [logName(base), ...indexNames(base)];
export const snapshotName = (at: Offset): string => `${digitsOf(at)}.snapshot`;

/** Paths of the files that every segment has. `suffix` stands behind their names. */
export function segmentPaths(folder: string, base: Offset, suffix: string) {
  // `join` makes one flat string for the three to share. A template would keep each of its parts alive.
  const stem = [folder, digitsOf(base)].join("/");
  return { log: `${stem}.log${suffix}`, index: `${stem}.index${suffix}`, timeIndex: `${stem}.timeindex${suffix}` };
}

export const EPOCHS_NAME = "leader-epoch-checkpoint";
/** Names the last batches if recovery has taken their leader epochs from the batch headers alone. */
export const UNCONFIRMED_NAME = "unconfirmed-epochs";
export const METADATA_NAME = "partition.metadata";
/** Says that the log was cut below a recovery point that the broker's checkpoint may still show. */
export const CUT_NAME = "cut-checkpoint";
/** Says that recovery found more missing than an incomplete last write, until a controller was told. */
export const DAMAGE_NAME = "damaged";
/** Lists the offsets that cannot be read, until they are repaired. */
export const DAMAGED_RANGES_NAME = "damaged-ranges";
/** The checksums of the indexes of all segments. */
export const INDEX_CHECKSUMS_NAME = "index-checksums";
/** Says below which offset records stand that took the place of others, which compaction has removed. */
export const SUPERSEDED_NAME = "superseded-checkpoint";
/** Says what the object store has of the log, and where the local log starts. */
export const REMOTE_STATE_NAME = "remote-state";
/** Marks a restart of a tiered log in progress, and becomes its `remote-state`. */
export const REMOTE_RESTART_NAME = "remote-restart";
/** A rewritten segment that does not count yet. */
export const CLEANED_SUFFIX = ".cleaned";
/** A rewritten segment that counts, in the place of all that begin within it. */
export const SWAP_SUFFIX = ".swap";
/** The copy, with a checksum, of a file whose format has none. */
export const CHECKED_SUFFIX = ".checked";
export const DELETED_SUFFIX = ".deleted";
export const TEMPORARY_SUFFIX = ".tmp";
/**
 * An empty file that marks a reset of the log in progress; its name has the new offset. Older versions remove it as a
 * temporary file, so it cannot empty a log that they have appended to.
 */
export const RESET_SUFFIX = ".reset.tmp";
export const resetName = (at: Offset): string => digitsOf(at) + RESET_SUFFIX;

const OFFSET_SUFFIXES = [".log", ".index", ".timeindex", ".txnindex", ".snapshot"] as const;

export const isSegmentOrSnapshot = (name: string): boolean =>
  OFFSET_SUFFIXES.some((suffix) => offsetOfName(name, suffix) !== null);

/** The offset a file is named by, or null when it is not a `suffix` file. */
export function offsetOfName(
  name: string,
  suffix: (typeof OFFSET_SUFFIXES)[number] | typeof RESET_SUFFIX,
): Offset | null {
  if (name.length !== DIGITS + suffix.length || !name.endsWith(suffix)) return null;
  const digits = name.slice(0, DIGITS);
  if (!/^[0-9]+$/.test(digits)) return null;
  const value = Number(digits);
  return Number.isSafeInteger(value) ? offset(value) : null;
}
