/* For a checkout. The build of the npm package replaces this file with packaged-assets.ts (package/bundle.ts). */
import path from "node:path";
import type { WebAssets } from "./web-assets.ts";

let compiled: Promise<WebAssets> | null = null;

async function compile(): Promise<WebAssets> {
  const [{ compileAssets }, { stop }] = await Promise.all([import("./compile-assets.ts"), import("esbuild")]);
  try {
    return (await compileAssets(path.resolve(import.meta.dirname, "../../.."))).assets;
  } finally {
    // Otherwise esbuild's child process would run as long as this process.
    await stop();
  }
}

/** Compiles the assets once for each process. */
export const loadAssets = (): Promise<WebAssets> => (compiled ??= compile());
