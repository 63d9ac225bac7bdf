import { expect, test } from "@jest/globals";
import { isAlive } from "./process-table.ts";

test("a running process is alive", () => expect(isAlive(process.pid)).toBe(true));

test("pid 0 is rejected, because it means the caller's process group", () => {
  expect(() => isAlive(0)).toThrow("0 is not the pid of a process");
});
