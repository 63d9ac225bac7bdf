/* `./tidemark` in a fresh clone. A script stands in for npm, and another for the command, so nothing is downloaded. */
import { execFile, spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterEach, beforeEach, expect, test } from "@jest/globals";
import { until } from "#testing/until.ts";
import { root } from "./harness/root.ts";

const NPM = `echo installed >> installs
while [ -e hold ]; do sleep 0.05; done
[ ! -e fail ] || exit 1
mkdir -p node_modules/node/bin && touch node_modules/node/bin/node
cp package-lock.json node_modules/.package-lock.json`;

let place: string;
const inClone = (name: string): string => path.join(place, "a clone", name);
const installs = (): number => readFileSync(inClone("installs"), "utf8").split("\n").length - 1;

function writeScript(file: string, text: string): void {
  mkdirSync(path.dirname(file), { recursive: true });
  writeFileSync(file, `#!/bin/sh\n${text}\n`, { mode: 0o755 });
}

beforeEach(() => {
  place = mkdtempSync(path.join(tmpdir(), "tidemark-clone-"));
  for (const name of ["tidemark", ".ci/setup.mjs", ".ci/setup-lock.mjs"]) cpSync(path.join(root, name), inClone(name));
  writeFileSync(inClone("package-lock.json"), '{"packages":{}}');
  writeScript(inClone("cli/tidemark"), 'echo "$1: $(cat)"');
  writeScript(path.join(place, "bin/npm"), NPM);
  symlinkSync(process.execPath, path.join(place, "bin/node"));
  symlinkSync("../a clone/tidemark", path.join(place, "bin/tidemark"));
});

afterEach(() => rmSync(place, { recursive: true }));

interface Outcome {
  readonly code: number | null;
  readonly out: string;
  readonly err: string;
}

/** Pipes a line into the command, through a link and from another directory. */
function start(searchPath = `${path.join(place, "bin")}:${process.env["PATH"]}`) {
  const { promise: done, resolve } = Promise.withResolvers<Outcome>();
  const options = { cwd: place, env: { PATH: searchPath } };
  const child = execFile("/bin/sh", ["-c", "echo hello | bin/tidemark 'two words'"], options, (_, out, err) =>
    resolve({ code: child.exitCode, out, err }),
  );
  let printed = "";
  child.stderr!.on("data", (text: string) => {
    printed += text;
  });
  return { done, printed: (): string => printed };
}

const passed = { code: 0, out: "two words: hello\n" };

test("only the first use runs the setup, which leaves standard input and output to the command", async () => {
  expect(await start().done).toEqual({ ...passed, err: expect.stringMatching(/^setup: installing.*\nsetup: done/) });
  expect(await start().done).toEqual({ ...passed, err: "" });
  expect(installs()).toBe(1);
});

test("a second terminal waits for the setup of the first", async () => {
  writeFileSync(inClone("hold"), "");
  const runs = [start(), start()];
  await until(() => runs.some((run) => run.printed().includes("waiting for another setup")));
  rmSync(inClone("hold"));
  for (const { done } of runs) expect(await done).toMatchObject(passed);
  expect(installs()).toBe(1);
});

test("a failed setup does not run the command, and does not block the next setup", async () => {
  writeFileSync(inClone("fail"), "");
  expect(await start().done).toEqual({ code: 1, out: "", err: expect.stringContaining("npm ci failed") });
  rmSync(inClone("fail"));
  expect(await start().done).toMatchObject(passed);
});

test("a changed lock file runs the setup again", async () => {
  await start().done;
  utimesSync(inClone("node_modules/.tidemark-setup"), 0, 0);
  writeFileSync(inClone("package-lock.json"), '{"packages":{"node_modules/new":{"version":"1.0.0"}}}');
  expect(await start().done).toMatchObject(passed);
  expect(installs()).toBe(2);
});

test("without Node, one line says what to install", async () => {
  rmSync(path.join(place, "bin/node"));
  for (const tool of ["readlink", "dirname"]) {
    const file = spawnSync("sh", ["-c", `command -v ${tool}`], { encoding: "utf8" }).stdout.trim();
    symlinkSync(file, path.join(place, "bin", tool));
  }
  const err = "tidemark: Node is not installed: install Node 26 or later with npm, then retry\n";
  expect(await start(path.join(place, "bin")).done).toEqual({ code: 1, out: "", err });
});
