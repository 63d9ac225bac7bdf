import { commitsIn, walFileIdOf } from "../../../broker/storage/wal/commit-format.ts";
import type { FileFault } from "../damage/file-faults.ts";
import { listingOf, liveEntriesIn, type WalEntry } from "../oracle/wal-entries.ts";
import type { FileNode } from "../world/disk-nodes.ts";
import type { Volume } from "../world/volume.ts";
import type { SeededRandom } from "../../harness/random.ts";

/** Most of a ring is padding or no longer live, so a fault at a random position rarely hits an entry. */
export function flipEntryBit(random: SeededRandom, volume: Volume, file: FileNode): FileFault | null {
  const entries = liveEntriesIn(volume, file);
  if (entries.length === 0) return null;
  const { at, sizeBytes } = random.pick(random.chance(0.5) ? entries.slice(-2) : entries);
  const position = at + random.below(sizeBytes);
  const content = file.content.with(position, file.content[position]! ^ 1);
  return { description: `a bit of the live entry at ${at} flips`, content };
}

export function entriesDestroyedBy(volume: Volume, file: FileNode, { content }: FileFault): WalEntry[] {
  const kept = new Set(liveEntriesIn(volume, file, content ?? new Uint8Array(0)).map(({ key }) => key));
  return liveEntriesIn(volume, file).filter(({ key }) => !kept.has(key));
}

/** Limit 7: those of the entries whose commit a power loss may leave as the last one, with no checkpoint of it. */
export function inLastCommit(volume: Volume, file: FileNode, entries: readonly WalEntry[]): WalEntry[] {
  const newest = Math.max(...commitsIn(Buffer.from(file.content), walFileIdOf(file.name)!).map((one) => one.sequence));
  const lastDurable = file.dirty.length + file.dropped.length > 0 ? newest - 1 : newest;
  const recorded = listingOf(volume.root.platter, file)?.lastSequence ?? 0;
  return entries.filter(({ sequence }) => sequence >= lastDurable && sequence > recorded);
}

/** Limit 7: the last commits vanish without a trace, and no checkpoint has recorded them. */
export function erasesLastCommits(volume: Volume, file: FileNode, { content, unreadablePage }: FileFault): boolean {
  if (content?.length !== file.sizeBytes || unreadablePage !== undefined) return false;
  const sequencesIn = (bytes: Uint8Array): number[] =>
    commitsIn(Buffer.from(bytes), walFileIdOf(file.name)!).map(({ sequence }) => sequence);
  const [before, after] = [sequencesIn(file.content), sequencesIn(content)];
  const vanished = before.filter((sequence) => !after.includes(sequence));
  // A power loss may take the commit that is in flight, and the newest checkpoint.
  const inFlight = file.dirty.length + file.dropped.length > 0 ? Math.max(...before) : -1;
  const recorded = listingOf(volume.root.platter, file)?.lastSequence ?? 0;
  const lastKnown = Math.max(recorded, ...after.filter((sequence) => sequence !== inFlight));
  return vanished.length > 0 && vanished.every((sequence) => sequence > lastKnown);
}
