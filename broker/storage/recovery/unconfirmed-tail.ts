import { decodeCheckedFile, encodeCheckedFile } from "#base/checked-file.ts";
import { replaceFile } from "#ports/disk.ts";
import { readOrDamaged } from "#ports/stored-file.ts";
import { UNCONFIRMED_NAME } from "../files/file-names.ts";
import type { LogFolder } from "../log-folder.ts";
import type { UnconfirmedTail } from "./decide/epoch-vote.ts";

const FORMAT = 1;

/** Undefined if the file is missing or damaged. */
export async function readUnconfirmed({ shared, path }: LogFolder): Promise<UnconfirmedTail | undefined> {
  const content = await readOrDamaged(shared.disk, `${path}/${UNCONFIRMED_NAME}`);
  return content === null ? undefined : (decodeCheckedFile(FORMAT, content) as UnconfirmedTail | undefined);
}

/** Must precede any write of the tail's epochs: the next recovery would take the files for a confirmation. */
export const writeUnconfirmed = ({ shared, path }: LogFolder, tail: UnconfirmedTail): Promise<void> =>
  replaceFile(shared.disk, `${path}/${UNCONFIRMED_NAME}`, encodeCheckedFile(FORMAT, tail));

export async function removeUnconfirmed(folder: LogFolder): Promise<void> {
  await folder.remove(UNCONFIRMED_NAME);
  await folder.shared.disk.syncFolder(folder.path);
}
