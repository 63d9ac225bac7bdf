import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterEach, beforeEach, expect, test } from "@jest/globals";
import { writeIdentity } from "../local/cluster-file.ts";
import { verifyDirectories } from "./verify.ts";

let directory = "";
const at = (name: string): string => path.join(directory, name);
beforeEach(() => {
  directory = mkdtempSync(path.join(tmpdir(), "tidemark-verify-"));
});
afterEach(() => rmSync(directory, { recursive: true }));

test.each([".", "none", "file", "file/below", "loop"])("the path %s is rejected as bad input", async (name) => {
  writeFileSync(at("file"), "");
  symlinkSync("loop", at("loop"));
  await expect(verifyDirectories(at(name))).rejects.toMatchObject({ code: "BAD_INPUT" });
});

test("a missing or empty directory of a process is not reported as intact", async () => {
  for (const name of ["run", "broker-0", "controller"]) mkdirSync(at(name));
  writeFileSync(at("controller/journal.damaged"), "");
  const ports = { controller: 1, kafka: [2, 3], http: [4, 5], api: [] };
  writeIdentity(at("identity.json"), { clusterId: "abc", name: "local", ports });
  expect(await verifyDirectories(directory)).toMatchObject([
    { directory: at("broker-0"), findings: [{ problem: "the directory is empty" }] },
    { directory: at("broker-1"), findings: [{ problem: "the directory is missing" }] },
    { directory: at("controller"), findings: [{ path: "journal", problem: "it is missing" }] },
  ]);
});
