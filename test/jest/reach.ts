/*
 * Finds the test files that a change reaches. Jest's --findRelatedTests follows only the imports of existing files, so
 * it misses deleted files, the programs of threads and child processes, and data files.
 */
import { posix as path } from "node:path";

/** A change to one of these files reaches every test. */
const TEST_SETUP = /^(package(-lock)?\.json|test\/jest\/(runner|environment|globals)\.ts)$/;
/** Every change reaches these tests, which scan the repository. */
const SCANNING_TESTS = ["test/docs.test.ts", "test/tidy.test.ts", "test/tiers/covering-parts.test.ts"];

/** Node removes these statements. It keeps `import { type A }`, which therefore loads the module. */
const TYPE_IMPORT = /^(import|export) type (\{[^}]*\}|\* as \w+|\w+) from "[^"]+"/gm;
const COMMENT_LINE = /^\s*(\/\/|\/?\*[ *]).*/gm;
/** A string that may be a path, without a leading variable and without a trailing variable or wildcard. */
const PATH_STRING = /["'`](?:\$\{?\w+\}?\/)?(#?[\w./-]+)(?=["'`*$])/g;
/** Only such a line can name a directory: many other strings, such as "broker", equal a directory's name. */
const BUILDS_PATH = /import\.meta|\b(resolve|globSync|readdirSync|readFileSync)\(["`]|\b(join|resolve)\((root|ROOT)\b/;

/** The directories that contain `file`, except the root. Each ends with a slash. */
export const directoriesOf = (file: string): string[] =>
  Array.from(file.matchAll(/\//g), ({ index }) => file.slice(0, index + 1));

/** A path in a string is relative to its file or to the root. */
const pathsIn = (text: string, { file }: { readonly file: string }): string[] =>
  [...text.matchAll(PATH_STRING)].flatMap(([, name = ""]) =>
    name.startsWith("#") ? [`common/${name.slice(1)}`] : [path.join(path.dirname(file), name), name],
  );

/** The files and directories that a program may load, start or read. They need not exist. */
function referencesOf([file, text]: readonly [string, string]): string[] {
  const code = text.replace(TYPE_IMPORT, "").replace(COMMENT_LINE, "");
  const pathLines = code.split("\n").filter((line) => BUILDS_PATH.test(line));
  // join(root, "docs", "runbooks") names docs/runbooks.
  const builtPaths = pathsIn(pathLines.join("\n").replace(/", "(?!utf8)/g, "/"), { file });
  // A file names its own directory, or a parent, as the base of other paths.
  const directories = builtPaths.map((name) => path.join(name, "/")).filter((name) => !file.startsWith(name));
  const files = [...pathsIn(code, { file }), ...builtPaths].filter((name) => !name.endsWith("/"));
  return [...files, ...directories];
}

/**
 * The changed files, and the programs that load, start or read them, directly or through other programs.
 * @param programs  The text of each source file. All paths are relative to the repository's root.
 * @param changed  Added, modified and deleted files of any kind.
 */
export function reachedFiles(programs: ReadonlyMap<string, string>, changed: readonly string[]): Set<string> {
  const references = [...programs].flatMap((program) => referencesOf(program).map((to) => ({ from: program[0], to })));
  const referencesTo = Map.groupBy(references, ({ to }) => to);
  const reached = new Set(changed);
  // The loop also visits the files that it adds.
  for (const file of reached) {
    if (file.endsWith(".test.ts")) continue;
    for (const name of [file, ...directoriesOf(file)]) {
      for (const { from } of referencesTo.get(name) ?? []) reached.add(from);
    }
  }
  return reached;
}

/** The test files among `reachedFiles`, and those that every change reaches. */
export function reachedTests(programs: ReadonlyMap<string, string>, changed: readonly string[]): string[] {
  // `make package-check` runs the tests in examples/.
  const tests = [...programs.keys()].filter((file) => file.endsWith(".test.ts") && !file.startsWith("examples/"));
  if (changed.some((file) => TEST_SETUP.test(file))) return tests;
  const reached = reachedFiles(programs, changed);
  return tests.filter((file) => reached.has(file) || SCANNING_TESTS.includes(file));
}
