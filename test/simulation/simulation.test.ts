import { describe, expect, jest, test } from "@jest/globals";
import { runChild } from "./pool.ts";
import { Tally } from "./tally.ts";

interface Line {
  readonly seed: number;
  readonly digest: string;
  readonly virtualMs: number;
  readonly violation: unknown;
  readonly bugs: readonly string[];
  readonly counters: Readonly<Record<string, number>>;
}

async function run(args: readonly string[]): Promise<{ seeds: Line[]; exitCode: number; lines: readonly string[] }> {
  const { lines, exitCode } = await runChild([...args, "--json"]);
  const seeds = lines.filter((line) => line.startsWith("{")).map((line) => JSON.parse(line) as Line);
  return { seeds, exitCode, lines };
}

describe("the simulator", () => {
  test("runs long and eventful seeds without breaking an invariant, the same alone as after others", async () => {
    const [alone, { seeds, exitCode }] = await Promise.all([run(["--seed", "8"]), run(["--seed", "7,8"])]);
    expect(exitCode).toBe(0);
    expect(seeds.map(({ seed }) => seed)).toEqual([7, 8]);
    for (const { virtualMs, violation, bugs, counters } of seeds) {
      expect(violation).toBeNull();
      expect(bugs).toEqual([]);
      expect(virtualMs).toBeGreaterThanOrEqual(60_000);
      expect(counters["ackedRecords"]).toBeGreaterThanOrEqual(2000);
      expect(counters["faults"]).toBeGreaterThanOrEqual(10);
    }
    expect(alone.seeds[0]?.digest).toBe(seeds[1]?.digest);
    expect(alone.seeds[0]?.counters).toEqual(seeds[1]?.counters);
  });

  test("brokers on limited volumes return to their write-ahead logs after a burst", async () => {
    const { seeds, exitCode } = await run(["--seed", "1", "--with", "burst"]);
    expect(seeds).toMatchObject([{ violation: null, bugs: [] }]);
    expect(exitCode).toBe(0);
  });

  test("rejects an unknown value of --with before it runs a seed", async () => {
    expect(await run(["--with", "mirrors"])).toMatchObject({ lines: [], exitCode: 2 });
  });

  test("finds a planted bug by an invariant, and says so by its exit code", async () => {
    const { lines, exitCode } = await run(["--seed", "1", "--seeds", "20", "--plant", "ack-on-append"]);
    expect(lines.some((line) => /^seed \d+ breaks invariant [12] /.test(line))).toBe(true);
    expect(exitCode).toBe(1);
  });
});

test("a simulator process that exits before its last seed is a problem", async () => {
  const stdout = jest.spyOn(process.stdout, "write").mockReturnValue(true);
  const tally = new Tally("ordinary");
  await tally.run([1], { form: ["--with", "unknown"], output: "--quiet" });
  stdout.mockRestore();
  expect(tally.problems).toEqual(["the simulator died: --seed 1 --with unknown --quiet --keep-going"]);
});
