/* Writes the image's layers for the Dockerfile, each into a subdirectory: `node tools/image/stage.ts DIRECTORY`. */
import { chmodSync, chownSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import path from "node:path";
import { builtFiles } from "../../package/files.ts";
import { runTarget } from "./commands.ts";
import { hostBinaries, imageLayers } from "./layers.ts";
import { type TarEntry, withFolders } from "./tar.ts";

function write(entry: TarEntry, file: string): void {
  if (entry.target !== undefined) return symlinkSync(entry.target, file);
  if (entry.kind === "folder") mkdirSync(file, { recursive: true });
  else writeFileSync(file, entry.content ?? "");
  // A mode that is given at creation is subject to the umask.
  chmodSync(file, entry.mode);
  // Only root can change an owner. The Dockerfile runs this program as root.
  if (entry.uid !== undefined && process.getuid?.() === 0) chownSync(file, entry.uid, 0);
}

await runTarget("stage", async () => {
  const directory = process.argv[2];
  if (directory === undefined) throw new Error("usage: node tools/image/stage.ts DIRECTORY");
  const root = path.resolve(import.meta.dirname, "..", "..");
  for (const [layer, entries] of Object.entries(imageLayers(root, await builtFiles(root), hostBinaries(root)))) {
    for (const entry of withFolders(entries)) write(entry, path.join(directory, layer, entry.path));
  }
});
