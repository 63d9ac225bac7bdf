import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { expect, test } from "@jest/globals";

const SPY = "expect(Math.random()).not.toBe(7); jest.spyOn(Math, 'random').mockReturnValue(7);";
/** The body of each file's test, and the file's expected status. */
const FILES = {
  assertion: ["expect(1).toBe(2);", "failed"],
  rejection: ["Promise.reject(new Error('lost')); await new Promise(setImmediate);", "failed"],
  variable: ["process.env.LEAKED = '1';", "failed"],
  sandboxedVariable: ["\n// @sandbox\nprocess.env.LEAKED = '1';", "passed"],
  spy: [SPY, "passed"],
  otherSpy: [SPY, "passed"],
};

test("files that share a process report their own failures, and leave no spies or variables to each other", () => {
  const rootDir = mkdtempSync(path.join(tmpdir(), "tidemark-runner-"));
  for (const [name, [body]] of Object.entries(FILES)) {
    const text = `import { expect, jest, test } from "@jest/globals"; test("it", async () => { ${body} });`;
    writeFileSync(path.join(rootDir, `${name}.test.mjs`), text);
  }
  const testRunner = path.join(import.meta.dirname, "runner.ts");
  const config = JSON.stringify({ rootDir, testRunner, transform: {}, cacheDirectory: path.join(rootDir, "cache") });
  const args = ["--experimental-vm-modules", "node_modules/jest/bin/jest.js", "-i", "--json", "--config", config];
  const { stdout } = spawnSync(process.execPath, args, { env: { ...process.env, SANDBOX: "" }, encoding: "utf8" });
  rmSync(rootDir, { recursive: true });
  const results: { name: string; status: string }[] = JSON.parse(stdout).testResults;
  const statuses = new Map(results.map(({ name, status }) => [path.basename(name, ".test.mjs"), status]));
  expect(statuses).toEqual(new Map(Object.entries(FILES).map(([name, [, status]]) => [name, status])));
});
