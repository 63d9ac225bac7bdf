/* Writes the image's layers for the Dockerfile, each into a subdirectory: `stage.ts DIRECTORY [VARIANT]`. */
import { chmodSync, chownSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import path from "node:path";
import { builtFiles } from "../../package/files.ts";
import { architecturesOf, variantOf } from "./builders.ts";
import { runTarget } from "./commands.ts";
import { devFiles } from "./dev/files.ts";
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
  const [directory, variant = ""] = process.argv.slice(2);
  if (directory === undefined) throw new Error("usage: node tools/image/stage.ts DIRECTORY [VARIANT]");
  const root = path.resolve(import.meta.dirname, "..", "..");
  const dev = variantOf(variant) === "dev" ? await devFiles(root, architecturesOf(process.arch)[0]) : undefined;
  const layers = imageLayers(root, await builtFiles(root), hostBinaries(root), dev);
  for (const [layer, entries] of Object.entries(layers)) {
    for (const entry of withFolders(entries)) write(entry, path.join(directory, layer, entry.path));
  }
});
