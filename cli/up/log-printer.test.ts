import { appendFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { PassThrough } from "node:stream";
import { afterAll, expect, test } from "@jest/globals";
import { boundLog } from "../local/files.ts";
import { LogPrinter } from "./log-printer.ts";

const directory = mkdtempSync(path.join(tmpdir(), "log-printer-"));
afterAll(() => rmSync(directory, { recursive: true }));

test("prints every new line once and whole, also across a rotation", () => {
  const file = path.join(directory, "broker.log");
  const output = new PassThrough({ encoding: "utf8" });
  const printer = new LogPrinter(output);
  appendFileSync(file, "from an earlier start\n");
  printer.follow(file);
  appendFileSync(file, "first\nsec");
  printer.print();
  expect(output.read()).toBe("first\n");
  appendFileSync(file, "ond\n");
  boundLog(file, 1);
  appendFileSync(file, "third\n");
  printer.print();
  printer.print();
  expect(`${output.read()}${output.read() ?? ""}`).toBe("second\nthird\n");
});
