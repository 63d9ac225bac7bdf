import { decodeCheckedFile, encodeCheckedFile } from "#base/checked-file.ts";
import { replaceFile } from "#ports/disk.ts";
import { readOrDamaged } from "#ports/stored-file.ts";
import { REMOTE_RESTART_NAME, REMOTE_STATE_NAME, TEMPORARY_SUFFIX } from "../files/file-names.ts";
import { unlessFull } from "../files/unless-full.ts";
import type { LogFolder } from "../log-folder.ts";
import { isRemoteState, isWholeNumber } from "./remote-state-codec.ts";
import type { Tiers } from "./tiers-state.ts";

/*
 * `remote-state` has a log's Tiers. `remote-restart` marks a restart of the log in progress: it has the new Tiers in
 * the same format, together with the producer state, and replaces `remote-state` when the restart is complete.
 */

const FORMAT = 1;

export interface Restart {
  /** The empty log continues at `tiers.localStart`. */
  readonly tiers: Tiers;
  readonly producerSnapshot: Uint8Array;
}

const storedPart = ({ remote, logStart, localStart, copyStart }: Tiers): Tiers => ({
  remote,
  logStart,
  localStart,
  copyStart,
});

export const areSameTiers = (one: Tiers, other: Tiers): boolean =>
  JSON.stringify(storedPart(one)) === JSON.stringify(storedPart(other));

function decode(content: Uint8Array | null): (Tiers & { readonly producers?: string }) | null {
  const value = (content === null ? undefined : decodeCheckedFile(FORMAT, content)) as Tiers | undefined;
  const isValid =
    isRemoteState(value?.remote) && [value.logStart, value.localStart, value.copyStart].every(isWholeNumber);
  return isValid ? value : null;
}

/** Null if the content is missing or damaged. */
export function decodeTiers(content: Uint8Array | null): Tiers | null {
  const value = decode(content);
  return value === null ? null : storedPart(value);
}

/** Null if the file is missing or damaged. */
export async function readTiers({ shared, path }: LogFolder): Promise<Tiers | null> {
  return decodeTiers(await readOrDamaged(shared.disk, `${path}/${REMOTE_STATE_NAME}`));
}

export async function writeTiers(folder: LogFolder, tiers: Tiers): Promise<void> {
  const content = encodeCheckedFile(FORMAT, storedPart(tiers));
  await replaceFile(folder.shared.disk, `${folder.path}/${REMOTE_STATE_NAME}`, content);
}

/** Resolves to `tiers`, with `isUnstored` if the disk is full. */
export async function writeTiersUnlessFull(folder: LogFolder, tiers: Tiers): Promise<Tiers> {
  if (await unlessFull(writeTiers(folder, tiers))) return storedPart(tiers);
  await folder.remove(REMOTE_STATE_NAME + TEMPORARY_SUFFIX);
  return { ...tiers, isUnstored: true };
}

export async function removeTiers(folder: LogFolder): Promise<void> {
  await folder.remove(REMOTE_STATE_NAME);
  await folder.shared.disk.syncFolder(folder.path);
}

/** Once this resolves, no crash undoes the restart. */
export async function beginRestart(folder: LogFolder, { tiers, producerSnapshot }: Restart): Promise<void> {
  const value = { ...storedPart(tiers), producers: Buffer.from(producerSnapshot).toString("base64") };
  await replaceFile(folder.shared.disk, `${folder.path}/${REMOTE_RESTART_NAME}`, encodeCheckedFile(FORMAT, value));
}

/** Null if the file is damaged. */
export async function readRestart({ shared, path }: LogFolder): Promise<Restart | null> {
  const value = decode(await readOrDamaged(shared.disk, `${path}/${REMOTE_RESTART_NAME}`));
  if (typeof value?.producers !== "string") return null;
  return { tiers: storedPart(value), producerSnapshot: Buffer.from(value.producers, "base64") };
}

/** The old files must be durably removed, and the new files synced. */
export async function endRestart(folder: LogFolder): Promise<void> {
  await folder.renameDurably(REMOTE_RESTART_NAME, REMOTE_STATE_NAME);
}
