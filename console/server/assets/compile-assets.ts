import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import path from "node:path";
import { build, type Metafile } from "esbuild";
import { assert } from "#base/assert.ts";
import type { WebAssets } from "./web-assets.ts";

const ENTRY = "console/web/main.tsx";
const ICON = "console/web/icon.svg";

/** Bundles console/web/ of the checkout at `root`. Nothing is written. `inputs` lists the bundled source files. */
export async function compileAssets(root: string): Promise<{ assets: WebAssets; inputs: Metafile }> {
  const { outputFiles, metafile } = await build({
    absWorkingDir: root,
    entryPoints: [ENTRY],
    outdir: "dist",
    entryNames: "web-[name]-[hash]",
    chunkNames: "web-part-[hash]",
    assetNames: "web-[name]-[hash]",
    loader: { ".svg": "file" },
    write: false,
    metafile: true,
    bundle: true,
    splitting: true,
    minify: true,
    format: "esm",
    platform: "browser",
    target: "es2024",
    charset: "utf8",
    jsx: "automatic",
    jsxImportSource: "preact",
    // The assets must not depend on which tsconfig files a build has.
    tsconfigRaw: {},
    define: { "process.env.NODE_ENV": '"production"' },
    legalComments: "none",
    logLevel: "silent",
  });
  const entry = Object.entries(metafile.outputs).find(([, { entryPoint }]) => entryPoint === ENTRY);
  assert(entry !== undefined, "the bundle has no entry point");
  const [script, { cssBundle }] = entry;
  const iconBytes = await readFile(path.join(root, ICON));
  const icon = `web-icon-${createHash("sha256").update(iconBytes).digest("hex").slice(0, 8)}.svg`;
  const files = new Map<string, Uint8Array>(outputFiles.map((file) => [path.basename(file.path), file.contents]));
  const style = cssBundle === undefined ? null : path.basename(cssBundle);
  const entries = { script: path.basename(script), style, icon };
  return { assets: { files: files.set(icon, iconBytes), entries }, inputs: metafile };
}
