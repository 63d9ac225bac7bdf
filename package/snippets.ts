import { readFileSync } from "node:fs";
import path from "node:path";

/** The programs of the package's page. Each must be valid as JavaScript, and as strict TypeScript. */
export function pageSnippets(root: string): string[] {
  const page = readFileSync(path.join(root, "docs/get-started/package.md"), "utf8");
  return [...page.matchAll(/^```[jt]s\n(.*?)^```/gms)].map(([, code = ""]) => code);
}
