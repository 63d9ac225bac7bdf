import { expect, test } from "@jest/globals";
import { reachedTests } from "./reach.ts";

function isReached(text: string, changed: readonly string[]): boolean {
  const programs = new Map(Object.entries({ "a/x.test.ts": text, "a/main.ts": 'await import("#base/clock.ts");' }));
  return reachedTests(programs, changed).includes("a/x.test.ts");
}

test.each([
  ["a/x.test.ts", ""],
  ["package-lock.json", ""],
  ["a/deleted.ts", 'import { type A } from "./deleted.ts";'],
  ["common/base/clock.ts", 'import { a } from "./main.ts";'],
  ["common/base/clock.ts", 'new Worker(new URL("./main.ts", import.meta.url));'],
  ["common/base/clock.ts", 'spawn(node, ["a/main.ts"]);'],
  ["pages/one.md", 'readFileSync("pages/one.md", "utf8");'],
  ["pages/one.md", 'globSync("pages/*.md");'],
  ["pages/more/one.md", 'join(import.meta.dirname, "..", "pages", "more");'],
])("a change to %s reaches a test with the text %j", (file, text) => {
  expect(isReached(text, [file])).toBe(true);
});

test.each([
  ["a/main.ts", 'import type {\n  A,\n} from "./main.ts";'],
  ["a/main.ts", "// See `a/main.ts`."],
  ["pages/one.md", 'const kind = "pages";'],
  ["pages/one.md", 'const root = path.resolve(import.meta.dirname, "..");'],
])("a change to %s does not reach a test with the text %j", (file, text) => {
  expect(isReached(text, [file])).toBe(false);
});
