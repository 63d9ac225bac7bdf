/* Takes the place of load-assets.ts in the npm package and the image, where all modules and assets are in `dist/`. */
import { readFile } from "node:fs/promises";
import path from "node:path";
import { MANIFEST_FILE, type WebAssets } from "./web-assets.ts";

const read = (name: string): Promise<Buffer> => readFile(path.join(import.meta.dirname, name));

export async function loadAssets(): Promise<WebAssets> {
  const manifest: { entries: WebAssets["entries"]; names: string[] } = JSON.parse(String(await read(MANIFEST_FILE)));
  const files = await Promise.all(manifest.names.map(async (name) => [name, await read(name)] as const));
  return { files: new Map(files), entries: manifest.entries };
}
