import type { TopicId } from "#base/ids.ts";
import type { LostRange } from "#contract/backup.ts";
import { isInternalTopic, TRANSACTIONS_TOPIC } from "#contract/internal-topics.ts";
import { hasHoleInHistory, intactPartOf } from "../format/intact-entry.ts";
import type { PartitionBackup } from "../format/restore-point.ts";
import { BackupError } from "./backup-error.ts";
import { earlierHistory } from "./earlier-manifest.ts";
import { nextSteps } from "./intact-point.ts";
import { confirmedLosses, findLosses, type Loss } from "./losses.ts";
import { readAhead } from "./read-ahead.ts";
import { withRepeatedReads } from "./repeated-reads.ts";
import type { ResolvedPoint } from "./resolve.ts";

/** A restore serves before it has read the history, so it verifies the content of no more history than this first. */
const HISTORY_BYTES_MAX = 1024 ** 3;
const PARALLEL = { itemsMax: 8, bytesMax: 0, bytesOf: () => 0 };

export interface RestorablePoint extends ResolvedPoint {
  /** What the restore skips; `warnings` has a line for each. Absent if nothing is lost. */
  readonly lost?: readonly LostRange[];
}

/**
 * Checks the objects of a restore point, or of one of its topics, before a restore creates anything. Rejects with an
 * error that `failureOf` describes; with `allowPartial`, not for lost records.
 */
export async function checkRestorable(
  resolved: ResolvedPoint,
  { allowPartial = false, topicId }: { allowPartial?: boolean | undefined; topicId?: TopicId },
): Promise<RestorablePoint> {
  const { backup, point, metadata } = resolved;
  const names = new Map(metadata.topics.map((topic) => [topic.topicId, topic.name]));
  const topicOf = (entry: PartitionBackup): string => names.get(entry.topicId) ?? entry.topicId;
  const nameOf = ({ entry }: Loss): string => `${topicOf(entry)}-${entry.partition}`;
  // The state of transactions decides those that are open in a restored topic.
  const entries = point.partitions.filter(
    (entry) =>
      topicId === undefined || entry.topicId === topicId || (allowPartial && topicOf(entry) === TRANSACTIONS_TOPIC),
  );
  const isLoadedWhole = (entry: PartitionBackup): boolean => isInternalTopic(topicOf(entry));
  let losses = allowPartial ? await exactLosses(resolved, entries, isLoadedWhole) : await findLosses(backup, entries);
  if (losses.length === 0) return resolved;
  if (allowPartial) losses = await withEarlierManifests(resolved, losses, isLoadedWhole);
  // Every object would look lost after the restore point has expired, or in a store that was unmounted meanwhile.
  if ((await backup.readPoint(point.id)) === null) {
    throw new BackupError("PointNotFound", `restore point ${point.id} has just expired; choose a later one`);
  }
  if (!allowPartial) {
    const cause = `restore point ${point.id} cannot restore ${nameOf(losses[0]!)}: ${losses[0]!.message}`;
    throw new BackupError("BackupDamaged", `${cause}; ${await nextSteps(resolved, { losses, topicId })}`);
  }
  const merged = [...Map.groupBy(losses, ({ entry }) => entry).values()].flatMap(withAdjacentMerged);
  const lines = merged.map((loss) =>
    loss.from < loss.to
      ? `offsets ${loss.from} to ${loss.to - 1} of ${nameOf(loss)} are not restored: ${loss.message}`
      : `${nameOf(loss)} is restored from an earlier manifest, so compacted records may return: ${loss.message}`,
  );
  const lost = merged.map(({ entry: { topicId, partition }, from, to, manifestSequence }) => ({
    ...{ topicId, partition, from, to },
    ...(manifestSequence !== undefined && { manifestSequence }),
  }));
  return { ...resolved, lost, warnings: [...resolved.warnings, ...lines] };
}

/** Reads at least everything that leaders read before they serve. */
async function exactLosses(
  { backup }: ResolvedPoint,
  entries: readonly PartitionBackup[],
  isLoadedWhole: (entry: PartitionBackup) => boolean,
): Promise<readonly Loss[]> {
  const isSmall = entries.reduce((sum, { history }) => sum + (history?.sizeBytes ?? 0), 0) <= HISTORY_BYTES_MAX;
  const isRead = (entry: PartitionBackup): boolean => isSmall || isLoadedWhole(entry);
  const found = await findLosses(backup, entries, {
    downloads: ({ part, entry }) => part === "tail" || isRead(entry),
    readsLastFooter: true,
  });
  const unread = [...Map.groupBy(found, ({ entry }) => entry)]
    .filter(([entry, lost]) => !isRead(entry) && hasHoleInHistory(intactPartOf(entry, lost)))
    .map(([entry]) => entry);
  const further = await findLosses(backup, unread, { downloads: ({ part }) => part === "history" });
  return await confirmedLosses(backup, entries, [...found, ...further]);
}

/** Narrows the loss of each manifest to the offsets that an earlier manifest cannot provide. */
async function withEarlierManifests(
  resolved: ResolvedPoint,
  losses: readonly Loss[],
  isLoadedWhole: (entry: PartitionBackup) => boolean,
): Promise<Loss[]> {
  const originals = new Map<PartitionBackup, PartitionBackup>();
  const narrow = async (loss: Loss): Promise<Loss> => {
    const history = loss.isManifest ? await earlierHistory(withRepeatedReads(resolved.backup), loss.entry) : null;
    if (history === null) return loss;
    originals.set({ ...loss.entry, history, tail: [] }, loss.entry);
    return { ...loss, from: history.endOffset, manifestSequence: history.manifest.sequence };
  };
  const narrowed = await Array.fromAsync(readAhead(losses, narrow, PARALLEL));
  if (originals.size === 0) return narrowed;
  const below = await exactLosses(resolved, [...originals.keys()], isLoadedWhole);
  return [...below.map((loss) => ({ ...loss, entry: originals.get(loss.entry)! })), ...narrowed];
}

/** A lifecycle rule deletes thousands of consecutive remote segments, and the topic's row stores every range. */
function withAdjacentMerged(losses: readonly Loss[]): Loss[] {
  const merged: Loss[] = [];
  for (const loss of losses) {
    const continues = merged.at(-1)?.to === loss.from && loss.manifestSequence === undefined;
    merged.push(continues ? { ...merged.pop()!, to: loss.to } : loss);
  }
  return merged;
}
