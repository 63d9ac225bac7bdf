import { readFileSync } from "node:fs";
import { expect, test } from "@jest/globals";
import { partOf } from "./page.ts";
import { readResults, SUMMARY, summaryOf } from "./summary.ts";

test("the compatibility page summarizes the committed results", () => {
  expect(readFileSync(SUMMARY, "utf8")).toBe(summaryOf(readResults()));
});

test("the summary names a test that passes only without authentication", () => {
  const secure = partOf(readResults(), { isSecure: true }).replace("| gzip | works |", "| gzip | **fails** |");
  expect(summaryOf(partOf(readResults(), { isSecure: false }) + secure)).toContain("| kafkajs | gzip |");
});
