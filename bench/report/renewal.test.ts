import { expect, test } from "@jest/globals";
import { renewedDetails } from "./renewal.ts";

const section = (title: string, rows: readonly string[]): string =>
  [`### ${title}`, "Origin.", "", "| figure | Tidemark |", "|---|---|", ...rows].join("\n");
const [PRODUCE, LATENCY] = ["| **Produce** | |", "| **Latency** | |"];

test("a later run gets its own section, and earlier runs lose the rows that it measured again", () => {
  const earlier = section("First", [PRODUCE, "| a | 1 |", "| b | 1 |", LATENCY, "| c | 1 |"]);
  const later = section("Second", [PRODUCE, "| a | 2 |", "| new | 2 |", LATENCY, "| c | 2 |"]);
  expect(renewedDetails(earlier, later)).toBe(`${section("First", [PRODUCE, "| b | 1 |"])}\n\n${later}`);
});

test("a run without remaining rows disappears", () => {
  const [first, second] = [section("First", [PRODUCE, "| a | 1 |"]), section("Second", [PRODUCE, "| b | 1 |"])];
  const later = section("Third", [PRODUCE, "| a | 2 |"]);
  expect(renewedDetails(`${first}\n\n${second}`, later)).toBe(`${second}\n\n${later}`);
});
