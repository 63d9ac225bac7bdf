import { execFileSync } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
import path from "node:path";
import { expect, test } from "@jest/globals";
import { root } from "./harness/root.ts";
import { INTEGRATION, isIntegrationTest } from "./jest/integration.ts";

/** The test files that a make target would run. */
function filesOf(...args: string[]): string[] {
  // An enclosing `make test T=…` passes its variables on in the environment.
  const env = { ...process.env, MAKEFLAGS: "", T: "" };
  const options = { cwd: root, env, encoding: "utf8" } as const;
  const command = execFileSync("make", ["--dry-run", "--silent", "--old-file=setup", ...args], options);
  const listed = execFileSync("sh", ["-c", `${command.trim()} --listTests`], options);
  return listed
    .trim()
    .split("\n")
    .map((file) => path.relative(root, file));
}

const integration = filesOf("test-integration");

test("`make test` and `make test-integration` together run every test file, and only sampled files twice", () => {
  // `make package-check` runs the tests in examples/.
  const all = globSync("**/*.test.ts", { cwd: root, exclude: ["**/node_modules", "examples", "dist"] });
  const isSampled = (file: string): boolean => /testing\/sample\.ts/.test(readFileSync(path.join(root, file), "utf8"));
  const sampled = all.filter((file) => !isIntegrationTest(file) && isSampled(file));
  expect([...filesOf("test"), ...integration].sort()).toEqual([...all, ...sampled].sort());
});

test("every path in the list of integration tests selects a test file", () => {
  expect(INTEGRATION.filter((prefix) => !integration.some((file) => file.startsWith(prefix)))).toEqual([]);
});

test("`make test T=…` selects an integration test too", () => {
  expect(filesOf("test", "T=test/e2e/local.test.ts")).toEqual(["test/e2e/local.test.ts"]);
});

const listedBy = (target: string): string[] =>
  execFileSync("make", ["--silent", target], { cwd: root, encoding: "utf8" }).match(/(?<=^ {2}make )\S+/gm) ?? [];

test("`make help` lists at most a dozen targets, and names `make help-all`", () => {
  const listed = listedBy("help");
  expect(listed).toEqual(expect.arrayContaining(["demo", "test", "help-all"]));
  expect(listed.length).toBeLessThanOrEqual(12);
});

test("`make help-all` lists every target", () => {
  const targets = readFileSync(path.join(root, "Makefile"), "utf8").match(/(?<=^\.PHONY: ).+/gm);
  expect(targets).toContain("e2e");
  expect(listedBy("help-all")).toEqual(targets);
});
