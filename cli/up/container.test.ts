import { expect, test } from "@jest/globals";
import { heapFlagsOf } from "./container.ts";

const MEBIBYTE = 2 ** 20;

test("the processes share the container's memory limit", () => {
  expect(heapFlagsOf(1024 * MEBIBYTE, { brokers: 3, hasConsole: true })).toEqual({
    broker: ["--max-old-space-size=129"],
    controller: ["--max-old-space-size=90"],
  });
  expect(heapFlagsOf(null, { brokers: 3, hasConsole: true })).toEqual({ broker: [], controller: [] });
});

test("a limit that is too small is rejected with the smallest limit that is accepted", () => {
  const one = { brokers: 1, hasConsole: false };
  expect(() => heapFlagsOf(223 * MEBIBYTE, one)).toThrow("raise it to at least 224 MiB");
  expect(heapFlagsOf(224 * MEBIBYTE, one).broker).toEqual(["--max-old-space-size=64"]);
});
