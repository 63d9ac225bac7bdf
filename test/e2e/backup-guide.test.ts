import { type ChildProcess, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, existsSync, globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { createInterface } from "node:readline";
import { promisify } from "node:util";
import { afterAll, describe, expect, jest, test } from "@jest/globals";
import { Run } from "#testing/tidemark.ts";
import { root } from "../harness/root.ts";

/** Without the markers of removed pins, which keep no object. */
const restorePinsIn = (bucket: string): string[] =>
  globSync(path.join(bucket, "*/backup/*/pins/restore-*/*")).filter((file) => !file.includes(".unpinned-"));

jest.setTimeout(180_000);

const directory = mkdtempSync(path.join(tmpdir(), "backup-guide-"));
const at = (...parts: string[]): string => path.join(directory, ...parts);
const env = { ...process.env, PATH: `${path.join(root, "node_modules/.bin")}:${process.env["PATH"]}` };
const started: ChildProcess[] = [];

/** Each `tidemark up` of this file stops its cluster when its standard input ends. */
async function stopAll(): Promise<void> {
  const running = started.splice(0).filter(({ exitCode, signalCode }) => exitCode === null && signalCode === null);
  await Promise.all(running.map((up) => (up.stdin?.end(), once(up, "close"))));
}

afterAll(async () => {
  await stopAll();
  rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
});

/** Runs a `tidemark up` of the page on free ports, until it is ready. */
async function start(command: string): Promise<void> {
  const script = `exec ${command} --port 0 --until-stdin-ends`;
  const up = spawn("bash", ["-c", script], { cwd: directory, env });
  started.push(up);
  let errors = "";
  up.stderr.setEncoding("utf8").on("data", (text: string) => (errors += text));
  for await (const line of createInterface({ input: up.stdout })) if (line.startsWith("ready")) return;
  throw new Error(`\`${command}\` exited: ${errors}`);
}

/** The lines of the page must appear in this order; … stands for any text. */
const patternOf = (lines: string): RegExp =>
  new RegExp(
    `^${lines
      .split("\n")
      .map((line) => line.replaceAll(/ ?… ?/g, ".*"))
      .join("$[^]*^")}$`,
    "m",
  );

test("docs/how-to/backup.md prints what it shows, from the backup through a disaster to a restored topic", async () => {
  const page = readFileSync(path.join(root, "docs/how-to/backup.md"), "utf8");
  const drill = page.slice(page.indexOf("## Run a disaster drill"));
  const blocks = [...drill.matchAll(/^ *```(sh|text)\n([^]*?)^ *```$/gm)];
  expect(blocks).toHaveLength(11);
  let output = "";
  for (const [, kind, indented = ""] of blocks) {
    const text = indented.replaceAll(/^ +/gm, "").trim();
    if (kind === "text") expect(output).toMatch(patternOf(text));
    else if (text.startsWith("tidemark up")) await start(text);
    else output = (await promisify(execFile)("bash", ["-euc", text], { cwd: directory, env })).stdout;
    // The bad input below starts from the bucket of the lost cluster.
    if (text.includes("rm -rf prod")) cpSync(at("bucket"), at("lost"), { recursive: true });
  }
  await stopAll();
});

const upArguments = (data: string, ...more: string[]): string[] => [
  ...["up", "--data", at(data), "--port", "0", "--brokers", "1", "--until-stdin-ends"],
  ...more,
];

/** The last line of a `tidemark up` that must fail. */
async function failureOf(data: string, ...args: string[]): Promise<string> {
  const run = new Run(upArguments(data, ...args));
  started.push(run.process);
  await expect(run.says("ready in")).rejects.toThrow();
  const { code, err } = await run.told();
  const failures = err.split("\n").filter((line) => line.startsWith("tidemark: "));
  expect({ code, failures: failures.length, hasStack: err.includes("    at ") }).toEqual({
    code: 1,
    failures: 1,
    hasStack: false,
  });
  return failures[0]!;
}

/** A copy of the lost cluster's bucket, and the paths of its bundles. */
function bucketCopy(name: string): { bucket: string; bundles: string[] } {
  cpSync(at("lost"), at(name), { recursive: true });
  return { bucket: at(name), bundles: globSync(at(name, "*/backup/*/bundles/*/*")) };
}

describe("a restore with bad input", () => {
  test("is rejected in one line, and creates no data directory", async () => {
    mkdirSync(at("empty"));
    mkdirSync(at("photos/2026"), { recursive: true });
    writeFileSync(at("photos/2026/cat.jpg"), "not a backup");
    const missing = bucketCopy("missing");
    for (const bundle of missing.bundles) rmSync(bundle);
    const cases: readonly (readonly [args: string[], message: RegExp])[] = [
      [[at("lost"), "--restore-time", "-1h"], /is before the backup window/],
      [[at("lost"), "--restore-time", "2999-01-01"], /is in the future/],
      [[at("empty")], /is empty/],
      [[at("photos")], /but no restore point/],
      [[at("bucket")], /has backups of 2 clusters/],
      [[missing.bucket], /bundles.* is missing/],
    ];
    const check = async ([args, message]: (typeof cases)[number], index: number): Promise<void> => {
      expect(await failureOf(`new-${index}`, "--restore", ...args)).toMatch(message);
      expect(existsSync(at(`new-${index}`))).toBe(false);
    };
    await Promise.all(cases.map(check));
    expect(restorePinsIn(missing.bucket)).toEqual([]);
  });

  test("does not overwrite a data directory", async () => {
    const identity = readFileSync(at("restored/identity.json"), "utf8");
    expect(await failureOf("restored", "--restore", at("lost"))).toContain("use a new --data");
    expect(readFileSync(at("restored/identity.json"), "utf8")).toBe(identity);
  });

  test("runs again in the same data directory with --allow-partial, and removes its first pin", async () => {
    const { bucket, bundles } = bucketCopy("partial");
    for (const bundle of bundles) writeFileSync(bundle, readFileSync(bundle).reverse());
    expect(await failureOf("again", "--restore", bucket)).toContain("--allow-partial");
    const [pin] = restorePinsIn(bucket);
    await start(`tidemark up --data again --restore ${bucket} --allow-partial`);
    expect([existsSync(pin!), globSync(at("again/failed-restore-*/broker-0")).length]).toEqual([false, 1]);
  });

  test("is never ready with a damaged object, and resumes when the object is intact again", async () => {
    const { bucket, bundles } = bucketCopy("damaged");
    for (const bundle of bundles) writeFileSync(bundle, readFileSync(bundle).reverse());
    const verified = new Run(["backup", "verify", "--store", bucket]).told();
    expect(await failureOf("resumed", "--restore", bucket)).toMatch(/bundles.* is damaged/);
    expect(await verified).toMatchObject({ code: 1, out: expect.stringMatching(/^orders-0 .* is damaged$/m) });
    for (const bundle of bundles) writeFileSync(bundle, readFileSync(bundle).reverse());
    await start(`tidemark up --data resumed --restore ${bucket}`);
    expect((await new Run(["consume", "orders", "--data", at("resumed")]).told()).out).toBe("1\n2\n3\n4\n5\n");
  });
});
