import { createHash, hash, randomBytes } from "node:crypto";
import { expect, test } from "@jest/globals";
import { FakeClock } from "#base/testing/fake-clock.ts";
import { pacedHash, STEP_BYTES_MIN } from "./paced-hash.ts";

test.each([
  { what: "a small input never pauses", steps: [0.5, 0, 0.5], waitMs: 0, pauses: 0 },
  { what: "a large piece pauses after each step", steps: [8], waitMs: 0, pauses: 7 },
  { what: "small pieces add up to steps", steps: [0.75, 0.25, 0.75, 0.75], waitMs: 0, pauses: 2 },
  { what: "a busy event loop gets longer steps", steps: [8], waitMs: 1, pauses: 2 },
])("$what, and the digest is that of all bytes", async ({ steps, waitMs, pauses }) => {
  const pieces = steps.map((count) => randomBytes(count * STEP_BYTES_MIN));
  const [clock, md5] = [new FakeClock(), createHash("md5")];
  let count = 0;
  for (const turn of pacedHash(md5, pieces, clock)) {
    await turn;
    clock.jump(waitMs);
    count++;
  }
  expect(count).toBe(pauses);
  expect(md5.digest("hex")).toBe(hash("md5", Buffer.concat(pieces)));
});
