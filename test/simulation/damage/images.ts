import { FileNode, type FolderNode } from "../world/disk-nodes.ts";

/** A copy of a directory, as a backup or a volume snapshot holds it. */
export type Image = ReadonlyMap<string, Uint8Array | Image>;

export function imageOf(folder: FolderNode): Image {
  const image = new Map<string, Uint8Array | Image>();
  for (const [name, node] of folder.entries) {
    image.set(name, node instanceof FileNode ? node.content.slice() : imageOf(node));
  }
  return image;
}

export function fileIn(image: Image | null, name: string): Uint8Array | null {
  const entry = image?.get(name);
  return entry instanceof Uint8Array ? entry : null;
}

export function folderIn(image: Image | null, name: string): Image | null {
  const entry = image?.get(name);
  return entry === undefined || entry instanceof Uint8Array ? null : entry;
}

/** Whether a file of the directory is damaged: an image would preserve damage that the oracle has forgotten. */
export const hasDamage = (folder: FolderNode): boolean =>
  [...folder.entries.values()].some((node) => (node instanceof FileNode ? node.isDamaged : hasDamage(node)));
