import { assert } from "#base/assert.ts";
import { FIRST_OFFSET, higherOffset, lowerOffset } from "#base/ids.ts";
import type { TopicRow } from "#contract/rows.ts";
import type { ObjectStore } from "#ports/object-store.ts";
import type { RemoteState, RestartPoint } from "../../storage/remote/remote-state.ts";
import { BadObjectError } from "../../tiering/format/bad-object.ts";
import { decodeManifest, remoteStateOf } from "../../tiering/format/manifest-codec.ts";
import { isSameManifest, ObjectKeys } from "../../tiering/format/object-keys.ts";
import { readFooter } from "../../tiering/read/read-footer.ts";
import type { PartitionBackup } from "../format/restore-point.ts";

/**
 * Where the log of a restored partition starts, so that `store` serves its history. `topic` is the restored topic, and
 * `entry` is from its restore point in `store`. Null if the entry has no history. Takes two requests.
 * @throws ObjectStoreError, which is a BadObjectError if an object is missing or damaged
 */
export async function restartPointOf(
  store: ObjectStore,
  { topic, entry }: { readonly topic: TopicRow; readonly entry: PartitionBackup },
): Promise<RestartPoint | null> {
  const { restore, tiering } = topic;
  const { history } = entry;
  assert(restore !== undefined, "only a restored topic has history in a restore point");
  if (history === null) return null;
  const keys = new ObjectKeys(restore.point.clusterId);
  const key = keys.manifest(entry, history.manifest);
  const bytes = await store.get(key);
  if (bytes === null) throw new BadObjectError(key, "is missing");
  const manifest = decodeManifest(bytes);
  if (manifest === null || !isSameManifest(manifest.id, history.manifest) || manifest.endOffset !== history.endOffset) {
    throw new BadObjectError(key, "is damaged");
  }
  const segment = manifest.segments.at(-1);
  if (segment === undefined) return null;
  assert(tiering?.isEnabled === true, "a topic is tiered while it has history to serve");
  const { producerSnapshot } = await readFooter(store, { key: keys.segment(entry, segment), segment });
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
