import { spawnSync } from "node:child_process";
import path from "node:path";
import { expect, test } from "@jest/globals";
import { sampleCount } from "#testing/sample.ts";
import { declaredApis, versionsOf } from "../harness/protocol/declared-apis.ts";
import { checkTarget } from "./properties.ts";
import type { Target } from "./target.ts";
import { requestTargets } from "./targets/requests.ts";

test("every decoder round-trips valid input, and returns a value or its declared error for mutated input", () => {
  const args = [path.join(import.meta.dirname, "main.ts"), "--inputs", String(sampleCount(100))];
  const { status, stdout } = spawnSync(process.execPath, args, { encoding: "utf8" });
  expect(stdout).toMatch(/^fuzz: seed 1, \d+ targets, \d+ mutated inputs, 0 failures\n$/);
  expect(status).toBe(0);
});

test("every version of every declared API has a target", async () => {
  const declared = (await declaredApis()).flatMap((api) => versionsOf(api).map((version) => `${api.name} v${version}`));
  const covered = new Set(requestTargets().flatMap(({ name, samples }) => (samples.length > 0 ? [name] : [])));
  expect(declared.filter((name) => !covered.has(name))).toEqual([]);
});

test.each<[string, Target["decode"], RegExp]>([
  ["returns another value", () => 8, /deep-equal/],
  ["throws an undeclared error", (input) => input.readInt32BE(0), /RangeError/],
  ["trusts a length field", (input) => Buffer.allocUnsafeSlow((input[0] ?? 0) * 2 ** 20 + 7).length, /allocated/],
])("a decoder that %s is found", async (_, decode, reason) => {
  const target = { name: "planted", samples: [{ bytes: Buffer.of(0, 0, 0, 7), value: 7 }], decode };
  expect(String((await checkTarget(target, { seed: 1, inputs: 200 }))?.error)).toMatch(reason);
});
