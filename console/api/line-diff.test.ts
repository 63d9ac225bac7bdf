import { expect, test } from "@jest/globals";
import { DIFF_LINES_MAX, type LineDiff, lineDiff } from "./line-diff.ts";

const MARKS = { same: " ", removed: "-", added: "+" } as const;
const diffOf = (before: Iterable<string>, after: Iterable<string>): LineDiff =>
  lineDiff({ before: [...before].join("\n"), after: [...after].join("\n") });
const shown = ({ hunks }: LineDiff): string[] =>
  hunks.map((lines) => lines.map(({ kind, text }) => MARKS[kind] + text).join(""));

test("a diff has the changed lines, removals first, with three lines around them", () => {
  expect(shown(diffOf("abcdefghijklmn", "aXcdefghijklmYn"))).toEqual([" a-b+X c d e", " k l m+Y n"]);
  expect(diffOf("abc", "abc")).toMatchObject({ hunks: [], removedCount: 0, addedCount: 0 });
});

test("the diff of any two short texts is a shortest edit from one to the other", () => {
  const texts = Array.from({ length: 62 }, (_, index) => (index + 2).toString(2).slice(1));
  const common = (a: string, b: string): number => {
    if (a === "" || b === "") return 0;
    return a[0] === b[0] ? 1 + common(a.slice(1), b.slice(1)) : Math.max(common(a.slice(1), b), common(a, b.slice(1)));
  };
  for (const [before, after] of texts.flatMap((a) => texts.map((b) => [a, b] as const))) {
    const { hunks, removedCount, addedCount } = diffOf(`<${before}>`, `(${after})`);
    const lines = hunks.flat();
    const without = (omitted: string): string => lines.map(({ kind, text }) => (kind === omitted ? "" : text)).join("");
    const edits = before.length + after.length + 4 - 2 * common(before, after);
    expect([without("added"), without("removed"), removedCount + addedCount]).toEqual([
      `<${before}>`,
      `(${after})`,
      edits,
    ]);
  }
});

test("long texts with few changes are aligned, and those with many count as replaced and are truncated", () => {
  const lines = Array.from({ length: 20_000 }, (_, index) => `line ${index}`);
  const few = diffOf(lines, lines.with(5, "x").with(19_000, "y"));
  expect(few).toMatchObject({ removedCount: 2, addedCount: 2, isMinimal: true, isTruncated: false });
  const many = diffOf(lines, lines.toReversed());
  expect(many).toMatchObject({ removedCount: 20_000, addedCount: 20_000, isMinimal: false, isTruncated: true });
  expect(many.hunks[0]).toHaveLength(DIFF_LINES_MAX);
});
