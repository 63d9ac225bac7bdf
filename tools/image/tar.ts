import { pack } from "tar-stream";

/** A file, folder or link of an archive, under a path without a leading "/". */
export interface TarEntry {
  readonly path: string;
  readonly kind: "file" | "folder" | "link";
  /** Permission bits. */
  readonly mode: number;
  /** The owner; root by default. The group is always root. */
  readonly uid?: number;
  readonly content?: Buffer;
  /** Where a link leads. */
  readonly target?: string;
}

export const linkEntry = (path: string, target: string): TarEntry => ({ path, kind: "link", mode: 0o777, target });

const TYPES = { file: "file", link: "symlink", folder: "directory" } as const;

/** Adds the folders that the paths imply, so that an archive is whole. */
export function withFolders(entries: readonly TarEntry[]): TarEntry[] {
  const all = new Map<string, TarEntry>();
  for (const { path } of entries) {
    const parts = path.split("/").slice(0, -1);
    for (let length = 1; length <= parts.length; length++) {
      const folder = parts.slice(0, length).join("/");
      all.set(folder, { path: folder, kind: "folder", mode: 0o755 });
    }
  }
  for (const entry of entries) all.set(entry.path, entry);
  return [...all.values()].sort((a, b) => (a.path < b.path ? -1 : 1));
}

/** A tar archive of the entries, sorted by path. The same entries in any order give the same bytes. */
export const tarOf = async (entries: readonly TarEntry[]): Promise<Buffer> => Buffer.concat(await tarPieces(entries));

/** The bytes of `tarOf` in pieces, without a copy of the contents. */
export function tarPieces(entries: readonly TarEntry[]): Promise<Uint8Array[]> {
  const archive = pack();
  for (const { path, kind, mode, uid = 0, content = Buffer.alloc(0), target = "" } of withFolders(entries)) {
    const name = kind === "folder" ? `${path}/` : path;
    // Neither the user nor the time of the build is recorded, so the same content gives the same archive.
    archive.entry({ name, type: TYPES[kind], mode, uid, gid: 0, mtime: new Date(0), linkname: target }, content);
  }
  archive.finalize();
  return Array.fromAsync(archive as AsyncIterable<Uint8Array>);
}
