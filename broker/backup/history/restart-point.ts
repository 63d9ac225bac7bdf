import { assert } from "#base/assert.ts";
import { FIRST_OFFSET, higherOffset, lowerOffset } from "#base/ids.ts";
import type { TopicRow } from "#contract/rows.ts";
import type { RemoteState, RestartPoint } from "../../storage/remote/remote-state.ts";
import { remoteStateOf } from "../../remote/format/manifest-codec.ts";
import { readFooter } from "../../remote/read/read-footer.ts";
import { readHistory } from "../catalog/history-reader.ts";
import type { StoredBackup } from "../catalog/stored-backup.ts";
import type { PartitionBackup } from "../format/restore-point.ts";

/**
 * Where the log of a restored partition starts, so that the object store serves its history. `topic` is the restored
 * topic, and `entry` is from its restore point in `backup`. Null if the entry has no history. Takes two requests.
 * @throws ObjectStoreError, which is a BadObjectError if an object is missing or damaged
 */
export async function restartPointOf(
  backup: StoredBackup,
  { topic, entry }: { readonly topic: TopicRow; readonly entry: PartitionBackup },
): Promise<RestartPoint | null> {
  const { restore, tiering } = topic;
  const { history } = entry;
  assert(restore !== undefined, "only a restored topic has history in a restore point");
  if (history === null) return null;
  const manifest = await readHistory(backup, entry, history);
  const segment = manifest.segments.at(-1);
  if (segment === undefined) return null;
  assert(tiering?.isEnabled === true, "a topic is tiered while it has history to serve");
  const { producerSnapshot } = await readFooter(backup.store, {
    key: backup.historyKeys.segment(entry, segment),
    segment,
  });
  const stored = { ...remoteStateOf(manifest), tieringEpoch: tiering.epoch };
  const offset = stored.endOffset;
  // No compaction rewrites history that is copied to disks, so its local copies may be served.
  const remote: RemoteState =
    restore.history === "disks"
      ? { ...stored, cleanedEnd: FIRST_OFFSET, isTemporary: true }
      : { ...stored, cleanedEnd: lowerOffset(stored.cleanedEnd, offset) };
  const logStart = lowerOffset(higherOffset(entry.logStart, remote.startOffset), offset);
  return { offset, logStart, remote, producerSnapshot };
}
