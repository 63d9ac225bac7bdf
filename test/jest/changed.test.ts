import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterEach, beforeEach, expect, test } from "@jest/globals";

const PROGRAM = path.join(import.meta.dirname, "changed.ts");
const INTEGRATION_TEST = path.join("package", "a.test.ts");
// A git hook's variables would select the repository of the checkout.
const env = { PATH: process.env["PATH"], NODE_COMPILE_CACHE: process.env["NODE_COMPILE_CACHE"] };
let cwd: string;

const git = (...args: string[]) => execFileSync("git", args, { cwd, env, stdio: "pipe" });
const select = (...args: string[]) => spawnSync(process.execPath, [PROGRAM, ...args], { cwd, env, encoding: "utf8" });
const commit = () => git("-c", "user.name=Test", "-c", "user.email=test@example.com", "commit", "-m", "change");

beforeEach(() => {
  cwd = mkdtempSync(path.join(tmpdir(), "tidemark-changed-"));
  mkdirSync(path.join(cwd, "package"));
  const files = { "a.ts": "export {};", "a.test.ts": '"./a.ts"', "b.test.ts": "", [INTEGRATION_TEST]: '"../a.ts"' };
  for (const [name, text] of Object.entries(files)) writeFileSync(path.join(cwd, name), text);
  git("init");
  git("add", ".");
  commit();
});
afterEach(() => rmSync(cwd, { recursive: true }));

test("renamed and untracked files select their unit tests, and the omitted integration tests are named", () => {
  git("mv", "a.ts", "renamed.ts");
  writeFileSync(path.join(cwd, "new.test.ts"), "");
  const { stdout, stderr } = select();
  expect(stdout.split("\n")).toEqual(["a.test.ts", "new.test.ts"]);
  expect(stderr).toContain(`omitting 1 integration test file: ${INTEGRATION_TEST}`);
});

test("the nightly parts that cover the change are printed as one command", () => {
  writeFileSync(path.join(cwd, "README.md"), "");
  expect(select().stderr).toContain("no nightly part covers the change");
  writeFileSync(path.join(cwd, "package", "build.ts"), "");
  expect(select().stderr).toContain('make nightly PARTS="packaging dockerfile"\n');
});

test("a committed change selects tests only with BASE", () => {
  git("rm", "a.ts", "b.test.ts");
  commit();
  expect(select()).toMatchObject({ status: 0, stdout: "", stderr: expect.stringContaining("no file has changed") });
  expect(select("HEAD~1").stdout).toBe("a.test.ts");
});

test("a mistyped BASE fails with one line", () => {
  const stderr = expect.stringMatching(/^test-changed: BASE=mian is not a commit.*\n$/);
  expect(select("mian")).toMatchObject({ status: 2, stdout: "", stderr });
});
