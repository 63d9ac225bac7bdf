import { expect, test } from "@jest/globals";
import { decodeSegment, encodeSegment } from "./path-segment.ts";

test.each(["orders", "", ".", "..", "...", "~", "~.", "a/b?c#d", "%2e", "ü <b>"])("%j survives a URL", (name) => {
  const { pathname } = new URL(`http://localhost/groups/${encodeSegment(name)}`);
  expect(pathname.split("/").filter(Boolean).map(decodeSegment)).toEqual(["groups", name]);
});

test("malformed percent-encoding is no name", () => {
  expect(decodeSegment("%e0%")).toBeNull();
});
