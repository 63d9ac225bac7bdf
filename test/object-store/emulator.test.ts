import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, expect, jest, test } from "@jest/globals";

const root = mkdtempSync(path.join(tmpdir(), "tidemark-cache-"));
process.env["TIDEMARK_CACHE"] = path.join(root, "cold");
const { cached } = await import("../harness/object-store/emulator.ts");
afterAll(() => rmSync(root, { recursive: true }));

test("concurrent callers install a program once, also after an installation has failed", async () => {
  await expect(cached("program", () => Promise.reject(new Error("offline")))).rejects.toThrow("cannot install");
  const install = jest.fn(() => Promise.resolve());
  const directory = path.join(root, "cold/program");
  expect(await Promise.all([cached("program", install), cached("program", install)])).toEqual([directory, directory]);
  expect(install).toHaveBeenCalledTimes(1);
});
