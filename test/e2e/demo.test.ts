import { spawn } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { afterAll, beforeAll, describe, expect, jest, test } from "@jest/globals";
import { lineSource, type Source } from "../../examples/demo/source.ts";

jest.setTimeout(180_000);

interface Ended {
  readonly code: number | null;
  readonly out: string;
  readonly err: string;
}

/** One run of the demo without a terminal. */
function demo(...args: string[]): Promise<Ended> {
  const run = spawn(process.execPath, ["--disable-warning=ExperimentalWarning", "examples/demo/main.ts", ...args]);
  let [out, err] = ["", ""];
  run.stdout.setEncoding("utf8").on("data", (text: string) => (out += text));
  run.stderr.setEncoding("utf8").on("data", (text: string) => (err += text));
  return new Promise((resolve) => run.once("close", (code) => resolve({ code, out, err })));
}

describe("the demo", () => {
  const folder = mkdtempSync(path.join(tmpdir(), "demo-test-"));
  const input = path.join(folder, "clicks.csv");

  const [empty, huge] = [path.join(folder, "empty.csv"), path.join(folder, "huge.json")];

  beforeAll(() => {
    writeFileSync(empty, "");
    writeFileSync(huge, "x".repeat(100_000));
    // Too few for one pass, so the demo reads the file twice.
    const lines = Array.from({ length: 12_500 }, (_, n) => `user-${n % 3000},click ${n}`);
    writeFileSync(input, `${lines.join("\n")}\n`);
  });

  afterAll(() => rmSync(folder, { recursive: true, force: true }));

  test("kills a leader under load, has it come back, and finds every record once and in order", async () => {
    const { code, out, err } = await demo("--input", input);
    expect(err).toBe("");
    expect(out).toMatch(/kill -9 broker \d \(pid \d+\), leader of 8 partitions, ([5-9]|\d\d) requests in flight/);
    expect(out).toMatch(/all 8 partitions have a new leader, elected from the ISR/);
    expect(out).toMatch(/all replicas are in sync again/);
    expect(out).toMatch(/records acknowledged +25,000 of 25,000/);
    expect(out).toMatch(/read back +25,000, with 3,000 distinct keys/);
    for (const what of ["lost", "duplicated", "out of order per key", "corrupted"])
      expect(out).toMatch(new RegExp(`${what} +0\\n`));
    expect(out).toMatch(/[0-9a-f]{16}… written = read/);
    expect(out).toContain("✓ no record was lost, duplicated or reordered");
    expect(code).toBe(0);
  });

  test("spreads lines that all have the same first field over many keys", async () => {
    const log = path.join(folder, "log.jsonl");
    writeFileSync(log, '{"level":"info","message":"started"}\n');
    const source = (await lineSource(log, 200)) as Source;
    const records = await Array.fromAsync(source.records());
    expect(new Set(records.map(({ key }) => key)).size).toBe(200);
  });

  test.each([
    [["--input", "nowhere"], "demo: nowhere: no such file\n"],
    [["--input", "examples"], "demo: examples: is not a file\n"],
    [["--inptu", "x"], "demo: Unknown option '--inptu'; the only option is --input FILE (- for standard input)\n"],
    [["--input", empty], "demo: the input has only 0 "],
    [["--input", huge], "demo: the input has only 1 "],
  ])("%j is refused with one line", async (args, line) => {
    const { code, err } = await demo(...args);
    expect(code).toBe(1);
    expect(err.startsWith(line) && err.indexOf("\n") === err.length - 1).toBe(true);
  });
});
