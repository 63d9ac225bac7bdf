/** The files that browsers load. Each name has a hash of the content. */
export interface WebAssets {
  readonly files: ReadonlyMap<string, Uint8Array>;
  /** The names of the files that the page refers to. */
  readonly entries: { readonly script: string; readonly style: string | null; readonly icon: string };
}

/** The file in the package's `dist/` that has `entries` and the names of `files`. The files are beside it. */
export const MANIFEST_FILE = "web-assets.json";
