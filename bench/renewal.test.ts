import { expect, test } from "@jest/globals";
import { renewedPage } from "./renewal.ts";

const pageOf = (head: string, rows: string[], methods: string[]): string =>
  ["# Benchmarks", head, "", ...rows, "", "## How it is measured", ...methods, ""].join("\n");
const [PRODUCE, LOGINS] = ["| **Produce** | | | | | |", "| **Logins** | | | | | |"];

test("a later run replaces its rows, adds its new ones, and says so", () => {
  const whole = pageOf(
    "Whole. It lacks `--figures floor,join`.",
    [PRODUCE, "| a | 1 |", LOGINS, "| the same | 1 |", "| b | 1 |", "| the same | 1 |"],
    ["- 5 runs", "- old"],
  );
  const page = pageOf(
    "Part.",
    [PRODUCE, "| new | 2 |", LOGINS, "| the same | 2 |", "| the same | 3 |"],
    ["- 7 runs", "- new"],
  );
  expect(renewedPage(whole, { page, figures: ["floor", "logins"], origin: "Today." })).toBe(
    pageOf(
      "Whole. It lacks `--figures join`.\n\nSome rows are of a later run. Today.",
      [PRODUCE, "| a | 1 |", "| new | 2 |", LOGINS, "| the same | 2 |", "| b | 1 |", "| the same | 3 |"],
      ["- 5 runs", "- new"],
    ),
  );
});
