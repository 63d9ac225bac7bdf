import { describe, expect, test } from "@jest/globals";
import { targetOffset } from "../../client/admin/offset-reset.ts";
import { resetTarget } from "./reset-target.ts";

const known = { beginning: 10n, end: 100n, committed: 40n, atTime: 70n };
const NOW_MS = 1_800_000_000_000;
const at = (text: string, of: Partial<typeof known> | { committed: null } = {}): bigint =>
  targetOffset(resetTarget(text, NOW_MS), { ...known, ...of });

describe("where a group's offsets are reset to", () => {
  test("is an end of the log, an offset, or so far from what is committed", () => {
    expect(at("beginning")).toBe(10n);
    expect(at("end")).toBe(100n);
    expect([at("earliest"), at("latest")]).toEqual([10n, 100n]);
    expect(at("55")).toBe(55n);
    expect(at("+7")).toBe(47n);
    expect(at("-7")).toBe(33n);
    expect(at("+7", { committed: null })).toBe(17n);
  });

  test("never lies outside the log", () => {
    expect(at("3")).toBe(10n);
    expect(at("300")).toBe(100n);
    expect(at("-70")).toBe(10n);
    expect(at("+70")).toBe(100n);
  });

  test("is a time, in milliseconds", () => {
    const target = resetTarget("2026-11-28T12:00:00.5Z", NOW_MS);
    expect(target).toMatchObject({ kind: "time", timestampMs: 1_795_867_200_500n });
    expect(targetOffset(target, known)).toBe(70n);
  });

  test.each([
    ["2026-11-28", 1_795_824_000_000],
    ["2026-11-28T12:00", 1_795_867_200_000],
    ["2026-11-28 12:00:00,25", 1_795_867_200_250],
    ["2026-11-28T14:00:00+0200", 1_795_867_200_000],
    ["2026-11-28T14:00:00.123456+02", 1_795_867_200_123],
    ["-15m", NOW_MS - 900_000],
    ["-2d", NOW_MS - 172_800_000],
  ])("is a time, of UTC where no zone is written, as %s", (text, timestampMs) => {
    expect(resetTarget(text, NOW_MS)).toMatchObject({ kind: "time", timestampMs: BigInt(timestampMs) });
  });

  test("is no time in milliseconds, which would skip all that there is", () => {
    expect(() => at("1795867200000")).toThrow(
      "--to 1795867200000: the partition's end offset is 100; " +
        "if you meant a time in milliseconds, write 2026-11-28T12:00:00.000Z",
    );
    expect(at("1795867200000", { end: 1_800_000_000_000n })).toBe(1_795_867_200_000n);
  });

  test.each(["1969-12-31T23:59:59.999Z", "1960-01-01"])("of before 1970 is 1970, as %s", (text) => {
    expect(resetTarget(text, NOW_MS)).toMatchObject({ kind: "time", timestampMs: 0n });
  });

  test.each(["", "now", "1e3", "2026-11", "2026-13-01", "2026-02-30", "2026-11-28T25:00", "--5", "9".repeat(19)])(
    "is refused as %j",
    (text) => {
      expect(() => resetTarget(text, NOW_MS)).toThrow(`--to ${text}: must be beginning, end, an offset`);
    },
  );
});
