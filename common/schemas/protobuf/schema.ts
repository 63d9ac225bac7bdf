import { isTidemarkError } from "../../base/errors.ts";
import { checkDepth, reject } from "../limits.ts";
import type { SchemaSource } from "../schema-language.ts";
import { builtInFile } from "./built-in-files.ts";
import { type LinkedFile, Linker, located, type Symbols } from "./linker.ts";
import type { ProtobufSchema, ProtobufType } from "./model.ts";
import { parseSourceFile, type SourceFile } from "./source-file.ts";
import { validate } from "./validation.ts";

/** A file's name is not part of a schema. Confluent's registry gives this name to the descriptor of a text. */
const DEFAULT_NAME = "default";
const STRICT = { isLenient: false } as const;

export interface LinkedSchema extends ProtobufSchema {
  readonly root: LinkedFile;
  /** Everything that the file imports, directly or not, by name. */
  readonly imports: ReadonlyMap<string, LinkedFile>;
  readonly symbols: Symbols;
}

/** Parses, links and validates a file and its imports. A reference takes precedence over a built-in file. */
export function parseProtobuf(source: SchemaSource): LinkedSchema {
  if (source.text.trim() === "") reject("it is empty");
  const references = new Map(source.references.map(({ name, text }) => [name, text]));
  const symbols: Symbols = new Map();
  const files = new Map<string, LinkedFile>();

  function loadImports(file: SourceFile, path: readonly string[]): void {
    checkDepth(path.length);
    // Serializers do not register option imports, and a descriptor's options need no definitions.
    const names = [...file.proto.dependency, ...(file.form === "text" ? file.proto.optionDependency : [])];
    const seen = new Set<string>();
    for (const name of names) {
      const fail = (problem: string): never =>
        inFile(path.at(-1), () =>
          reject(located(file, name, `the import ${JSON.stringify(name.slice(0, 200))} ${problem}`)),
        );
      if (seen.has(name)) fail("is repeated");
      if (path.includes(name)) fail("imports itself, directly or not");
      seen.add(name);
      if (files.has(name)) continue;
      const text = references.get(name);
      const imported = text === undefined ? builtInFile(name) : inFile(name, () => parseSourceFile(text, STRICT));
      if (imported === null) return fail("is not built in; register it, and add a reference with this name");
      imported.proto.name = name;
      loadImports(imported, [...path, name]);
      files.set(
        name,
        inFile(name, () => link(imported)),
      );
    }
  }

  function link(file: SourceFile): LinkedFile {
    const linked = new Linker(file, symbols, files).link();
    validate(linked, symbols);
    return linked;
  }

  const file = parseSourceFile(source.text, STRICT);
  file.proto.name ||= DEFAULT_NAME;
  loadImports(file, []);
  const root = link(file);
  const types = new Map<string, ProtobufType>();
  for (const { kind, proto, name, file } of symbols.values()) {
    if (kind === "message") types.set(name, { kind, name, file, message: proto });
    else if (kind === "enum") types.set(name, { kind, name, file, enum: proto });
  }
  return { file: root.proto, types, root, imports: files, symbols };
}

/** Adds the import's name to an error. The schema's own file has no name. */
function inFile<Result>(name: string | undefined, action: () => Result): Result {
  try {
    return action();
  } catch (error) {
    if (name === undefined || !isTidemarkError(error)) throw error;
    return reject(`in ${name}, ${error.message}`);
  }
}
