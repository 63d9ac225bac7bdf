import { expect, test } from "@jest/globals";
import { recentText, recentUuid } from "./recent-strings.ts";

test("strings and UUIDs that share a slot are not confused", () => {
  for (let number = 0; number < 2000; number++) {
    const text = "t".repeat(number % 3) + (number % 700 || "");
    expect(recentText(Buffer.from(`.${text}.`), 1, text.length)).toBe(text);
    const uuid = Buffer.alloc(17);
    uuid[1 + (number % 16)] = number % 3;
    expect(recentUuid(uuid, 1)).toBe(uuid.toString("hex", 1));
  }
});

test("text that is not ASCII is left to the caller", () => {
  expect(recentText(Buffer.from("é"), 0, 2)).toBeNull();
});
