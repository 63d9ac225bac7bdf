import { expect, test } from "@jest/globals";
import { jsonText, table } from "./table.ts";

const NAME = "x\u001b[2J\nforged\u009b\u202e";

test("control characters in a cell are escaped, and the columns stay aligned", () => {
  expect(
    table([
      ["GROUP", "STATE"],
      [NAME, "Empty"],
    ]),
  ).toEqual([`${"GROUP".padEnd(34)}  STATE`, String.raw`x\u001b[2J\u000aforged\u009b\u202e  Empty`]);
});

test("JSON has the same names without a raw control character", () => {
  const text = jsonText({ id: NAME });
  expect(text).toMatch(/^[\n -~]+$/);
  expect(JSON.parse(text)).toEqual({ id: NAME });
});

test("a table has 200,000 rows, and one very long name does not widen the others", () => {
  const rows = [["g".repeat(32_000), "Empty"], ...Array.from({ length: 200_000 }, () => ["g", "Empty"])];
  const lines = table(rows);
  expect(lines).toHaveLength(rows.length);
  expect(lines[1]).toBe("g  Empty");
});
