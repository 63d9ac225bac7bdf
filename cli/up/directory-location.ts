import { randomUUID } from "node:crypto";
import { statSync } from "node:fs";
import { object, parseJsonAs, text } from "#base/shape.ts";
import { readText } from "../local/files.ts";

/** `run/place.json`: which folder of this machine the data was last started in. A copy of it is another one. */
interface DirectoryLocation {
  readonly device: string;
  readonly inode: string;
  /** Names this copy; "" for the folder that the cluster was made in, as far as that is known. */
  readonly copy: string;
}

export const PLACE_FILE = "place.json";

/** What `file` says of an earlier start, and what is true of `folder` now. */
export function placeOf(folder: string, file: string): { readonly isSame: boolean; readonly now: DirectoryLocation } {
  const { dev, ino } = statSync(folder, { bigint: true });
  const [device, inode] = [String(dev), String(ino)];
  const before = parseJsonAs<DirectoryLocation>(readText(file) ?? "", object({ copy: text }));
  const isSame = before?.device === device && before.inode === inode;
  const copy = before === null ? "" : isSame ? before.copy : randomUUID();
  return { isSame, now: { device, inode, copy } };
}
