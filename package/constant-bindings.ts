/*
 * V8 treats a module's imports, exports, functions and `var`s as mutable, and esbuild turns every top-level `const`
 * into a `var`. Optimized code then loads and checks each constant and each function before every use. Inside a
 * function, V8 knows which bindings are never reassigned, and compiles their values into the code.
 */
import path from "node:path";
import type { Metafile, OutputFile } from "esbuild";

const IMPORT = /(?<=^|[;}\n])import\b(?:([\w$\s{},*]+)\bfrom)?\s*"([^"]+)";/g;
const EXPORT = /\bexport\s*\{([\w$\s,]*)\};\s*$/;
/** esbuild assigns the exports of a module that is loaded with `require` at its first use. */
const LAZY_MODULE = "__esm(";
/** These sources never reassign an export. A library might. */
const BROKER_SOURCE = /^(?:broker|common)\//;

/** The words of each specifier: `a as b,c` has [a, as, b] and [c]. */
const specifiersOf = (list: string): string[][] =>
  list
    .split(",")
    .map((specifier) => specifier.match(/[\w$]+/g) ?? [])
    .filter((words) => words.length > 0);

const importedNames = ([, list = ""]: RegExpExecArray): string[] => specifiersOf(list).map((words) => words.at(-1)!);

/** Moves a chunk's code into a function, whose parameters are the imports from `constantChunks`. */
function inFunctionScope(code: string, constantChunks: ReadonlySet<string>): string {
  const imports = [...code.matchAll(IMPORT)];
  const constantImports = imports.filter(([, , file = ""]) => constantChunks.has(path.basename(file)));
  const parameters = constantImports.flatMap(importedNames).join();
  const [exportStatement = "", exportList = ""] = EXPORT.exec(code) ?? [];
  const exported = new Set(specifiersOf(exportList).map((words) => words[0]!));
  for (const name of imports.flatMap(importedNames)) exported.delete(name);
  const results = [...exported].join();
  return [
    ...imports.map(([statement]) => statement),
    `const[${results}]=(function(${parameters}){`,
    code.replace(EXPORT, "").replaceAll(IMPORT, ""),
    `return[${results}]})(${parameters});`,
    exportStatement,
  ].join("\n");
}

/** The code of a bundle's modules by file name, with the broker's own chunks in function scope. */
export function withConstantBindings(modules: readonly OutputFile[], { outputs }: Metafile): Map<string, string> {
  const code = new Map(modules.map((module) => [path.basename(module.path), module.text]));
  const isConstant = (name: string): boolean => {
    const sources = Object.keys(outputs[`dist/${name}`]!.inputs);
    const isOwn = sources.length > 0 && sources.every((source) => BROKER_SOURCE.test(source));
    // Unlike a chunk, a program may use top-level `await`.
    return isOwn && name.startsWith("part-") && !code.get(name)!.includes(LAZY_MODULE);
  };
  const constantChunks = new Set(code.keys().filter(isConstant));
  for (const name of constantChunks) code.set(name, inFunctionScope(code.get(name)!, constantChunks));
  return code;
}
