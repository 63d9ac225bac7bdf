import { readFileSync } from "node:fs";
import path from "node:path";
import * as library from "../../package/start-cluster.ts";
import type { Surface } from "./surface.ts";

interface Manifest {
  readonly bin: Readonly<Record<string, string>>;
  readonly exports: Readonly<Record<string, unknown>>;
}

/** The exported declarations of a `.d.cts` file as the formatter writes it: one member on each line. */
export function declarationSurface(declarations: string): Surface {
  const facts: Record<string, string> = {};
  const demands: Record<string, string[]> = {};
  const code = declarations.replaceAll(/\/\*.*?\*\//gs, "");
  for (const [, name, signature = ""] of code.matchAll(/^export function (\w+)(.*);$/gm)) {
    facts[`package function ${name}`] = signature;
  }
  for (const [, name = "", heritage = "", body = ""] of code.matchAll(/^export interface (\w+)(.*?) \{$(.*?)^\}/gms)) {
    const type = `package type ${name}`;
    facts[type] = heritage.trim();
    const required: string[] = [];
    for (const [, member = "", optional, rest] of body.matchAll(/^ {2}(?:readonly )?(\w+)(\?)?(.*);$/gm)) {
      facts[`${type}.${member}`] = `${optional ?? ""}${rest}`;
      if (optional === undefined) required.push(member);
    }
    // Callers write the options, so a new required option breaks them. They only read the other types.
    if (name.endsWith("Options")) demands[type] = required;
  }
  return { facts, demands };
}

/** What programs import from the npm package, and its commands. */
export function packageSurface(root: string): Surface {
  const read = (name: string): string => readFileSync(path.join(root, name), "utf8");
  const { bin, exports } = JSON.parse(read("package.json")) as Manifest;
  const { facts, demands } = declarationSurface(read("package/index.d.cts"));
  const entries = [
    ...Object.keys(bin).map((name) => [`package command ${name}`, ""]),
    ...Object.keys(exports).map((subpath) => [`package import "${subpath}"`, ""]),
    ...Object.entries(library).map(([name, value]) => [`package export ${name}`, typeof value]),
  ];
  return { facts: { ...facts, ...(Object.fromEntries(entries) as Record<string, string>) }, demands };
}
