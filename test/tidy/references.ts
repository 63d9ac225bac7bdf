import path from "node:path";
import type { Breaks } from "./checks.ts";
import { lineAt, type SourceFile } from "./source.ts";

/*
 * What documents and comments refer to is there: files, headings of pages, decisions.
 */

/** What a heading is linked by: its words in small letters, with `-` between them. */
const anchorOf = (heading: string): string =>
  heading
    .toLowerCase()
    .replace(/[^\p{L}\p{N} _-]/gu, "")
    .replaceAll(" ", "-");

const withoutCode = (text: string): string => text.replace(/```[\s\S]*?```/g, (code) => code.replace(/[^\n]/g, " "));

const anchorsOf = (text: string): ReadonlySet<string> =>
  new Set([...withoutCode(text).matchAll(/^#+ (.*)$/gm)].map((match) => anchorOf(match[1] as string)));

/** Relative links of a Markdown file lead to something that is there: a file, and a heading in it. */
export function linkBreaks(files: readonly SourceFile[], exists: (path: string) => boolean): Breaks {
  const anchors = new Map(files.map(({ path: name, text }) => [name, anchorsOf(text)]));
  return files.flatMap((file) => {
    const text = withoutCode(file.text);
    return [...text.matchAll(/\]\(([^)\s]+)\)/g)].flatMap((match) => {
      const [link = "", anchor] = (match[1] as string).split("#");
      if (/^[a-z]+:/.test(link)) return [];
      const target = link === "" ? file.path : path.posix.join(path.posix.dirname(file.path), link);
      const isThere = link === "" || exists(target);
      const hasAnchor = anchor === undefined || (anchors.get(target)?.has(anchor) ?? true);
      if (isThere && hasAnchor) return [];
      return [`${file.path}:${lineAt(text, match.index)} links to ${match[1]}, which is not there`];
    });
  });
}

/** Stands for any name within a path: decide/<event>.ts, NN-name.ts, clients/NAME/, *-plan.ts. */
const placeholder = /<\w+>|\bNN-\w+|\bNAME\b|\*/;

/** Whether a path names a file or folder among `files`. */
function isNamed(named: string, files: readonly string[]): boolean {
  const parts = named
    .split(placeholder)
    .map((part) => part.replaceAll(".", "\\."))
    .join("[^/]*");
  const pattern = new RegExp(named.endsWith("/") ? `^${parts}` : `^${parts}($|/)`);
  return files.some((file) => pattern.test(file));
}

/** Suffixes by which a word with a `/` in it is known for a path; a folder ends in `/`. */
const pathLike = /\/$|\.(?:ts|mjs|md|json|yaml|sh|xml|properties)$/;

/** Words that may be paths from the repository's root on. */
const wordsWithSlash = /(?<![\w./@#~:$*-])[\w.-]+\/[\w./*<>-]*[\w/>*]/g;

/** Names of source files without their folder, outside of imports and strings. */
const sourceNames = /(?<![\w./"'*-])\w[\w.-]*\.ts\b/g;

const quoted = /`([^`\n]+)`/g;

/**
 * Paths of the repository that a text names and that are not there. A document names them in backticks, beside paths of
 * its readers; source names them in comments and in messages. `files` has the paths of all files.
 */
export function pathBreaks(texts: readonly SourceFile[], files: readonly string[]): Breaks {
  const topFolders = new Set(files.filter((file) => file.includes("/")).map((file) => file.split("/", 1)[0]));
  const names = new Set(files.map((file) => path.posix.basename(file)));
  return texts.flatMap((file) => {
    const isDocument = file.path.endsWith(".md");
    const text = isDocument ? withoutCode(file.text) : file.text;
    const passages = isDocument
      ? [...text.matchAll(quoted)].map((match) => ({ passage: match[1]!, from: match.index }))
      : [{ passage: text, from: 0 }];
    const found = (pattern: RegExp): { word: string; at: number }[] =>
      passages.flatMap(({ passage, from }) =>
        [...passage.matchAll(pattern)].map((match) => ({ word: match[0], at: from + match.index })),
      );
    const paths = found(wordsWithSlash).filter(
      ({ word }) => pathLike.test(word) && topFolders.has(word.split("/", 1)[0]),
    );
    const gone = [
      ...paths.filter(({ word }) => !isNamed(word, files)),
      ...found(sourceNames).filter(({ word }) => !placeholder.test(word) && !names.has(word)),
    ];
    return gone.map(({ word, at }) => `${file.path}:${lineAt(text, at)} names ${word}, which is not there`);
  });
}

/** Decisions (ADR 14, docs/adr/0014) and headings (docs/README.md, "Concepts") that are cited but do not exist. */
export function citationBreaks(texts: readonly SourceFile[], documents: readonly SourceFile[]): Breaks {
  const isDecision = (number: string): boolean =>
    documents.some((document) => document.path.startsWith(`docs/adr/${number.padStart(4, "0")}-`));
  const isHeading = (page: string, heading: string): boolean =>
    documents.some(({ path: name, text }) => name === page && anchorsOf(text).has(anchorOf(heading)));
  return texts.flatMap(({ path: name, text }) => {
    const decisions = [...text.matchAll(/\bADR (\d+)|\badr\/(\d{4})/g)].filter(
      (match) => !isDecision((match[1] ?? match[2])!),
    );
    const headings = [...text.matchAll(/\b(docs\/[\w/-]+\.md), "([^"\n]+)"/g)].filter(
      (match) => !isHeading(match[1]!, match[2]!),
    );
    return [...decisions, ...headings].map(
      (match) => `${name}:${lineAt(text, match.index)} cites ${match[0]}, which is not there`,
    );
  });
}
