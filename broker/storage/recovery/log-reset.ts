import type { Offset } from "#base/ids.ts";
import {
  CHECKED_SUFFIX,
  EPOCHS_NAME,
  isSegmentOrSnapshot,
  offsetOfName,
  REMOTE_STATE_NAME,
  RESET_SUFFIX,
  resetName,
} from "../files/file-names.ts";
import { unlessFull } from "../files/unless-full.ts";
import { LeaderEpochCache } from "../leader-epoch-cache.ts";
import type { LogFolder } from "../log-folder.ts";
import { createSegment } from "./log-files.ts";

/*
 * A reset empties a log and restarts it at another offset. That takes many file operations, and a log that is only
 * partly removed looks like an intact, shorter log. So a marker file is synced first, and recovery finishes the reset
 * if it finds the marker: after a crash the log is either the old log or an empty log at the new offset.
 */

/** Once this resolves, no crash undoes the reset. */
export async function beginReset(folder: LogFolder, offset: Offset): Promise<void> {
  await folder.createMarker(resetName(offset));
}

/** The old files must be durably removed. The marker's removal is synced, or a crash could remove new records. */
export async function endReset(folder: LogFolder, offset: Offset): Promise<void> {
  await folder.remove(resetName(offset));
  folder.entriesChanged();
  await folder.syncEntries();
}

/** Durably removes the records, and everything that is derived from them. */
export async function removeLogFiles(folder: LogFolder, names: readonly string[]): Promise<void> {
  for (const name of names) {
    if (!isSegmentOrSnapshot(name) && name !== EPOCHS_NAME && name !== EPOCHS_NAME + CHECKED_SUFFIX) continue;
    await folder.shared.removeFile(`${folder.path}/${name}`);
  }
  await folder.removeSuperseded();
}

/** Finishes a reset that a crash has interrupted. Returns the names of the directory's files afterwards. */
export async function finishReset(
  folder: LogFolder,
  names: readonly string[],
  nowMs: number,
): Promise<readonly string[]> {
  const offset = names.map((name) => offsetOfName(name, RESET_SUFFIX)).find((found) => found !== null);
  if (offset === undefined) return names;
  if (names.includes(REMOTE_STATE_NAME)) await folder.remove(REMOTE_STATE_NAME);
  await removeLogFiles(folder, names);
  // Empty epochs show that no segment is missing between the checkpointed log start and the new offset.
  await unlessFull(folder.writeEpochs(new LeaderEpochCache()));
  await createSegment(folder, folder.newSegment(offset, nowMs));
  await endReset(folder, offset);
  return await folder.list();
}
