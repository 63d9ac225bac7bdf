import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { expect, test } from "@jest/globals";

const bench = (...args: string[]) => spawnSync(process.execPath, ["bench/main.ts", ...args], { encoding: "utf8" });

test("--help lists the benchmark of every make target", () => {
  const recipes = readFileSync("Makefile", "utf8").match(/^bench[\w-]*:.*\n.*/gm)!;
  const used = recipes.map((recipe) => /bench\/main\.ts (\w+)/.exec(recipe)?.[1]);
  expect(bench("--help").stdout.match(/(?<=^ {2})\w+/gm)).toEqual(expect.arrayContaining(used));
});

test.each([
  [["constructor"], 'bench: unknown benchmark "constructor"; --help lists them\n'],
  [["damage", "--quick"], "bench: damage accepts no arguments\n"],
])("%j is rejected in one line", (args, stderr) => {
  expect(bench(...args)).toMatchObject({ status: 2, stdout: "", stderr });
});

test("make bench finds the stage of each of its figures, and rejects an unknown figure", () => {
  const stderr = 'bench: unknown figure "nothing"; --help lists them\n';
  expect(bench("details", "--figures", "load,nothing")).toMatchObject({ status: 1, stderr });
});

test("--help after a name does not start the benchmark", () => {
  expect(bench("damage", "--help").stdout).toMatch(/^Usage: node bench\/main\.ts damage\n/);
});
