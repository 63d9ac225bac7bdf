import { higherOffset, partitionKey } from "#base/ids.ts";
import { overlaps } from "#base/offset-ranges.ts";
import type { LostRange } from "#contract/backup.ts";
import { isBadObjectError, unlessBad } from "../../remote/format/bad-object.ts";
import type { RemoteSegment } from "../../remote/format/manifest.ts";
import { readFooter } from "../../remote/read/read-footer.ts";
import { listed } from "../../remote/store/list-all.ts";
import type { BundleRun, PartitionBackup } from "../format/restore-point.ts";
import { HEAD_BYTES, listBundles } from "./bundle-reader.ts";
import { readHistory, readSegment } from "./history-reader.ts";
import { readAhead } from "./read-ahead.ts";
import { withRepeatedReads } from "./repeated-reads.ts";
import type { StoredBackup } from "./stored-backup.ts";
import { readTails } from "./tail-reader.ts";

/** Each download holds one range of 4 MiB at most. */
const DOWNLOADS_AT_ONCE = 8;
const LISTS_AT_ONCE = 64;

/** Consecutive offsets of an entry. */
export interface Piece extends Pick<LostRange, "from" | "to"> {
  readonly entry: PartitionBackup;
  readonly part: "history" | "tail";
}

export interface Loss extends Piece, Pick<LostRange, "manifestSequence"> {
  readonly isManifest?: boolean;
  /** One line that names the missing or damaged object. */
  readonly message: string;
}

export interface LossSearch {
  /** Whether to verify the content of a remote segment or a run of bundles. Otherwise it only has to exist. */
  downloads?(piece: Piece, costBytes: number): boolean;
  /** Also reads the footer at which a restored log starts. */
  readonly readsLastFooter?: boolean;
  /** Called after each download. An error that it throws ends the search. */
  onBytes?(sizeBytes: number): void;
}

/** About what reading a run downloads: its batches, and the table of every bundle. */
export const costOf = ({ sizeBytes, firstSequence, lastSequence }: BundleRun): number =>
  sizeBytes + (lastSequence - firstSequence + 1) * HEAD_BYTES;

/** What a restore of the entries could not read, by offset. Rejects with ObjectStoreError if the store fails. */
export async function findLosses(
  backup: StoredBackup,
  entries: readonly PartitionBackup[],
  search: LossSearch = {},
): Promise<Loss[]> {
  const tails = await tailLosses(backup, entries, search);
  const limits = { itemsMax: search.downloads ? DOWNLOADS_AT_ONCE : LISTS_AT_ONCE, bytesMax: 0, bytesOf: () => 0 };
  const histories = await Array.fromAsync(readAhead(entries, (entry) => historyLosses(backup, entry, search), limits));
  return [...histories.flat(), ...tails].sort((one, other) => one.from - other.from);
}

/** Those of `known` that the entries have too. The entries may be of another restore point. */
export async function lossesAgain(
  backup: StoredBackup,
  entries: readonly PartitionBackup[],
  known: readonly Loss[],
): Promise<Loss[]> {
  const byPartition = Map.groupBy(known, ({ entry }) => partitionKey(entry));
  const isKnown = (piece: Piece): boolean =>
    byPartition.get(partitionKey(piece.entry))!.some((loss) => overlaps(loss, piece));
  const suspects = entries.filter((entry) => byPartition.has(partitionKey(entry)));
  return (await findLosses(backup, suspects, { downloads: isKnown })).filter(isKnown);
}

/** Like `lossesAgain`, for a caller that acts on the result: a damaged download of an intact object is no loss. */
export async function confirmedLosses(
  backup: StoredBackup,
  entries: readonly PartitionBackup[],
  known: readonly Loss[],
): Promise<readonly Loss[]> {
  return await lossesAgain(withRepeatedReads(backup), entries, known);
}

async function tailLosses(
  backup: StoredBackup,
  entries: readonly PartitionBackup[],
  search: LossSearch,
): Promise<Loss[]> {
  const runsOf = ({ tail, logStart }: PartitionBackup): BundleRun[] => tail.filter(({ to }) => to > logStart);
  const bundles = await listBundles(backup, entries.flatMap(runsOf));
  const positions = new Map(bundles.map(({ key }, position) => [key, position]));
  const losses: Loss[] = [];
  const needsRead = (entry: PartitionBackup, run: BundleRun): boolean => {
    const { writer, firstSequence, lastSequence, from, to } = run;
    if (search.downloads?.({ entry, part: "tail", from, to }, costOf(run)) === true) return true;
    const positionOf = (sequence: number) => positions.get(backup.keys.bundle({ writer, sequence }));
    const [first, last] = [positionOf(firstSequence), positionOf(lastSequence)];
    // Only the chunks show whether the run needs an absent bundle: an upload may fail, and a run may be shortened.
    return first === undefined || last === undefined || last - first < lastSequence - firstSequence;
  };
  const originals = new Map(entries.map((entry) => [partitionKey(entry), entry]));
  let open = entries.map((entry) => ({ ...entry, tail: runsOf(entry).filter((run) => needsRead(entry, run)) }));
  while (open.length > 0) {
    const events = readTails(backup, open);
    open = [];
    for await (const event of events) {
      if (event.kind === "batches") search.onBytes?.(event.batches.length);
      if (event.kind !== "failed") continue;
      const { entry, from, to, error } = event;
      losses.push({ entry: originals.get(partitionKey(entry))!, part: "tail", from, to, message: error.message });
      const rest = entry.tail.filter((run) => run.to > to);
      open.push({ ...entry, tail: rest.map((run) => ({ ...run, from: higherOffset(run.from, to) })) });
    }
  }
  return losses;
}

async function historyLosses(backup: StoredBackup, entry: PartitionBackup, search: LossSearch): Promise<Loss[]> {
  const { history, logStart } = entry;
  if (history === null || history.endOffset <= logStart) return [];
  const losses: Loss[] = [];
  const lose = (piece: Omit<Loss, "message">, { message }: Error): void => void losses.push({ ...piece, message });
  const whole: Piece = { entry, part: "history", from: logStart, to: history.endOffset };
  const manifest = await unlessBad(readHistory(backup, entry, history), (error) =>
    lose({ ...whole, isManifest: true }, error),
  );
  const segments = manifest?.segments.filter(({ endOffset }) => endOffset > logStart) ?? [];
  const sizes = await storedSizes(backup, entry, segments);
  for (const segment of segments) {
    const piece = { ...whole, from: higherOffset(segment.baseOffset, logStart), to: segment.endOffset };
    const key = backup.historyKeys.segment(entry, segment);
    try {
      if (sizes.get(key) !== segment.sizeBytes + segment.footerBytes) {
        losses.push({ ...piece, message: `the object ${key} ${sizes.has(key) ? "has the wrong size" : "is missing"}` });
      } else if (search.downloads?.(piece, segment.sizeBytes) === true) {
        for await (const batches of readSegment(backup, entry, segment)) search.onBytes?.(batches.length);
      } else if (search.readsLastFooter === true && segment === segments.at(-1)) {
        await readFooter(backup.store, { key, segment });
      }
    } catch (error) {
      if (!isBadObjectError(error)) throw error;
      lose(piece, error);
    }
  }
  return losses;
}

async function storedSizes(
  { store, historyKeys }: StoredBackup,
  entry: PartitionBackup,
  segments: readonly RemoteSegment[],
): Promise<Map<string, number>> {
  const sizes = new Map<string, number>();
  for (const generation of new Set(segments.map((segment) => segment.generation))) {
    for await (const one of listed(store, historyKeys.segmentsPrefix(entry, generation)))
      sizes.set(one.key, one.sizeBytes);
  }
  return sizes;
}
