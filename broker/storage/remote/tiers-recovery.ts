import type { Offset } from "#base/ids.ts";
import { logName, offsetOfName, REMOTE_RESTART_NAME } from "../files/file-names.ts";
import { unlessFull } from "../files/unless-full.ts";
import type { LogFolder } from "../log-folder.ts";
import { createSegment } from "../recovery/log-files.ts";
import { removeLogFiles } from "../recovery/log-reset.ts";
import { endRestart, readRestart } from "./tiers-file.ts";
import { epochsOf } from "./tiers-state.ts";

/** Finishes a restart that a crash has interrupted. Returns the names of the directory's files afterwards. */
export async function finishRestart(
  folder: LogFolder,
  names: readonly string[],
  nowMs: number,
): Promise<readonly string[]> {
  const restart = await readRestart(folder);
  if (restart === null) {
    // Any part of the old log may have been removed.
    await folder.markDamaged();
    await folder.remove(REMOTE_RESTART_NAME);
    await folder.shared.disk.syncFolder(folder.path);
    return await folder.list();
  }
  const { tiers, producerSnapshot } = restart;
  await removeLogFiles(folder, names);
  await unlessFull(folder.swapSnapshot(tiers.localStart, producerSnapshot));
  await unlessFull(folder.writeEpochs(epochsOf(tiers.remote)));
  folder.entriesChanged();
  await createSegment(folder, folder.newSegment(tiers.localStart, nowMs));
  await endRestart(folder);
  return await folder.list();
}

/** Removes the segments below `copyStart` that a crash has left. Returns the other names. */
export async function removeDropped(
  folder: LogFolder,
  names: readonly string[],
  copyStart: Offset,
): Promise<readonly string[]> {
  const bases = names.flatMap((name) => offsetOfName(name, ".log") ?? []).filter((base) => base <= copyStart);
  const dropped = bases
    .toSorted((one, other) => one - other)
    .slice(0, -1)
    .map(logName);
  for (const name of dropped) await folder.shared.removeFile(`${folder.path}/${name}`);
  if (dropped.length > 0) await folder.shared.disk.syncFolder(folder.path);
  return names.filter((name) => !dropped.includes(name));
}
