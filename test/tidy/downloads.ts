import type { Breaks } from "./checks.ts";
import { lineAt, type SourceFile } from "./source.ts";

/** Commands that fetch a package by its name. Even `npx --no` runs a copy that an earlier npx has cached. */
const FETCHER = /\b(?:npx|pnpx|bunx|(?:npm|pnpm|yarn|bun) +(?:install|i|add|exec|x|dlx|link|global add))/;
/** Options and other packages, also as the elements of an array of arguments. */
const ARGUMENTS = /(?:["', ]+(?:-[\w=-]*|(?<=(?:install|add| i) .*)[\w@./-]+))*?/;
const PACKAGE = /["', ]+(?:--package=)?tidemark(?![\w/-])/;
const DOWNLOAD = new RegExp(FETCHER.source + ARGUMENTS.source + PACKAGE.source, "g");

/** Tests may run npx: they do so in a checkout, or where they have installed this package. */
const isTest = (name: string): boolean =>
  name === "package/check.ts" || (name.endsWith(".test.ts") && !name.startsWith("examples/"));

/** The name of this package on the npm registry belongs to an unrelated program, which no printed command may fetch. */
export const downloadBreaks = (files: readonly SourceFile[]): Breaks =>
  files
    .filter((file) => !isTest(file.path))
    .flatMap((file) =>
      [...file.text.matchAll(DOWNLOAD)].map(
        (match) =>
          `${file.path}:${lineAt(file.text, match.index)} has \`${match[0]}\`, which can download an unrelated ` +
          "package: write ./tidemark, tidemark or node_modules/.bin/tidemark",
      ),
    );
