import { readdirSync, readFileSync } from "node:fs";
import path from "node:path";
import type { Surface } from "./surface.ts";

/** Every string literal in PascalCase in the operator's source, without its tests. */
function literalsIn(directory: string): Set<string> {
  const files = readdirSync(directory, { recursive: true, encoding: "utf8" }).filter(
    (name) => /(?<!\.test)\.ts$/.test(name) && !name.split(path.sep).includes("testing"),
  );
  const source = files.map((name) => readFileSync(path.join(directory, name), "utf8")).join("\n");
  return new Set([...source.matchAll(/"([A-Z][a-z][A-Za-z]+)"/g)].map(([, word = ""]) => word));
}

/**
 * Condition types, condition reasons and Event reasons: users alert on them. A name exists while the operator's source
 * has it and docs/reference/conditions.md documents it.
 */
export function reasonSurface(root: string): Surface {
  const literals = literalsIn(path.join(root, "operator"));
  const page = readFileSync(path.join(root, "docs/reference/conditions.md"), "utf8");
  const documented = [...page.matchAll(/(?<=`|\| )[A-Z][A-Za-z]+(?=`| \|)/g)].map(([word]) => word);
  const names = documented.filter((word) => literals.has(word));
  return { facts: Object.fromEntries(names.map((name) => [`condition or Event ${name}`, ""])), demands: {} };
}
