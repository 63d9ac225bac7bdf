import { decodeCheckedFile, encodeCheckedFile } from "#base/checked-file.ts";
import type { Offset } from "#base/ids.ts";
import { replaceFile } from "#ports/disk.ts";
import { readOrDamaged } from "#ports/stored-file.ts";
import { DAMAGE_NAME } from "../files/file-names.ts";
import type { LogFolder } from "../log-folder.ts";

/*
 * The marker file `damaged` of a log that has only a tear. Any other content means damage. Version 0.7.0 does not read
 * the content, and leaves it as it is when it truncates the log further. So the marker holds only for one log end.
 */

const FORMAT = 1;

/** The log end after the torn write was removed. Undefined if the marker is missing, or means damage. */
export async function readTornEnd({ shared, path }: LogFolder): Promise<Offset | undefined> {
  const content = await readOrDamaged(shared.disk, `${path}/${DAMAGE_NAME}`);
  return content === null ? undefined : (decodeCheckedFile(FORMAT, content) as { end: Offset } | undefined)?.end;
}

/** Atomic, so that a second power loss does not turn the tear into damage. */
export const markTorn = ({ shared, path }: LogFolder, end: Offset): Promise<void> =>
  replaceFile(shared.disk, `${path}/${DAMAGE_NAME}`, encodeCheckedFile(FORMAT, { end }));
