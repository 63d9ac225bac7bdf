import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, expect, test } from "@jest/globals";
import { writeRegions } from "./document.ts";

const checkout = mkdtempSync(path.join(tmpdir(), "tidemark-document-"));
afterAll(() => rmSync(checkout, { recursive: true }));

const region = (name: string, text: string): string => `<!-- ${name} -->\n${text}\n\n<!-- /${name} -->\n\n`;

test("publishing a run replaces its regions, deletes the notes on its predecessor, and keeps the rest", () => {
  const file = path.join(checkout, "page.md");
  const rest = `text\n${region("until other", "note")}`;
  writeFileSync(file, region("table", "old") + region("until run", "note") + rest + region("until run", "note"));
  writeRegions(checkout, { "page.md": { table: "new" } }, ["run"]);
  expect(readFileSync(file, "utf8")).toBe(region("table", "new") + rest);
});
