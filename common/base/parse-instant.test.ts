import { expect, test } from "@jest/globals";
import { instantText } from "./instant.ts";
import { instantMs } from "./parse-instant.ts";

test.each([
  ["2026-11-28T12:00:00Z", "2026-11-28T12:00:00.000Z"],
  ["2026-11-28 12:00+01:00", "2026-11-28T11:00:00.000Z"],
  ["20261128T120000.123456789z", "2026-11-28T12:00:00.123Z"],
  ["1969-12-31T23:59:59.999Z", "1969-12-31T23:59:59.999Z"],
])("%s is the instant %s", (text, utc) => {
  expect(instantText(instantMs(text)!)).toBe(utc);
});

test.each(["2026-11-28", "2026-11-28T12:00:00", "2026-02-29T12:00:00Z", "yesterday", ""])(
  "%j is not an instant",
  (text) => {
    expect(instantMs(text)).toBeNull();
  },
);
