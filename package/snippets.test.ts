import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, beforeAll, expect, test } from "@jest/globals";
import { type CommandResult, Run } from "#testing/tidemark.ts";
import { pageSnippets } from "./snippets.ts";

const root = path.resolve(import.meta.dirname, "..");
const snippets = pageSnippets(root);
let project: string;

beforeAll(() => {
  project = mkdtempSync(path.join(tmpdir(), "snippets-"));
  const installed = path.join(project, "node_modules/tidemark");
  mkdirSync(installed, { recursive: true });
  const exports = { types: "./index.d.cts", default: "./start-cluster.ts" };
  writeFileSync(path.join(installed, "package.json"), JSON.stringify({ exports }));
  for (const file of Object.values(exports)) symlinkSync(path.join(root, "package", file), path.join(installed, file));
  for (const name of ["node_modules/kafkajs", "node_modules/@types"]) {
    symlinkSync(path.join(root, name), path.join(project, name));
  }
  for (const [index, code] of snippets.entries()) {
    for (const suffix of ["mts", "mjs"]) writeFileSync(path.join(project, `${index}.${suffix}`), code);
  }
});

afterAll(() => rmSync(project, { recursive: true, force: true }));

const run = (file: string, args: string[]): Promise<CommandResult> =>
  new Run([], { command: { file, args }, cwd: project }).told();

test("the snippets of package.md compile as strict TypeScript", async () => {
  const options = "--noEmit --strict --skipLibCheck --module nodenext --target es2022 --types node".split(" ");
  const files = snippets.map((_, index) => `${index}.mts`);
  const result = await run(path.join(root, "node_modules/.bin/tsc"), [...options, ...files]);
  expect(result).toEqual({ code: 0, out: "", err: "" });
});

// `make package-check` also runs the snippets with the installed package.
test.each([...snippets.keys()])("snippet %i runs", async (index) => {
  const { code, err } = await run(process.execPath, [`${index}.mjs`]);
  expect(code === 0 ? "" : `exit code ${code}: ${err}`).toBe("");
});
